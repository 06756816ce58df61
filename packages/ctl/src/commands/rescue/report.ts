import { sanitize } from "../../diagnosis/format-findings.ts";
import type { Style } from "../../io/style.ts";
import { alignLines } from "../../printers/columns.ts";
import type { Listing } from "../../report.ts";
import { formatAge } from "../../printers/format-age.ts";

/** A surviving member. Unknown values are undefined. */
export interface SurvivingMember {
  readonly name: string;
  /** The term and the index of the last entry in its log. */
  readonly term: number | undefined;
  readonly lastIndex: number | undefined;
  readonly appliedIndex: number;
  /** The revision as of the applied index. Unapplied log entries may advance it. */
  readonly revision: number;
  /** The time of its latest revision, in Unix milliseconds. */
  readonly writtenMs: number | undefined;
  /** The endpoint, if the member is running. */
  readonly endpoint?: string;
  readonly dataDir: string | undefined;
  /** Absent unless true. */
  readonly isReadReplica?: true | undefined;
}

export interface RescueReport {
  /** The most up-to-date member comes first. */
  readonly survivors: readonly SurvivingMember[];
  /** The names of the members whose data is unavailable. */
  readonly lost: readonly string[];
  /** Lines printed below the table in text output. */
  readonly remarks: readonly string[];
  /** Additional fields for machine-readable output. */
  readonly details: Readonly<Record<string, unknown>>;
}

const HEADER = ["member", "term", "last", "applied", "revision", "written", "place"];
const TEXT_COLUMNS = new Set([0, HEADER.length - 1]);

function toRow(member: SurvivingMember, nowMs: number): readonly string[] {
  const { name, term, lastIndex, appliedIndex, revision, writtenMs } = member;
  return [
    sanitize(name),
    String(term ?? "-"),
    String(lastIndex ?? "-"),
    String(appliedIndex),
    String(revision),
    writtenMs === undefined ? "-" : formatAge(writtenMs, nowMs),
    sanitize(member.endpoint ?? member.dataDir ?? "-"),
  ];
}

function tableLines(rows: readonly (readonly string[])[], { strong }: Style): readonly string[] {
  const all = [HEADER.map((name) => name.toUpperCase()), ...rows];
  const lines = alignLines(all, (column) => !TEXT_COLUMNS.has(column));
  return lines.map((line, i) => (i <= 1 ? strong(line) : line));
}

function memberJson({ writtenMs, ...member }: SurvivingMember): Readonly<Record<string, unknown>> {
  const written = writtenMs === undefined ? undefined : new Date(writtenMs).toISOString();
  return { ...member, written };
}

export function rescueReport(
  { survivors, lost, remarks, details }: RescueReport,
  nowMs: number,
): Listing {
  const rows = survivors.map((member) => toRow(member, nowMs));
  return {
    kind: "listing",
    lines: (style) => [...tableLines(rows, style), "", ...remarks],
    table: () => ({ header: HEADER, rows }),
    json: () => ({ members: survivors.map(memberJson), lost, ...details }),
  };
}
