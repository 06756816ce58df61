/** The top page: the heaviest clients, prefixes and keys of all members. */
import {
  BY_TIME,
  type Load,
  type Measure,
  MEASURES,
  NO_LOAD,
  type Order,
  ORDERS,
} from "../../diagnosis/traffic/load.ts";
import type { FoundMember } from "../../diagnosis/traffic/member-finder.ts";
import {
  mergeTop,
  PARTIAL_NOTE,
  rowId,
  SECTIONS,
  type TopSample,
} from "../../diagnosis/traffic/top-sample.ts";
import type { Hint, Page } from "../context.ts";
import { type Line, type Pane, type Size, textLine } from "../frame.ts";
import type { Key } from "../terminal/ink-renderer.ts";
import { wrapWords } from "../wrap.ts";
import { TopPoller } from "./top-poller.ts";

const NUMBER_WIDTH_MIN = 7;
const [LABEL_WIDTH_MIN, SPARKLINE_WIDTH_MIN] = [24, 8];

interface Row {
  readonly id: string;
  readonly label: string;
  readonly load: Load;
}

interface Table {
  readonly title: string;
  readonly rows: readonly Row[];
}

interface Layout {
  readonly measures: readonly Measure[];
  readonly sparklineWidth: number;
}

const widthOf = ({ title }: Measure): number => Math.max(title.length, NUMBER_WIDTH_MIN);

function toTables(sample: TopSample): readonly Table[] {
  const sections = SECTIONS.map(({ name, title }) => ({
    title,
    rows: sample[name].map((row) => ({ ...row, id: rowId(row) })),
  }));
  const members = sample.members.map(({ member, load }) => ({
    id: `member ${member}`,
    label: member,
    load,
  }));
  return [...sections, { title: "MEMBER", rows: members }];
}

const SPARKLINE_WIDTH_MAX = 30;
const BARS = "▁▂▃▄▅▆▇█";

/** Draws one bar per value, scaled to the largest. The newest value is on the right, and zero is blank. */
export function sparkline(values: readonly number[], width: number): string {
  const visible = values.slice(-width);
  const peak = Math.max(...visible);
  const bars = visible.map((value) =>
    value === 0 ? " " : BARS[Math.ceil((value / peak) * BARS.length) - 1],
  );
  return bars.join("").padStart(width);
}

class LoadHistory {
  /** Oldest first. */
  readonly #samples: ReadonlyMap<string, Load>[] = [];

  add(loads: ReadonlyMap<string, Load>): void {
    this.#samples.push(loads);
    if (this.#samples.length > SPARKLINE_WIDTH_MAX) this.#samples.shift();
  }

  values(id: string, field: keyof Load): readonly number[] {
    return this.#samples.map((loads) => (loads.get(id) ?? NO_LOAD)[field]);
  }
}

/** Shows the measures that fit: the one that ranks, then those that are not zero, with throttling before its equals. */
function chooseLayout(total: Load, order: Order, columns: number): Layout {
  const rank = ({ field }: Measure): number =>
    field === order.field ? 0 : (total[field] > 0 ? 2 : 4) - Number(field === "throttledPerSecond");
  const chosen = new Set<Measure>();
  let spare = columns - LABEL_WIDTH_MIN - SPARKLINE_WIDTH_MIN - 1;
  for (const measure of MEASURES.toSorted((a, b) => rank(a) - rank(b))) {
    if (measure !== order && spare <= widthOf(measure)) continue;
    chosen.add(measure);
    spare -= widthOf(measure) + 1;
  }
  const extra = Math.max(0, Math.floor(spare / 3));
  return {
    measures: MEASURES.filter((measure) => chosen.has(measure)),
    sparklineWidth: Math.min(SPARKLINE_WIDTH_MIN + extra, SPARKLINE_WIDTH_MAX),
  };
}

/** Deals out the rows in turn, so that a short table leaves its share to the others. */
function shareRows(tables: readonly Table[], available: number): readonly number[] {
  const counts = tables.map(() => 0);
  for (let round = 0, left = available; round < available; round++) {
    for (const [i, { rows }] of tables.entries()) {
      if (round >= rows.length || left <= 0) continue;
      counts[i] = round + 1;
      left--;
    }
  }
  return counts;
}

export class TopPage implements Page {
  readonly name = "top";
  readonly hints: readonly Hint[] = [["s", "sort"]];
  readonly #poller: TopPoller;
  readonly #history = new LoadHistory();
  #order: Order;
  filter = "";

  constructor(
    findMembers: () => Promise<readonly FoundMember[]>,
    redraw: () => void,
    order: Order = BY_TIME,
  ) {
    this.#poller = new TopPoller(findMembers, redraw);
    this.#order = order;
  }

  refresh(): Promise<void> {
    const rows = toTables(this.#sample()).flatMap((table) => table.rows);
    this.#history.add(new Map(rows.map(({ id, load }) => [id, load])));
    this.#poller.poll(this.#order);
    return Promise.resolve();
  }

  onKey(key: Key): boolean {
    if (key !== "s") return false;
    this.#order = ORDERS[(ORDERS.indexOf(this.#order) + 1) % ORDERS.length] ?? BY_TIME;
    this.#poller.poll(this.#order);
    return true;
  }

  panes({ columns, rows: height }: Size): readonly Pane[] {
    const sample = this.#sample();
    const notes = this.#notes(sample, columns);
    const tables = (sample.members.length === 0 ? [] : toTables(sample)).map(({ title, rows }) => ({
      title,
      rows: rows.filter(({ label }) => label.includes(this.filter)),
    }));
    const layout = chooseLayout(sample.total, this.#order, columns);
    const counts = shareRows(tables, height - notes.length - tables.length);
    const lines = tables.flatMap(({ title, rows }, i) => [
      this.#heading(title, layout),
      ...rows.slice(0, counts[i]).map((row) => this.#line(row, layout)),
    ]);
    return [{ row: 0, column: 0, width: columns, lines: [...notes, ...lines].slice(0, height) }];
  }

  #sample(): TopSample {
    return mergeTop(this.#poller.answers, this.#order);
  }

  #notes({ members, failures, isPartial }: TopSample, columns: number): readonly Line[] {
    const { error } = this.#poller;
    if (error !== undefined) return wrapWords(error, columns).map((row) => textLine(row, "bad"));
    const count = members.length + failures.length;
    if (count === 0) return [textLine("…", "dim")];
    return [
      textLine(`${members.length} of ${count} members, sorted by ${this.#order.name}`, "dim"),
      ...failures.map(({ member, reason }) => textLine(`${member} is missing: ${reason}`, "bad")),
      ...(isPartial ? wrapWords(PARTIAL_NOTE, columns).map((row) => textLine(row, "dim")) : []),
    ];
  }

  #heading(title: string, { measures, sparklineWidth }: Layout): Line {
    const cells = [
      { text: title },
      ...measures.map((measure) => ({
        text: measure.title,
        width: widthOf(measure),
        alignRight: true,
      })),
      { text: "TREND", width: sparklineWidth, alignRight: true },
    ];
    return { cells: cells.map((cell) => ({ ...cell, style: "strong" })) };
  }

  #line({ id, label, load }: Row, { measures, sparklineWidth }: Layout): Line {
    const { field } = this.#order;
    const trend = sparkline([...this.#history.values(id, field), load[field]], sparklineWidth);
    const numbers = measures.map((measure) => ({
      text: measure.format(load[measure.field]),
      width: widthOf(measure),
      alignRight: true,
    }));
    return { cells: [{ text: label }, ...numbers, { text: trend, width: sparklineWidth }] };
  }
}
