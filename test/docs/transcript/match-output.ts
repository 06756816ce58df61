/** Compares a command's output with what a page shows, apart from the values that differ between runs. */
import type { ShownOutput } from "./parse-page.ts";

/** IDs, hashes, tokens and times. A later command that repeats the page's value gets the real one. */
const IDENTIFIERS = [
  /kvorum1_[\w-]+…?/,
  /\d{4}-?\d\d-?\d\d(?:[T -]\d\d[:-]?\d\d(?:[:-]?\d\d)?(?:\.\d+)?Z?)/,
  /\b[\da-f]{6,}\b/,
];
const MEASUREMENTS = [
  /\d{4}-\d\d-\d\d/,
  /\d\d:\d\d:\d\d(?:\.\d+)?/,
  /\b[\d.]+ (?:[kMG]|[KMG]i)?B\b/,
  /\b(?:[\d.]+ ?(?:[µm]?s|min|[mhd]))+\b/,
  /(?<![\d.])0\.\d+\.\d+/,
  /(?<=^m\d )(?:leader|follower)/,
];
const WAIT_REPORT = /^Waiting(?: for|:) |: connection refused; retrying$/;
const NUMBER = /<?\d[\d.,]*k?/;

/** Drops blank lines, column padding, and the reports of a command that happens to wait. */
function normalize(text: string): string {
  const lines = text.split("\n").map((line) => line.trim().replaceAll(/[ \t]+/g, " "));
  return lines.map((line) => (line === "" || WAIT_REPORT.test(line) ? "" : `${line}\n`)).join("");
}

/**
 * Returns each identifier of the page with its real value, or undefined if the output differs. An ellipsis matches any
 * text within a line, or any number of lines if it stands alone.
 */
export function matchOutput(
  { text, numbersVary }: Pick<ShownOutput, "text" | "numbersVary">,
  printed: string,
): (readonly [shown: string, real: string])[] | undefined {
  const variables = [...IDENTIFIERS, ...MEASUREMENTS, ...(numbersVary ? [NUMBER] : [])];
  const token = new RegExp(
    `${variables.map(({ source }) => `(${source})`).join("|")}|^…\n|[^]`,
    "gm",
  );
  const identifiers: string[] = [];
  const parts = [...normalize(text).matchAll(token)].map(([shown, ...groups]) => {
    const variable = variables[groups.indexOf(shown)];
    if (variable === undefined) {
      if (shown.startsWith("…")) return shown === "…" ? ".*" : "(?:.*\n)*";
      return shown.replace(/[$()*+.?[\\\]^{|}]/, "\\$&");
    }
    if (!IDENTIFIERS.includes(variable)) return `(?:${variable.source})`;
    identifiers.push(shown);
    return `(${variable.source})`;
  });
  const match = new RegExp(`${parts.join("")}(?![^])`, "my").exec(normalize(printed));
  return match?.slice(1).map((real, index) => [identifiers[index]!, real]);
}
