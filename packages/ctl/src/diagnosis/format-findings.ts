/** Formats findings as text that is wrapped at 80 columns, and as JSON. */
import { formatTime } from "@kvorum/proto/time";
import { flattenStep, type Step } from "../advice/step.ts";
import type { Style } from "../io/style.ts";
import { formatKey } from "../printers/format-key.ts";
import { displayWidth } from "../printers/display-width.ts";
import { type Finding, TOO_EARLY } from "./finding.ts";
import { type Diagnosis, isHealthy } from "./diagnose.ts";
import { formatRoundTrip, formatTimeouts, type RoundTripReport } from "./round-trips.ts";

const COLUMNS = 80;
const STEP_INDENT = "    ";

/** Escapes control characters and line breaks, because names and addresses come from the cluster. */
export const sanitize = (text: string): string => formatKey(Buffer.from(text));

/** Continuation lines start with `indent`. */
function wrapWords(words: readonly string[], indent: string, first = ""): string[] {
  const lines: string[] = [];
  let line = first;
  for (const word of words) {
    const extended = line.trim() === "" ? line + word : `${line} ${word}`;
    const fits = displayWidth(extended) <= COLUMNS || line.trim() === "";
    if (!fits) lines.push(line);
    line = fits ? extended : indent + word;
  }
  return [...lines, line];
}

/** Members put commands in backticks, and a command must stay on one line to be pasted. */
const WORD = /(?:`[^`]*`|[^ ])+/g;

const wrapText = (text: string, indent: string): string[] =>
  wrapWords(text.match(WORD) ?? [], indent);

/** Keeps each command on one line, so that it can be pasted. */
function wrapStep(step: Step): string[] {
  const words = [""];
  for (const part of flattenStep(step)) {
    const text = sanitize(String(part));
    const [first = "", ...rest] = typeof part === "string" ? text.split(" ") : [text];
    words.push(`${words.pop()}${first}`, ...rest);
  }
  return wrapWords(words, STEP_INDENT, STEP_INDENT);
}

export function findingLines(
  { where, severity, problem, since, next }: Finding,
  { bad, strong }: Style,
): readonly string[] {
  const name = sanitize(where);
  const time = since === undefined ? "" : ` (since ${formatTime(since)})`;
  const [first = "", ...rest] = wrapText(`${name}: ${sanitize(problem)}${time}`, "  ");
  const highlight = severity === "critical" ? bad : strong;
  const steps = next.flatMap(wrapStep);
  return [highlight(name) + first.slice(name.length), ...rest, ...steps];
}

/** Groups the gaps, so that members and checks that share a reason share a line. */
export function gapLines({ gaps }: Pick<Diagnosis, "gaps">, { dim }: Style): readonly string[] {
  const groups = Map.groupBy(
    gaps,
    ({ where, reason }) => `${sanitize(where)}\n${sanitize(reason)}`,
  );
  const merged = Map.groupBy(groups, ([groupKey, group]) => {
    const names = group.map(({ check }) => check).join(", ");
    return `(${groupKey.split("\n")[1]}): ${names}`;
  });
  return [...merged].flatMap(([suffix, all]) => {
    const names = all.map(([groupKey]) => groupKey.split("\n")[0]).join(", ");
    return wrapText(`Not checked on ${names} ${suffix}`, "  ").map(dim);
  });
}

export function diagnosisLines(diagnosis: Diagnosis, style: Style): readonly string[] {
  const found = diagnosis.findings.flatMap((finding) => findingLines(finding, style));
  const notes = (diagnosis.notes ?? []).flatMap(({ text, next }) =>
    findingLines({ where: "Note", severity: "warning", problem: text, next }, style),
  );
  const verdict = diagnosis.gaps.every(({ reason }) => reason === TOO_EARLY)
    ? style.good(notes.length === 0 ? "All is well." : "No problems found.")
    : style.strong("No problems found, but not everything was checked.");
  return [...(found.length === 0 ? [verdict] : found), ...notes, ...gapLines(diagnosis, style)];
}

export function roundTripLines({ links, suitable }: RoundTripReport): readonly string[] {
  const times = links.map(({ between, ms }, position) => {
    const separator = position < links.length - 1 ? "," : "";
    return `${sanitize(between.join(" <-> "))} ${formatRoundTrip(ms)}${separator}`;
  });
  return [
    ...wrapWords(["Round trips:", ...times], "  "),
    `Suitable timeouts: ${formatTimeouts(suitable)}`,
  ];
}

export function diagnosisJson(diagnosis: Diagnosis): Readonly<Record<string, unknown>> {
  const { findings, gaps, notes = [] } = diagnosis;
  return {
    healthy: isHealthy(diagnosis),
    findings: findings.map(({ check, where, severity, problem, since, next }) => ({
      check,
      where,
      severity,
      problem,
      ...(since === undefined ? {} : { since: new Date(since).toISOString() }),
      next: next.map(String),
    })),
    notChecked: gaps.map(({ check, where, reason }) => ({ check, where, reason })),
    ...(notes.length > 0 && {
      notes: notes.map((note) => ({ ...note, next: note.next.map(String) })),
    }),
  };
}
