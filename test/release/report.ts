/** Formats the table and the verdict. */
import { findProblems, logName, type Result, type Results } from "./results.ts";
import type { Part } from "./step.ts";

const HEADER = "PART RESULT STEPS PASSED FAILED SKIPPED MINUTES".split(" ");

function finishedSteps({ steps }: Part, results: Results): Result[] {
  return steps.flatMap((step) => results.get(step) ?? []);
}

export function judgePart(part: Part, results: Results): "passed" | "failed" | "incomplete" {
  const finished = finishedSteps(part, results);
  if (finished.some((step) => findProblems(step.name, step).length > 0)) return "failed";
  return finished.length === part.steps.length ? "passed" : "incomplete";
}

function toRow(part: Part, results: Results): string[] {
  const finished = finishedSteps(part, results);
  const sum = (select: (result: Result) => number): number =>
    finished.reduce((total, result) => total + select(result), 0);
  return [
    part.name,
    judgePart(part, results),
    `${finished.length}/${part.steps.length}`,
    sum(({ passed }) => passed),
    sum(({ failed }) => failed),
    sum(({ skipped }) => skipped.length),
    sum(({ seconds }) => seconds / 60).toFixed(1),
  ].map(String);
}

/** Returns why the source cannot be released, or undefined if it can. */
export function findObstacle(parts: readonly Part[], results: Results): string | undefined {
  for (const state of ["failed", "incomplete"]) {
    const names = parts
      .filter((part) => judgePart(part, results) === state)
      .map(({ name }) => name);
    if (names.length > 0) return `${state}: ${names.join(", ")}`;
  }
  return results.source.isCommitted ? undefined : "uncommitted changes";
}

export function formatReport(parts: readonly Part[], results: Results): string {
  const rows = [HEADER, ...parts.map((part) => toRow(part, results))];
  const widths = HEADER.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  const table = rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column]!)));
  const notes = parts
    .flatMap(({ steps }) => steps)
    .flatMap((step) => {
      const result = results.get(step);
      if (result === undefined) return [];
      const retries = results
        .retriedFailuresOf(step)
        .map((failure) => `retried after a failure; see logs/${logName(failure)}`);
      return [...findProblems(step.name, result), ...retries].map(
        (note) => `${step.name}: ${note}`,
      );
    });
  return [...table.map((cells) => cells.join("  ").trimEnd()), "", ...notes].join("\n");
}

export function formatVerdict(parts: readonly Part[], results: Results): string {
  const obstacle = findObstacle(parts, results);
  const verdict = obstacle === undefined ? "can be released" : `cannot be released; ${obstacle}`;
  const retried = parts
    .flatMap(({ steps }) => steps)
    .filter((step) => results.retriedFailuresOf(step).length > 0)
    .map(({ name }) => name);
  const retries = retried.length === 0 ? "" : `; retried: ${retried.join(", ")}`;
  return `${results.source.commit} ${verdict}${retries}`;
}
