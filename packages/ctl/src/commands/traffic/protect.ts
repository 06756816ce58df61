/** `protect set`, `unset` and `list`: manage the prefixes that are protected from mass deletion. */
import type { Protection } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import { kvorumctl, type SuggestedCommand } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { leafCommand } from "../../grammar/command-spec.ts";
import { prefixRange } from "../../input/key-range.ts";
import { tableLines } from "../../printers/columns.ts";
import { formatKeyCount, formatPrefix, textField } from "../../printers/format-key.ts";
import { textListing } from "../../report.ts";
import { singleArgument } from "../shared/arguments.ts";
import { prepareChange } from "./prepare-change.ts";
import { awaitRuleResponse, lookupOptions } from "./rules.ts";

/** Words that are more likely a mistyped subcommand than a prefix. */
const MISTYPED: ReadonlyMap<string, SuggestedCommand> = new Map([
  ...["ls", "show"].map((word) => [word, kvorumctl("protect list")] as const),
  ...["rm", "delete", "del"].map((word) => [word, kvorumctl("protect unset", ["PREFIX"])] as const),
]);

function protectionJson({ prefix, keysMax }: Protection): Readonly<Record<string, unknown>> {
  return { ...textField("prefix", prefix), maxDeletes: keysMax };
}

/** `protect PREFIX` is short for `protect set PREFIX`. */
export const protect: Command = async (context) => {
  const { args, dashIndex } = context;
  const meant = dashIndex === 0 ? undefined : MISTYPED.get(args[0] ?? "");
  if (meant !== undefined) {
    throw badArguments(
      `unknown command "${args[0]}"; use ${meant}, or put -- before a prefix of that name`,
    );
  }
  singleArgument(
    args,
    "protect takes one prefix ('' for all keys), or the command set, unset or list",
  );
  return protectSet(context);
};

export const protectSet: Command = async (context) => {
  const { args, flags, io } = context;
  // In 0.4.0, `set` was a prefix like any other.
  const [text = "set"] = args;
  if (args.length > 1) throw badArguments("protect set takes one prefix ('' for all keys)");
  if (args.length === 0) {
    io.err(
      `Warning: taking "set" as the prefix; for another, run ${kvorumctl("protect set", ["PREFIX"])}\n`,
    );
  }
  const protection = { prefix: toBytes(text), keysMax: flags.number("max-deletes") };
  if (protection.keysMax < 1) throw badArguments("--max-deletes must be at least 1");
  const name = formatPrefix(protection.prefix);
  const allowed = formatKeyCount(protection.keysMax);
  const report = textListing(
    [`${name} is protected: one request may delete at most ${allowed} there`],
    protectionJson(protection),
  );
  const session = await prepareChange(context, report);
  const { client, call } = session;
  await awaitRuleResponse(call((options) => client.traffic.protectionSet(protection, options)));
  // A mistyped prefix protects nothing.
  const request = { ...prefixRange(text), limit: 1, keysOnly: true };
  const sample = await client.kv
    .range(request, lookupOptions(session.flags))
    .catch(() => undefined);
  if (sample?.kvs.length === 0) io.err(`Warning: there are no keys under ${name} yet\n`);
  return report;
};

export const protectUnset: Command = async (context) => {
  const usage = `protect ${leafCommand(context.path).name} takes one prefix`;
  const text = singleArgument(context.args, usage);
  const prefix = toBytes(text);
  const report = textListing([`Removed the protection of ${formatPrefix(prefix)}`], {
    removed: textField("prefix", prefix),
  });
  const { client, call } = await prepareChange(context, report);
  await awaitRuleResponse(
    call((options) => client.traffic.protectionUnset(prefix, options)),
    `${formatPrefix(prefix)} has no protection of its own; to list them: ${kvorumctl("protect list")}`,
  );
  return report;
};

export const protectList: Command = async ({ args, session }) => {
  if (args.length > 0) throw badArguments("protect list takes no arguments");
  const { client, call } = await session();
  const { protections } = await awaitRuleResponse(
    call((options) => client.traffic.protectionList(options)),
  );
  const table = {
    header: ["prefix", "max deletes"],
    rows: protections.map(({ prefix, keysMax }) => [formatPrefix(prefix), String(keysMax)]),
  };
  return {
    kind: "listing",
    lines: (style) =>
      protections.length === 0 ? ["No protected prefixes."] : tableLines(table, 1, style),
    table: () => table,
    json: () => ({ protections: protections.map(protectionJson) }),
  };
};
