/** Separates the output of `kvorum --dry-run` into the report for the operator and the summary for decisions. */
import { type DryRunSummary, parseDryRunSummary } from "@kvorum/proto";
import { commandError } from "../../../ctl-error.ts";

export function readDryRun(
  output: readonly string[],
): DryRunSummary & { readonly lines: string[] } {
  const summaries = output.map(parseDryRunSummary);
  const lines = output.filter((_, i) => summaries[i] === undefined);
  const summary = summaries.findLast(Boolean);
  if (summary === undefined && lines.some((line) => line.startsWith("Plan: "))) {
    throw commandError(
      "this host's kvorum is too old for this command: install the release of kvorumctl",
    );
  }
  return { ...summary, lines };
}
