/** `ui`: an interactive full-screen view of the cluster. */
import type { Command } from "../../command.ts";
import { badArguments, CtlError } from "../../ctl-error.ts";
import { openCollector } from "../../diagnosis/collect.ts";
import { requireScreen } from "../../io/require-terminal.ts";
import { unstyled } from "../../io/style.ts";
import { chooseDecoder } from "../../session/choose-decoder.ts";
import type { Session } from "../../session/session.ts";
import type { EditKey } from "../../ui/keys/key-writer.ts";
import { runUi } from "../../ui/run.ts";
import { optionalPrefix } from "../shared/arguments.ts";
import { deriveIo, type Io } from "../../io/io.ts";
import { openMemberFinder } from "../../diagnosis/traffic/member-finder.ts";

function createEditor(io: Io, session: Session): EditKey {
  return async (key) => {
    const { editKey } = await import("../shared/edit-key.ts");
    return (await editKey(io, session, key)).lines(unstyled).join(" ");
  };
}

export const ui: Command = async ({ args, flags, io, session: open }) => {
  requireScreen(io, "ui", "in scripts, use ls, get and status instead");
  const prefix = optionalPrefix("ui", args);
  const separator = flags.string("separator");
  if (separator === "") throw badArguments("--separator must not be empty");
  const decoder = await chooseDecoder(flags, { format: "simple", isDefault: true });
  let isOnScreen = false;
  // Client messages would garble the screen, and the UI shows the connection state itself.
  const err = (text: string): void => (isOnScreen ? undefined : io.err(text));
  const session = await open(deriveIo(io, { err }));
  const collector = await openCollector(session);
  const collect = () => collector.collect();
  const finder = await openMemberFinder(session);
  const findMembers = () => finder.find();
  // If the cluster does not respond, start in writable mode. The write guard checks again before the first write.
  const isReadOnly =
    flags.bool("read-only") ||
    (await session.checkWritable().then(
      () => false,
      (error: unknown) => error instanceof CtlError,
    ));
  const edit = isReadOnly ? undefined : createEditor(io, session);
  isOnScreen = true;
  await runUi({ session, collect, findMembers, prefix, separator, edit, decoder });
};
