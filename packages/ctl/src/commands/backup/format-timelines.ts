/** Formats timelines as the time spans that can be restored from them, and the gaps in between. */
import { formatTime, formatTimestamp } from "@kvorum/proto/time";
import type { TimelineSummary } from "@kvorum/server/offline";
import { isoTime } from "../../diagnosis/backup-summary.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import type { Style } from "../../io/style.ts";
import { alignLines } from "../../printers/columns.ts";
import { pluralize } from "../../printers/format-key.ts";
import type { TableData } from "../../printers/table-data.ts";

type Hole = TimelineSummary["holes"][number];
type Position = Hole["after"];
type Verification = TimelineSummary["lastVerification"];

const COLUMNS = ["from", "to", "revisions", "state"];
const HOLE_STATES: Readonly<Record<Hole["cause"], string>> = {
  unavailable: "gap: never archived",
  pruned: "pruned",
  missing: "gap: objects are missing",
};

function periodRows({ spans, holes, isStartLost }: TimelineSummary): string[][] {
  const first = spans[0]?.start;
  const lost =
    isStartLost && first !== undefined
      ? [["-", formatTimestamp(first.timeMs), "-", HOLE_STATES.missing]]
      : [];
  const rows = spans.flatMap(({ start, end, snapshots }) => [
    [
      formatTimestamp(start.timeMs),
      formatTimestamp(end.timeMs),
      `${start.revision}-${end.revision}`,
      `restorable, ${pluralize(snapshots, "snapshot")}`,
    ],
    ...holes
      .filter(({ after }) => after.index === end.index)
      .map(({ after, before, cause }) => [
        formatTimestamp(after.timeMs),
        before === undefined ? "-" : formatTimestamp(before.timeMs),
        "-",
        HOLE_STATES[cause],
      ]),
  ]);
  return [...lost, ...rows];
}

function formatVerification(verification: Verification): string {
  if (verification === undefined) return "never verified";
  const { hasPassed, method, timeMs } = verification;
  return `${hasPassed ? "verified" : "FAILED verification"} by ${method} at ${formatTime(timeMs)}`;
}

export function timelineLines(timelines: readonly TimelineSummary[], style: Style): string[] {
  return timelines.flatMap((timeline, position) => {
    const { id, isCurrent, parent, members, bytes, lastVerification, lastReplay } = timeline;
    const origin = [
      ...(members.length === 0 ? [] : [`initial members ${members.join(", ")}`]),
      ...(parent === "" ? [] : [`restored from ${parent}`]),
    ];
    const facts = [humanizeBytes(bytes)];
    if (timeline.spans.length > 0) facts.push(timeline.isEncrypted ? "encrypted" : "not encrypted");
    facts.push(formatVerification(lastVerification));
    // A later comparison of checksums does not refute a failed replay.
    if (lastReplay?.hasPassed === false && lastVerification?.method !== "replay") {
      facts.push(formatVerification(lastReplay));
    }
    const rows = periodRows(timeline);
    const header = COLUMNS.map((name) => name.toUpperCase());
    const details = [
      ...(origin.length === 0 ? [] : [origin.join("; ")]),
      facts.join(", "),
      ...(rows.length === 0 ? ["nothing is restorable"] : alignLines([header, ...rows])),
      ...timeline.problems.map((problem) => `${style.bad("problem:")} ${problem}`),
    ];
    return [
      ...(position === 0 ? [] : [""]),
      style.strong(`Timeline ${id}${isCurrent ? " (current)" : ""}`),
      ...details.map((line) => `  ${line}`),
    ];
  });
}

export function timelineTable(timelines: readonly TimelineSummary[]): TableData {
  return {
    header: ["timeline", "current", ...COLUMNS],
    rows: timelines.flatMap((timeline) => {
      const rows = periodRows(timeline);
      if (rows.length === 0) rows.push(["-", "-", "-", "nothing is restorable"]);
      rows.push(...timeline.problems.map((problem) => ["-", "-", "-", problem]));
      return rows.map((row) => [timeline.id, String(timeline.isCurrent), ...row]);
    }),
  };
}

const pointJson = ({ revision, timeMs }: Position) => ({ revision, time: isoTime(timeMs) });

function verificationJson(verification: Verification): object | null {
  if (verification === undefined) return null;
  const { timeMs, method, hasPassed } = verification;
  return { time: isoTime(timeMs), method, passed: hasPassed };
}

export function holeJson({ after, before, cause }: Hole): object {
  return {
    after: pointJson(after),
    before: before === undefined ? null : pointJson(before),
    cause,
  };
}

function lostStartJson({ isStartLost, spans }: TimelineSummary): object[] {
  const before = spans[0] === undefined ? null : pointJson(spans[0].start);
  return isStartLost ? [{ after: null, before, cause: "missing" }] : [];
}

export function timelineJson(timeline: TimelineSummary): object {
  return {
    id: timeline.id,
    current: timeline.isCurrent,
    lineage: timeline.lineage || null,
    parent: timeline.parent || null,
    clusterId: timeline.clusterId || null,
    members: timeline.members,
    encrypted: timeline.isEncrypted,
    bytes: timeline.bytes,
    spans: timeline.spans.map(({ start, end, snapshots }) => ({
      start: pointJson(start),
      end: pointJson(end),
      snapshots,
    })),
    gaps: [...lostStartJson(timeline), ...timeline.holes.map(holeJson)],
    lastVerification: verificationJson(timeline.lastVerification),
    lastReplay: verificationJson(timeline.lastReplay),
    problems: timeline.problems,
  };
}
