/** The members, what needs attention, and the load of the cluster. */
import { type ClusterFacts, valueOf } from "../../diagnosis/facts.ts";
import { diagnosisLines, plain } from "../../diagnosis/findings-text.ts";
import { type MemberRow, memberRows } from "../../diagnosis/member-rows.ts";
import { CHECKS, type Diagnosis, diagnose } from "../../diagnosis/run-checks.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { unstyled } from "../../host/style.ts";
import type { Hint, Page } from "../context.ts";
import {
  type Cell,
  EMPTY_LINE,
  type Line,
  type Look,
  type Pane,
  type Size,
  textLine,
} from "../frame.ts";
import { byWords } from "../wrap.ts";
import { curve } from "./curve.ts";
import { RequestRate } from "./request-rate.ts";

const QUICK = CHECKS.filter(({ isQuick }) => isQuick === true);
const CURVE_HEIGHT_MAX = 8;
const [SIZE, FIGURE] = [8, 7];
const whole = (figure: number): string => Math.round(figure).toLocaleString("en");
const sizeText = (bytes: number | undefined): string =>
  bytes === undefined ? "" : humanizeBytes(bytes);

interface Column extends Omit<Cell, "text"> {
  readonly title: string;
  readonly textOf: (row: MemberRow, rate: RequestRate) => string | undefined;
  /** Left out where there is little room. */
  readonly isExtra?: true;
}

const COLUMNS: readonly Column[] = [
  { title: "MEMBER", textOf: ({ member }) => plain(member.name) },
  { title: "ROLE", width: 8, textOf: ({ role }) => role },
  { title: "HEALTH", width: 9, textOf: ({ health }) => health },
  { title: "VERSION", width: 12, isExtra: true, textOf: ({ release }) => release },
  {
    title: "SIZE",
    width: SIZE,
    isRight: true,
    textOf: ({ member }) => sizeText(valueOf(member.status)?.dbSize),
  },
  {
    title: "IN USE",
    width: SIZE,
    isRight: true,
    isExtra: true,
    textOf: ({ member }) => sizeText(valueOf(member.status)?.dbSizeInUse),
  },
  {
    title: "BEHIND",
    width: FIGURE,
    isRight: true,
    textOf: ({ behind }) => behind?.toLocaleString("en"),
  },
  {
    title: "REQ/S",
    width: FIGURE,
    isRight: true,
    textOf: ({ member }, rate) => {
      const requests = rate.of(member);
      return requests === undefined ? undefined : whole(requests);
    },
  },
];
/** All columns fit into a terminal of this width. */
const ROOMY = 76;

export class ClusterPage implements Page {
  readonly name = "cluster";
  readonly hints: readonly Hint[] = [];
  readonly #rate = new RequestRate();
  #facts: ClusterFacts | undefined;
  filter = "";

  /** Takes in new facts, which come by themselves, whatever is on the screen. */
  show(facts: ClusterFacts): void {
    this.#facts = facts;
    this.#rate.add(facts);
  }

  /** Why the keys on the screen may be old; undefined if they are not. */
  get trouble(): string | undefined {
    if (this.#facts === undefined) return undefined;
    const statuses = this.#facts.members.map(({ status }) => status);
    const answers = statuses.flatMap((status) => ("value" in status ? [status.value] : []));
    const [first] = statuses;
    if (answers.length === 0 && first !== undefined && "missing" in first) {
      return `no connection: ${first.missing}`;
    }
    return answers.every(({ leader }) => leader === 0n) ? "no leader: keys may be old" : undefined;
  }

  refresh(): Promise<void> {
    return Promise.resolve();
  }

  onKey(): boolean {
    return false;
  }

  panes({ columns, rows }: Size): readonly Pane[] {
    const pane = { row: 0, column: 0, width: columns };
    const facts = this.#facts;
    if (facts === undefined) return [{ ...pane, lines: [textLine("…", "dim")] }];
    const diagnosis = diagnose(facts, QUICK);
    const members = memberRows(facts, diagnosis).filter(({ member }) =>
      member.name.includes(this.filter),
    );
    const shown = COLUMNS.filter(({ isExtra }) => columns >= ROOMY || isExtra !== true);
    const top = [
      {
        cells: shown.map((column) => ({ ...column, text: column.title, look: "strong" as const })),
      },
      ...members.map((row) => this.#memberLine(row, shown)),
      EMPTY_LINE,
      ...attentionLines(diagnosis, columns),
      EMPTY_LINE,
    ];
    const height = Math.min(CURVE_HEIGHT_MAX, rows - top.length - 1);
    return [{ ...pane, lines: [...top, ...this.#load(columns, height)] }];
  }

  #memberLine(row: MemberRow, columns: readonly Column[]): Line {
    const health: Look = row.health === "ok" ? "good" : "bad";
    const cells = columns.map((column) => ({
      ...column,
      text: column.textOf(row, this.#rate) ?? "",
      look: column.title === "HEALTH" ? health : undefined,
    }));
    return { cells };
  }

  #load(columns: number, height: number): readonly Line[] {
    const { kind, history } = this.#rate;
    if (height < 1 || history.length === 0) return [];
    const shown = history.slice(-columns);
    const [now = 0, most] = [shown.at(-1), Math.max(...shown)];
    const why = kind === "writes" ? " (no member shows its metrics)" : "";
    const title = `${kind} a second: ${whole(now)}, at most ${whole(most)}${why}`;
    return [
      textLine(title, "strong"),
      ...curve(shown, columns, height).map((row) => textLine(row)),
    ];
  }
}

/** A finding begins with its subject, and the lines with its remedy are indented. */
function attentionLines(diagnosis: Diagnosis, columns: number): readonly Line[] {
  const lookOf = (text: string): Look | undefined => {
    if (diagnosis.findings.length === 0) return "dim";
    return text.startsWith(" ") ? undefined : "bad";
  };
  return diagnosisLines(diagnosis, unstyled).flatMap((text) =>
    byWords(text, columns).map((row) => textLine(row, lookOf(text))),
  );
}
