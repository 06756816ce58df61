import type { Command } from "../../command.ts";
import { deriveIo } from "../../io/io.ts";

/** Implements `--quiet`, which drops the result, the progress and informational log lines. The session keeps its prompt. */
export function withQuiet(command: Command): Command {
  return async (context) => {
    if (!context.flags.bool("quiet")) return command(context);
    const io = deriveIo(context.io, { isQuiet: true, out: () => undefined });
    await command({ ...context, io, print: () => Promise.resolve() });
    return undefined;
  };
}
