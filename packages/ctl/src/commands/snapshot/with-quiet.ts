import type { Command } from "../../command.ts";
import type { Io } from "../../io/io.ts";

/** Implements `--quiet`, which drops the result, the progress and informational log lines. The session keeps its prompt. */
export function withQuiet(command: Command): Command {
  return async (context) => {
    if (!context.flags.bool("quiet")) return command(context);
    // Prototype inheritance keeps the stdin getter lazy.
    const io = Object.assign(Object.create(context.io) as Io, {
      isQuiet: true,
      out: () => undefined,
    });
    await command({ ...context, io, print: () => Promise.resolve() });
    return undefined;
  };
}
