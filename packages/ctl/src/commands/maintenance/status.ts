/** `status`: shows all members and any problems. */
import type { Command, CommandContext } from "../../command.ts";
import { SilentExit } from "../../ctl-error.ts";
import { type Collector, openCollector } from "../../diagnosis/collect.ts";
import type { ClusterFacts } from "../../diagnosis/observations.ts";
import { diagnosisJson, diagnosisLines } from "../../diagnosis/findings-text.ts";
import {
  HEADER,
  memberJson,
  memberLines,
  memberRows,
  rowCells,
} from "../../diagnosis/member-rows.ts";
import { CHECKS, diagnose, type Diagnosis } from "../../diagnosis/run-checks.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Listing } from "../../report.ts";
import { badArguments } from "../shared/arguments.ts";

const QUICK = CHECKS.filter(({ isQuick }) => isQuick === true);

function report(facts: ClusterFacts, diagnosis: Diagnosis): Listing {
  const rows = memberRows(facts, diagnosis);
  return {
    kind: "listing",
    lines: (style) => [
      ...memberLines(rows, facts.now, style),
      "",
      ...diagnosisLines(diagnosis, style),
    ],
    table: () => ({
      header: [...HEADER, "needs attention"],
      rows: rows.map((row) => {
        const own = diagnosis.findings.filter(({ where }) => where === row.member.name);
        return [...rowCells(row, facts.now), own.map(({ problem }) => problem).join("; ")];
      }),
    }),
    json: () => ({ ...diagnosisJson(diagnosis), members: rows.map(memberJson) }),
  };
}

async function watch(context: CommandContext): Promise<undefined> {
  const { Memory, watchStatus } = await import("./status-watch.ts");
  const memory = new Memory();
  const style = await context.host.styleOf("stdout");
  let collector: Collector | undefined;
  await watchStatus(context.host, async () => {
    collector ??= await openCollector(await context.session());
    const facts = await collector.collect();
    const diagnosis = memory.date(diagnose(facts, QUICK), facts.now);
    return report(facts, diagnosis).lines(style);
  });
  return undefined;
}

export const status: Command = async (context) => {
  const { args, flags, print } = context;
  if (args.length > 0) throw badArguments("status takes no arguments");
  if (flags.bool("watch")) return watch(context);
  const facts = await (await openCollector(await context.session())).collect();
  const diagnosis = diagnose(facts, QUICK);
  await print(report(facts, diagnosis));
  if (diagnosis.findings.length > 0) throw new SilentExit(ExitCode.attention);
  return undefined;
};
