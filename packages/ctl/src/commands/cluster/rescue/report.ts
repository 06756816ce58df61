/** Reports what is left of a cluster, as text for people and as data for programs. */
import { plain } from "../../../diagnosis/findings-text.ts";
import type { Style } from "../../../host/style.ts";
import { alignedLines } from "../../../printers/columns.ts";
import type { Listing } from "../../../report.ts";
import { ageText } from "../../../printers/age-text.ts";

/** A member that is left. What is not known is undefined. */
export interface LeftMember {
  readonly name: string;
  /** The term and the index of the last entry in its log. */
  readonly term: number | undefined;
  readonly lastIndex: number | undefined;
  readonly appliedIndex: number;
  /** The revision of the applied entries. Later entries of the log may make more. */
  readonly revision: number;
  /** The time of its newest revision, in milliseconds since 1970. */
  readonly writtenMs: number | undefined;
  /** The address of a member that runs. */
  readonly endpoint?: string;
  readonly dataDir: string | undefined;
}

export interface RemainsReport {
  /** The newest first. */
  readonly left: readonly LeftMember[];
  /** Names of members whose data is not there. */
  readonly lost: readonly string[];
  /** Lines below the table, for people. */
  readonly remarks: readonly string[];
  /** More facts for programs. */
  readonly facts: Readonly<Record<string, unknown>>;
}

const HEADER = ["member", "term", "last", "applied", "revision", "written", "place"];
const TEXTS = new Set([0, HEADER.length - 1]);

function cells(member: LeftMember, now: number): readonly string[] {
  const { name, term, lastIndex, appliedIndex, revision, writtenMs } = member;
  return [
    plain(name),
    String(term ?? "-"),
    String(lastIndex ?? "-"),
    String(appliedIndex),
    String(revision),
    writtenMs === undefined ? "-" : ageText(writtenMs, now),
    plain(member.endpoint ?? member.dataDir ?? "-"),
  ];
}

function tableLines(rows: readonly (readonly string[])[], { strong }: Style): readonly string[] {
  const all = [HEADER.map((name) => name.toUpperCase()), ...rows];
  const lines = alignedLines(all, (column) => !TEXTS.has(column));
  return lines.map((line, i) => (i <= 1 ? strong(line) : line));
}

function memberJson({ writtenMs, ...member }: LeftMember): Readonly<Record<string, unknown>> {
  const written = writtenMs === undefined ? undefined : new Date(writtenMs).toISOString();
  return { ...member, written };
}

export function remainsReport({ left, lost, remarks, facts }: RemainsReport, now: number): Listing {
  const rows = left.map((member) => cells(member, now));
  return {
    kind: "listing",
    lines: (style) => [...tableLines(rows, style), "", ...remarks],
    table: () => ({ header: HEADER, rows }),
    json: () => ({ members: left.map(memberJson), lost, ...facts }),
  };
}
