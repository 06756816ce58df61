/** Formats findings as text, at most 80 columns wide, and as JSON. */
import type { Style } from "../host/style.ts";
import { shown } from "../printers/key-text.ts";
import { timeText } from "../printers/wall-time.ts";
import { displayWidth } from "../printers/display-width.ts";
import { grouped } from "./group-by.ts";
import type { Diagnosis } from "./run-checks.ts";

const COLUMNS = 80;
const STEP = "    ";

/** Escapes control characters and line breaks, because names and addresses come from the cluster. */
export const plain = (text: string): string => shown(Buffer.from(text));

/** Wraps text at spaces. Continuation lines start with `indent`. */
function wrapped(text: string, indent: string, first = ""): string[] {
  const lines: string[] = [];
  let line = first;
  for (const word of text.split(" ")) {
    const longer = line.trim() === "" ? line + word : `${line} ${word}`;
    const fits = displayWidth(longer) <= COLUMNS || line.trim() === "";
    if (!fits) lines.push(line);
    line = fits ? longer : indent + word;
  }
  return [...lines, line];
}

function findingLines(
  { where, severity, problem, since, next }: Diagnosis["findings"][number],
  { bad, strong }: Style,
): readonly string[] {
  const name = plain(where);
  const time = since === undefined ? "" : ` (since ${timeText(since)})`;
  const [first = "", ...rest] = wrapped(`${name}: ${plain(problem)}${time}`, "  ");
  const look = severity === "critical" ? bad : strong;
  const steps = next.flatMap((step) => wrapped(plain(step), STEP, STEP));
  return [look(name) + first.slice(name.length), ...rest, ...steps];
}

/** Groups the gaps, so that members and checks that share a reason share a line. */
function gapLines({ gaps }: Diagnosis, { dim }: Style): readonly string[] {
  const places = grouped(gaps, ({ where, reason }) => `${plain(where)}\n${plain(reason)}`);
  const alike = grouped(places, ([place, own]) => {
    const names = own.map(({ check }) => check).join(", ");
    return `(${place.split("\n")[1]}): ${names}`;
  });
  return [...alike].flatMap(([what, all]) => {
    const names = all.map(([place]) => place.split("\n")[0]).join(", ");
    return wrapped(`Not checked on ${names} ${what}`, "  ").map(dim);
  });
}

export function diagnosisLines(diagnosis: Diagnosis, style: Style): readonly string[] {
  const found = diagnosis.findings.flatMap((finding) => findingLines(finding, style));
  const isWell = diagnosis.findings.length === 0;
  return [...(isWell ? [style.good("All is well.")] : found), ...gapLines(diagnosis, style)];
}

export function diagnosisJson({ findings, gaps }: Diagnosis): Readonly<Record<string, unknown>> {
  return {
    healthy: findings.length === 0,
    findings: findings.map(({ check, where, severity, problem, since, next }) => ({
      check,
      where,
      severity,
      problem,
      ...(since === undefined ? {} : { since: new Date(since).toISOString() }),
      next,
    })),
    notChecked: gaps.map(({ check, where, reason }) => ({ check, where, reason })),
  };
}
