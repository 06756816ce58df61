/** Compares the recorded output of two client/server combinations. */
import { intentionalDifference } from "./differences.ts";
import type { Combination, Entry } from "./session.ts";

/** Returns the lines that appear in only one of the outputs, in order. */
function diffLines(expected: string, actual: string): string {
  const [before, after] = [expected.split("\n"), actual.split("\n")];
  const missing = before.filter((line) => !after.includes(line)).map((line) => `  - ${line}\n`);
  const added = after.filter((line) => !before.includes(line)).map((line) => `  + ${line}\n`);
  const lines = [...missing, ...added];
  return lines.length > 0 ? lines.join("") : `${expected}  in a different order:\n${actual}`;
}

/** Returns a message for each invocation whose output matches neither the reference nor an intentional difference. */
export function compareEntries(
  scenario: string,
  combination: Combination,
  expected: readonly Entry[],
  actual: readonly Entry[],
): string[] {
  const mismatches: string[] = [];
  for (const [i, { title, text }] of expected.entries()) {
    const expectedText = intentionalDifference(scenario, title, combination) ?? text;
    const actualEntry = actual[i];
    if (actualEntry?.title === title && actualEntry.text === expectedText) continue;
    const detail =
      actualEntry?.title === title ? diffLines(expectedText, actualEntry.text) : "  not run\n";
    mismatches.push(`  ${title}\n${detail}`);
  }
  return mismatches;
}
