/** `ui`: the cluster on a full screen, for eyes and keys rather than scripts. */
import type { Command, CommandContext } from "../command.ts";
import { CtlError } from "../ctl-error.ts";
import { Collector } from "../diagnosis/collect.ts";
import { requireTerminal } from "../host/require-terminal.ts";
import { unstyled } from "../host/style.ts";
import { tlsOptions } from "../session/client-options.ts";
import { openSession, type Session } from "../session/session.ts";
import type { EditKey } from "../ui/keys/key-writer.ts";
import { runUi } from "../ui/run.ts";
import { isDumbTerminal } from "../ui/terminal/terminal.ts";
import { badArguments, optionalPrefix } from "./arguments.ts";

/** The command `edit`, for a key that is chosen on the screen. */
function editorFor(context: CommandContext, session: Session): EditKey {
  return async (key) => {
    const { edit } = await import("./edit.ts");
    const report = await edit({ ...context, args: [key], session: () => Promise.resolve(session) });
    return report?.kind === "listing" ? report.lines(unstyled).join(" ") : "";
  };
}

export const ui: Command = async (context) => {
  const { args, flags, host, path } = context;
  requireTerminal(host, "ui", "ls, get and status print the same for programs");
  const prefix = optionalPrefix("ui", args);
  const separator = flags.string("separator");
  if (separator === "") throw badArguments("--separator must not be empty");
  let isOnScreen = false;
  // The client's messages would destroy the screen, which tells about the connection itself.
  const err = (text: string): void => (isOnScreen ? undefined : host.err(text));
  const session = await openSession(path, flags, { ...host, err });
  try {
    const collector = new Collector(session, await tlsOptions(session.flags));
    const collect = () => collector.collect();
    // If the cluster does not answer, the guard decides at the first write.
    const isReadOnly =
      flags.bool("read-only") ||
      (await session.checkWritable().then(
        () => false,
        (error: unknown) => error instanceof CtlError,
      ));
    const edit = isReadOnly ? undefined : editorFor(context, session);
    const isDumb = isDumbTerminal(host.env);
    isOnScreen = true;
    await runUi({ session, collect, prefix, separator, edit, isDumb });
  } finally {
    session.close();
  }
  return undefined;
};
