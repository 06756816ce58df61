/** `protect set`, `unset` and `list`: manage the prefixes that are protected from mass deletion. */
import type { Protection } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { prefixRange } from "../../input/key-range.ts";
import { tableLines } from "../../printers/columns.ts";
import { formatKeyCount, formatPrefix, textField } from "../../printers/format-key.ts";
import { textListing } from "../../report.ts";
import { singleArgument } from "../shared/arguments.ts";
import { prepareChange } from "./prepare-change.ts";
import { awaitRuleResponse, lookupOptions } from "./rules.ts";

function protectionJson({ prefix, keysMax }: Protection): Readonly<Record<string, unknown>> {
  return { ...textField("prefix", prefix), maxDeletes: keysMax };
}

export const protectSet: Command = async (context) => {
  const { args, flags, io } = context;
  const text = singleArgument(args, "protect set takes one prefix ('' for all keys)");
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
  const text = singleArgument(context.args, "protect unset takes one prefix");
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
