/** `limit list`: shows the limits, with the counts of all members. */
import type { LimitListResponse } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import {
  type Answer,
  failuresOf,
  openMemberFinder,
  responsesOf,
} from "../../diagnosis/traffic/member-finder.ts";
import { tableLines } from "../../printers/columns.ts";
import type { Listing } from "../../report.ts";
import { printAnswers, requireAnyAnswer } from "./answers.ts";
import { formatExactSize, formatMode, formatTarget, limitJson } from "./format-limit.ts";

const COUNTS = ["delayed", "rejected", "reported"] as const;

/** The limits are those of the most current member, because another may not have applied the last change. */
export function limitListReport(answers: readonly Answer<LimitListResponse>[]): Listing {
  const responses = responsesOf(answers.toSorted((a, b) => b.appliedIndex - a.appliedIndex));
  const states = responses.flatMap(({ response }) => response.limits);
  const limits = (responses[0]?.response.limits ?? []).flatMap(({ limit }) => {
    if (limit === undefined) return [];
    const name = formatTarget(limit.target);
    const own = states.filter((state) => formatTarget(state.limit?.target) === name);
    const counts = COUNTS.map((kind) => own.reduce((sum, state) => sum + state[kind], 0));
    return [{ name, limit, counts }];
  });
  const table = {
    header: ["target", "mode", "requests/s", "bytes/s", ...COUNTS],
    rows: limits.map(({ name, limit, counts }) => [
      name,
      formatMode(limit),
      limit.requestsPerSecond === 0 ? "-" : String(limit.requestsPerSecond),
      limit.bytesPerSecond === 0 ? "-" : formatExactSize(limit.bytesPerSecond),
      ...counts.map((count) => count.toLocaleString("en")),
    ]),
  };
  return {
    kind: "listing",
    lines: (style) => (limits.length === 0 ? ["No limits."] : tableLines(table, 2, style)),
    table: () => table,
    json: () => ({
      limits: limits.map(({ limit, counts }) => ({
        ...limitJson(limit),
        ...Object.fromEntries(COUNTS.map((kind, i) => [kind, counts[i]])),
      })),
      missing: failuresOf(answers),
    }),
  };
}

export const limitList: Command = async (context) => {
  if (context.args.length > 0) throw badArguments("limit list takes no arguments");
  const finder = await openMemberFinder(await context.session());
  const answers = await finder.askAll((client, options) => client.traffic.limitList(options));
  requireAnyAnswer(answers);
  return printAnswers(context, answers, limitListReport(answers));
};
