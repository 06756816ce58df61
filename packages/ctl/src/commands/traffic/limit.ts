/** `limit set` and `limit unset`: change the rate limits of users and prefixes. */
import { type Limit, Limit_Mode, type LimitTarget } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { pluralize } from "../../printers/format-key.ts";
import { textListing } from "../../report.ts";
import type { Session } from "../../session/session.ts";
import { type Invocation, parseByteRate, parseLimitTarget, parseRequestRate } from "./arguments.ts";
import { formatExactSize, formatTarget, limitJson, targetJson } from "./format-limit.ts";
import { prepareChange } from "./prepare-change.ts";
import { awaitRuleResponse, isUnknownUser, lookupOptions, unknownUserWarning } from "./rules.ts";

function parseLimit(context: Invocation): Limit & { readonly target: LimitTarget } {
  const { flags } = context;
  const target = parseLimitTarget(context);
  const rate = (name: string, parse: (text: string) => number): number =>
    flags.changed(name) ? parse(flags.string(name)) : 0;
  const rates = {
    requestsPerSecond: rate("requests", parseRequestRate),
    bytesPerSecond: rate("bytes", parseByteRate),
  };
  const hasRate = rates.requestsPerSecond > 0 || rates.bytesPerSecond > 0;
  const isReportOnly = flags.bool("report-only");
  if (!flags.bool("exempt")) {
    if (!hasRate) throw badArguments("give the limit with --requests, --bytes or both");
    return { target, ...rates, mode: isReportOnly ? Limit_Mode.REPORT : Limit_Mode.ENFORCE };
  }
  if (target.user !== "") throw badArguments("only a prefix can be exempt");
  if (hasRate || isReportOnly) {
    throw badArguments("--exempt cannot be combined with --requests, --bytes or --report-only");
  }
  return { target, ...rates, mode: Limit_Mode.EXEMPT };
}

function describeLimit({ target, requestsPerSecond, bytesPerSecond, mode }: Limit): string {
  const name = formatTarget(target);
  if (mode === Limit_Mode.EXEMPT) return `${name} is exempt from all limits`;
  const rates = [
    ...(requestsPerSecond === 0 ? [] : [pluralize(requestsPerSecond, "request")]),
    ...(bytesPerSecond === 0 ? [] : [formatExactSize(bytesPerSecond)]),
  ];
  const rate = `${rates.join(" and ")} per second on each member`;
  return mode === Limit_Mode.REPORT
    ? `${name} is reported, but still served, above ${rate}`
    : `${name} is limited to ${rate}`;
}

/** Undefined if the target has no limit, or if the lookup fails. */
async function findLimit(
  { client, flags }: Session,
  target: LimitTarget,
): Promise<Limit | undefined> {
  const list = await client.traffic.limitList(lookupOptions(flags)).catch(() => undefined);
  const name = formatTarget(target);
  return list?.limits.find(({ limit }) => formatTarget(limit?.target) === name)?.limit;
}

export const limitSet: Command = async (context) => {
  const limit = parseLimit(context);
  const report = textListing([describeLimit(limit)], limitJson(limit));
  const session = await prepareChange(context, report);
  const previous = await findLimit(session, limit.target);
  await awaitRuleResponse(
    session.call((options) => session.client.traffic.limitSet(limit, options)),
  );
  if (previous !== undefined && describeLimit(previous) !== describeLimit(limit)) {
    context.io.err(`Replaced the previous limit: ${describeLimit(previous)}\n`);
  }
  const user = limit.target.user;
  if (user !== "" && (await isUnknownUser(session.client, user, lookupOptions(session.flags)))) {
    context.io.err(unknownUserWarning(user));
  }
  return report;
};

export const limitUnset: Command = async (context) => {
  const target = parseLimitTarget(context);
  const name = formatTarget(target);
  const report = textListing([`Removed the limit of ${name}`], {
    unset: targetJson(target),
  });
  const { client, call } = await prepareChange(context, report);
  await awaitRuleResponse(
    call((options) => client.traffic.limitUnset(target, options)),
    `${name} has no limit; to list the limits: ${kvorumctl("limit list")}`,
  );
  return report;
};
