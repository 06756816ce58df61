import type { Command } from "../../command.ts";
import { quote } from "../../go/quote.ts";
import { findCommand } from "../../grammar/find-command.ts";
import { helpText, usageText, flagUsages, OWN_FLAGS } from "../../grammar/help-text.ts";
import { multiline } from "../../host/escape.ts";
import { examplesOf } from "../examples.ts";

/** Quotes like Go's `%#q`: in backquotes where possible. */
function quoteRaw(text: string): string {
  return /^[^`\p{Cc}]*$/u.test(text) ? `\`${text}\`` : quote(text);
}

export const help: Command = async ({ args, host, path }) => {
  const found = findCommand(path[0], args);
  if (found.error !== undefined) {
    const topic = args.map(quoteRaw).join(" ");
    host.err(multiline(`Unknown help topic [${topic}]\n${usageText([path[0]])}`));
    return undefined;
  }
  const { strong } = await host.styleOf("stdout");
  host.out(multiline(helpText(found.path, strong, examplesOf(found.path))));
  return undefined;
};

export const options: Command = ({ host, path }) => {
  const flags = (path[0].persistentFlags ?? []).map((flag) => ({ ...flag, hidden: false }));
  const [etcdctlFlags, own] = [false, true].map((isExtension) =>
    flagUsages(flags.filter((flag) => (flag.extension === true) === isExtension)),
  );
  const text = `Flags that every command accepts:\n\n${etcdctlFlags}\n${OWN_FLAGS}\n${own}`;
  host.out(multiline(text));
  return Promise.resolve(undefined);
};
