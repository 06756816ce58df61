/** The cluster page: members, health findings and the request rate. */
import { type ClusterState, valueOf } from "../../diagnosis/observations.ts";
import { diagnosisLines, sanitize } from "../../diagnosis/format-findings.ts";
import { type MemberRow, memberRows } from "../../diagnosis/member-rows.ts";
import { QUICK_CHECKS, type Diagnosis, diagnose } from "../../diagnosis/diagnose.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { unstyled } from "../../io/style.ts";
import type { Hint, Page } from "../context.ts";
import {
  type Cell,
  type CellStyle,
  EMPTY_LINE,
  type Line,
  type Pane,
  type Size,
  textLine,
} from "../frame.ts";
import { wrapWords } from "../wrap.ts";
import { RequestRate } from "./request-rate.ts";

const CHART_HEIGHT_MAX = 8;
const [SIZE_WIDTH, NUMBER_WIDTH] = [8, 7];
const formatInteger = (value: number): string => Math.round(value).toLocaleString("en");
const formatSize = (bytes: number | undefined): string =>
  bytes === undefined ? "" : humanizeBytes(bytes);

interface Column extends Omit<Cell, "text"> {
  readonly title: string;
  readonly format: (row: MemberRow, rate: RequestRate) => string | undefined;
  /** Omitted on narrow terminals. */
  readonly isOptional?: true;
}

const COLUMNS: readonly Column[] = [
  { title: "MEMBER", format: ({ member }) => sanitize(member.name) },
  { title: "ROLE", width: 8, format: ({ role }) => role },
  { title: "HEALTH", width: 9, format: ({ health }) => health },
  { title: "VERSION", width: 12, isOptional: true, format: ({ release }) => release },
  {
    title: "SIZE",
    width: SIZE_WIDTH,
    alignRight: true,
    format: ({ member }) => formatSize(valueOf(member.status)?.dbSize),
  },
  {
    title: "IN USE",
    width: SIZE_WIDTH,
    alignRight: true,
    isOptional: true,
    format: ({ member }) => formatSize(valueOf(member.status)?.dbSizeInUse),
  },
  {
    title: "BEHIND",
    width: NUMBER_WIDTH,
    alignRight: true,
    format: ({ behind }) => behind?.toLocaleString("en"),
  },
  {
    title: "REQ/S",
    width: NUMBER_WIDTH,
    alignRight: true,
    format: ({ member }, rate) => {
      const requests = rate.forMember(member);
      return requests === undefined ? undefined : formatInteger(requests);
    },
  },
];
/** The minimum terminal width for showing all columns. */
const FULL_TABLE_MIN_WIDTH = 76;

export class ClusterPage implements Page {
  readonly name = "cluster";
  readonly hints: readonly Hint[] = [];
  readonly #rate = new RequestRate();
  #state: ClusterState | undefined;
  filter = "";

  /** Called with each poll result, even while another page is visible. */
  update(state: ClusterState): void {
    this.#state = state;
    this.#rate.add(state);
  }

  /** A warning that the displayed keys may be stale; undefined if the cluster is reachable and has a leader. */
  get warning(): string | undefined {
    if (this.#state === undefined) return undefined;
    const statuses = this.#state.members.map(({ status }) => status);
    const responses = statuses.flatMap((status) => ("value" in status ? [status.value] : []));
    const [first] = statuses;
    if (responses.length === 0 && first !== undefined && "missing" in first) {
      return `no connection: ${first.missing}`;
    }
    return responses.every(({ leader }) => leader === 0n)
      ? "no leader: keys may be stale"
      : undefined;
  }

  refresh(): Promise<void> {
    return Promise.resolve();
  }

  onKey(): boolean {
    return false;
  }

  panes({ columns, rows }: Size): readonly Pane[] {
    const pane = { row: 0, column: 0, width: columns };
    const state = this.#state;
    if (state === undefined) return [{ ...pane, lines: [textLine("…", "dim")] }];
    const diagnosis = diagnose(state, QUICK_CHECKS);
    const members = memberRows(state, diagnosis).filter(({ member }) =>
      member.name.includes(this.filter),
    );
    const visible = COLUMNS.filter(
      ({ isOptional }) => columns >= FULL_TABLE_MIN_WIDTH || isOptional !== true,
    );
    const top = [
      {
        cells: visible.map((column) => ({
          ...column,
          text: column.title,
          style: "strong" as const,
        })),
      },
      ...members.map((row) => this.#memberLine(row, visible)),
      EMPTY_LINE,
      ...findingLines(diagnosis, columns),
      EMPTY_LINE,
    ];
    const height = Math.min(CHART_HEIGHT_MAX, rows - top.length - 1);
    return [{ ...pane, lines: [...top, ...this.#rateChart(columns, height)] }];
  }

  #memberLine(row: MemberRow, columns: readonly Column[]): Line {
    const health: CellStyle = row.health === "ok" ? "good" : "bad";
    const cells = columns.map((column) => ({
      ...column,
      text: column.format(row, this.#rate) ?? "",
      style: column.title === "HEALTH" ? health : undefined,
    }));
    return { cells };
  }

  #rateChart(columns: number, height: number): readonly Line[] {
    const { kind, history } = this.#rate;
    if (height < 1 || history.length === 0) return [];
    const visible = history.slice(-columns);
    const [now = 0, peak] = [visible.at(-1), Math.max(...visible)];
    const note = kind === "writes" ? " (no member exposes metrics)" : "";
    const title = `${kind} per second: ${formatInteger(now)}, peak ${formatInteger(peak)}${note}`;
    return [
      textLine(title, "strong"),
      ...barChart(visible, columns, height).map((row) => textLine(row)),
    ];
  }
}

/** Highlights the first line of each finding. Its remedy follows on indented lines. */
function findingLines(diagnosis: Diagnosis, columns: number): readonly Line[] {
  const lineStyle = (text: string): CellStyle | undefined => {
    if (diagnosis.findings.length === 0) return "dim";
    return text.startsWith(" ") ? undefined : "bad";
  };
  return diagnosisLines(diagnosis, unstyled).flatMap((text) =>
    wrapWords(text, columns).map((row) => textLine(row, lineStyle(text))),
  );
}

const BLOCKS = [" ", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"];
const LEVELS_PER_ROW = BLOCKS.length - 1;

/** Draws a bar chart as one string per row. The newest value is on the right, and the largest fills the height. */
function barChart(values: readonly number[], width: number, height: number): string[] {
  const visible = values.slice(-width);
  const peak = Math.max(...visible, Number.MIN_VALUE);
  const heights = visible.map((value) => Math.ceil((value / peak) * height * LEVELS_PER_ROW));
  return Array.from({ length: height }, (_, row) => {
    const below = (height - 1 - row) * LEVELS_PER_ROW;
    const blocks = heights.map((bar) => BLOCKS[Math.max(0, Math.min(bar - below, LEVELS_PER_ROW))]);
    return blocks.join("").padStart(width);
  });
}
