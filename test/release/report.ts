/** Formats the table and the verdict. */
import type { Part } from "./parts.ts";
import { findProblems, type Result, type Results } from "./results.ts";
import { isCommitted } from "./source.ts";

const HEADER = "PART RESULT STEPS PASSED FAILED SKIPPED MINUTES SEED COMMIT".split(" ");

function finishedSteps({ steps }: Part, results: Results): (Result & { name: string })[] {
  return steps.flatMap(({ name }) => {
    const result = results.get(name);
    return result === undefined ? [] : [{ ...result, name }];
  });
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
  const distinct = (field: "seed" | "source"): string =>
    [...new Set(finished.map((result) => result[field]))].join() || "-";
  return [
    part.name,
    judgePart(part, results),
    `${finished.length}/${part.steps.length}`,
    sum(({ passed }) => passed),
    sum(({ failed }) => failed),
    sum(({ skipped }) => skipped.length),
    sum(({ seconds }) => seconds / 60).toFixed(1),
    distinct("seed"),
    distinct("source"),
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
  const tested = [results, ...parts.flatMap((part) => finishedSteps(part, results))];
  return tested.every(({ source }) => isCommitted(source)) ? undefined : "uncommitted changes";
}

export function formatReport(parts: readonly Part[], results: Results): string {
  const rows = [HEADER, ...parts.map((part) => toRow(part, results))];
  const widths = HEADER.map((_, column) => Math.max(...rows.map((row) => row[column]!.length)));
  const table = rows.map((row) => row.map((cell, column) => cell.padEnd(widths[column]!)));
  const finished = parts.flatMap((part) => finishedSteps(part, results));
  const notes = finished.flatMap((step) =>
    [...findProblems(step.name, step), ...(step.isRetried ? ["retried after a failure"] : [])].map(
      (note) => `${step.name}: ${note}`,
    ),
  );
  const kept = finished.filter(({ source }) => source !== results.source).length;
  if (kept > 0) notes.push(`${kept} of ${finished.length} results are from other commits`);
  const obstacle = findObstacle(parts, results);
  const verdict = obstacle === undefined ? "can be released" : `cannot be released; ${obstacle}`;
  const lines = table.map((cells) => cells.join("  ").trimEnd());
  return [...lines, "", ...notes, `${results.source} ${verdict}`].join("\n");
}
