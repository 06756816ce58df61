/**
 * The `ui` without its terminal: gives each key to the part that it is for, and composes the screen from the parts'
 * panes.
 */
import type { ClusterFacts } from "../diagnosis/facts.ts";
import type { Session } from "../session/session.ts";
import { ClusterPage } from "./cluster/cluster-page.ts";
import type { Desk, Hint, Page } from "./context.ts";
import { Dialog } from "./status-bar.ts";
import { helpLines } from "./help-lines.ts";
import { type EditKey, KeyWriter } from "./keys/key-writer.ts";
import { KeysPage } from "./keys/keys-page.ts";
import { LeasesPage } from "./leases-page.ts";
import { LivePage } from "./live/live-page.ts";
import { type Cell, type Pane, type Size } from "./frame.ts";
import { isConnectionProblem, problemText } from "../session/problem-text.ts";
import type { Key } from "./terminal/keyboard.ts";
import { tooSmall } from "./too-small.ts";
import { UsersPage } from "./users-page.ts";

export interface ProgramOptions {
  readonly session: Session;
  /** Asks all members for their state. */
  readonly collect: () => Promise<ClusterFacts>;
  readonly prefix: string;
  readonly separator: string;
  /** Lets the user edit a key, and says what has been done. Without it, nothing can be changed. */
  readonly edit: EditKey | undefined;
  /** Called when the screen is out of date. */
  readonly onChange: () => void;
  readonly onQuit: () => void;
  readonly lend: Desk["lend"];
}

const HINTS: readonly Hint[] = [
  ["?", "help"],
  ["/", "filter"],
  [":", "go to"],
];
/** Rows for the title and the bottom line. */
const ROWS_AROUND = 2;

export class Program {
  readonly #options: ProgramOptions;
  readonly #dialog: Dialog;
  readonly #pages: readonly Page[];
  readonly #keys: KeysPage;
  readonly #cluster = new ClusterPage();
  readonly #live: LivePage;
  #page: Page;
  #isHelpOpen = false;

  constructor(options: ProgramOptions) {
    const { session, edit } = options;
    this.#options = options;
    this.#dialog = new Dialog({
      onFilter: (text) => void (this.#page.filter = text),
      onGoTo: (text) => void this.#desk.attempt(() => this.#goTo(text)),
    });
    this.#keys = new KeysPage(this.#desk, edit && new KeyWriter(session, edit));
    this.#live = new LivePage(this.#desk);
    const others = [new LeasesPage(this.#desk), new UsersPage(this.#desk)];
    this.#pages = [this.#keys, this.#cluster, this.#live, ...others];
    this.#page = this.#keys;
  }

  get #desk(): Desk {
    const { session, prefix, separator, edit, onChange, lend } = this.#options;
    return {
      session,
      prefix,
      separator,
      isReadOnly: edit === undefined,
      changed: onChange,
      lend,
      watch: (text) => {
        this.#live.show(text);
        this.#open(this.#live);
      },
      say: (text) => {
        this.#dialog.say(text);
        onChange();
      },
      ask: (question, work) => this.#dialog.ask(question, () => void this.#desk.attempt(work)),
      prompt: (label, text, onAccept) => this.#dialog.prompt(label, text, onAccept),
      attempt: async (work) => {
        try {
          await work();
        } catch (error) {
          this.#dialog.say(problemText(error));
        }
        onChange();
      },
    };
  }

  /** Called again and again, also after failures. */
  async refreshCluster(): Promise<void> {
    this.#cluster.show(await this.#options.collect());
    this.#options.onChange();
  }

  /** Reads again what is on the screen. */
  async refreshPage(): Promise<void> {
    try {
      await this.#page.refresh();
    } catch (error) {
      // The title tells about the connection.
      if (!isConnectionProblem(error)) this.#dialog.say(problemText(error));
    }
    this.#options.onChange();
  }

  onKey(key: Key): void {
    if (this.#isHelpOpen) this.#isHelpOpen = false;
    else if (!this.#dialog.onKey(key) && !this.#page.onKey(key)) this.#onCommonKey(key);
    this.#options.onChange();
  }

  panes(size: Size): readonly Pane[] {
    const { columns, rows } = size;
    const refusal = tooSmall(size);
    if (refusal !== undefined) return [{ row: 0, column: 0, width: columns, lines: refusal }];
    const inner = { columns, rows: rows - ROWS_AROUND };
    const hints = [...HINTS, ...this.#page.hints];
    const help = {
      row: 0,
      column: 0,
      width: columns,
      lines: helpLines(this.#page.name, this.#page.hints),
    };
    const middle = this.#isHelpOpen ? [help] : this.#page.panes(inner);
    return [
      this.#title(columns),
      ...middle.map((pane) => ({
        ...pane,
        row: pane.row + 1,
        lines: pane.lines.slice(0, inner.rows),
      })),
      { row: rows - 1, column: 0, width: columns, lines: [this.#dialog.line(hints, columns)] },
    ];
  }

  #title(width: number): Pane {
    const tabs = this.#pages.map(({ name }, i): Cell => {
      const text = `${i + 1} ${name}`;
      const isOpen = name === this.#page.name;
      return {
        text: isOpen ? `[${text}]` : ` ${text} `,
        width: text.length + 2,
        look: isOpen ? "strong" : "dim",
      };
    });
    return { row: 0, column: 0, width, lines: [{ cells: [...tabs, this.#state()] }] };
  }

  /** A broken connection, or what is on the page. */
  #state(): Cell {
    const { trouble } = this.#cluster;
    if (trouble !== undefined) return { text: trouble, look: "bad" };
    const { filter } = this.#page;
    const parts = [filter === "" ? "" : `/${filter}`, this.#desk.isReadOnly ? "read-only" : ""];
    return { text: parts.filter(Boolean).join("   "), isRight: true, look: "dim" };
  }

  #onCommonKey(key: Key): void {
    const place = this.#pages.indexOf(this.#page);
    const numbered = this.#pages[Number(key) - 1];
    if (numbered !== undefined) this.#open(numbered);
    else if (key === "tab") this.#open(this.#pages[(place + 1) % this.#pages.length] ?? this.#keys);
    else if (key === "q" || key === "ctrl-c") this.#options.onQuit();
    else if (key === "?") this.#isHelpOpen = true;
    else if (key === "/") this.#dialog.type("/", this.#page.filter);
    else if (key === ":") this.#dialog.type(":");
    else if (key === "escape") this.#page.filter = "";
  }

  #open(page: Page): void {
    this.#page = page;
    void this.#desk.attempt(() => page.refresh());
  }

  async #goTo(text: string): Promise<void> {
    const page = this.#pages.find(({ name }) => name === text);
    if (page !== undefined) return this.#open(page);
    this.#open(this.#keys);
    await this.#keys.goTo(text);
  }
}
