import { quote } from "@kvorum/proto/go";
import type { Command } from "../../command.ts";
import { commandError } from "../../ctl-error.ts";
import { isRunnable, leafCommand } from "../../grammar/command-spec.ts";
import { findCommand, unknownCommand } from "../../grammar/find-command.ts";
import {
  formatHelp,
  formatUsage,
  flagUsages,
  EXTENSION_FLAGS_HEADING,
} from "../../grammar/help-text.ts";
import { markLineBreaks } from "../../io/escape.ts";
import { getExamples } from "../examples.ts";

/** Quotes like Go's `%#q`: in backquotes where possible. */
function quoteRaw(text: string): string {
  return /^[^`\p{Cc}]*$/u.test(text) ? `\`${text}\`` : quote(text);
}

export const help: Command = async ({ args, io, path }) => {
  const found = findCommand(path[0], args);
  const [unknown] = isRunnable(leafCommand(found.path)) ? [] : found.args;
  if (unknown !== undefined && path[0].isDropIn !== true) {
    throw commandError(markLineBreaks(unknownCommand(found.path, unknown).trimEnd()));
  }
  if (found.error !== undefined) {
    const topic = args.map(quoteRaw).join(" ");
    io.err(markLineBreaks(`Unknown help topic [${topic}]\n${formatUsage([path[0]])}`));
    return undefined;
  }
  const { strong } = await io.loadStyle("stdout");
  io.out(markLineBreaks(formatHelp(found.path, strong, getExamples(found.path))));
};

export const options: Command = ({ io, path }) => {
  const flags = (path[0].persistentFlags ?? []).map((flag) => ({ ...flag, hidden: false }));
  const [etcdctlFlags, kvorumFlags] = [false, true].map((isExtension) =>
    flagUsages(flags.filter((flag) => (flag.extension === true) === isExtension)),
  );
  const text = `Flags that every command accepts:\n\n${etcdctlFlags}\n${EXTENSION_FLAGS_HEADING}\n${kvorumFlags}`;
  io.out(markLineBreaks(text));
  return Promise.resolve(undefined);
};
