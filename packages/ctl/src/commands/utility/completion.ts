import type { Command } from "../../command.ts";
import { completionScript, type Shell } from "../../completion/completion-script.ts";
import { markLineBreaks } from "../../io/escape.ts";

/** `argumentRule` has checked that the argument is the name of a shell. */
export const completion: Command = ({ args: [shell], io, path }) => {
  io.out(markLineBreaks(completionScript(path[0].name, shell as Shell)));
  return Promise.resolve(undefined);
};
