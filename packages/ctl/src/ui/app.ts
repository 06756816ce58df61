/** The state of `kvorumctl ui`, independent of the terminal. Dispatches keys and composes frames from the pages. */
import type { ClusterState } from "../diagnosis/observations.ts";
import { isConnectionErrorOrTimeout, summarizeError } from "../session/error-summary.ts";
import { ClusterPage } from "./cluster/cluster-page.ts";
import type { Hint, Page, UiContext } from "./context.ts";
import {
  type Cell,
  EMPTY_LINE,
  type Frame,
  singlePaneFrame,
  type Line,
  type Size,
  textLine,
} from "./frame.ts";
import { type EditKey, KeyWriter } from "./keys/key-writer.ts";
import { KeysPage } from "./keys/keys-page.ts";
import { LeasesPage } from "./leases-page.ts";
import { LivePage } from "./live/live-page.ts";
import { StatusBar } from "./status-bar.ts";
import type { Key } from "./terminal/ink-renderer.ts";
import { UsersPage } from "./users-page.ts";
import { wrapWords } from "./wrap.ts";
import type { FoundMember } from "../diagnosis/traffic/member-finder.ts";
import { TopPage } from "./top/top-page.ts";

export interface AppOptions
  extends Pick<UiContext, "session" | "prefix" | "separator" | "decoder" | "suspendFor"> {
  /** Queries the state of all members. */
  readonly collect: () => Promise<ClusterState>;
  readonly findMembers: () => Promise<readonly FoundMember[]>;

  /** Undefined in read-only mode. */
  readonly edit: EditKey | undefined;

  readonly redraw: () => void;
  readonly quit: () => void;
}

const STATUS_HINTS: readonly Hint[] = [
  ["?", "help"],
  ["/", "filter"],
  [":", "go to"],
];
const GLOBAL_KEYS: readonly Hint[] = [
  ["1 2 3 …, Tab", "switch page"],
  ["/", "filter by substring; Esc clears the filter"],
  [":", "go to a key, a prefix or a page"],
  ["arrows, j k", "move; PgUp and PgDn scroll, g and G jump to the top and bottom"],
  ["Enter, Esc", "open a directory, a value or a change; go back"],
  ["q, Ctrl-C", "quit"],
];
const HELP_KEY_WIDTH = 14;
const [COLUMNS_MIN, ROWS_MIN] = [60, 12];
/** For the title bar and the status bar. */
const RESERVED_ROWS = 2;

export class App {
  readonly #options: AppOptions;
  readonly #statusBar = new StatusBar();
  readonly #context: UiContext;
  readonly #pages: readonly Page[];
  readonly #keysPage: KeysPage;
  readonly #clusterPage = new ClusterPage();
  readonly #livePage: LivePage;
  #currentPage: Page;
  #isHelpOpen = false;

  constructor(options: AppOptions) {
    const { session, edit, decoder } = options;
    this.#options = options;
    this.#context = this.#createContext();
    this.#keysPage = new KeysPage(this.#context, edit && new KeyWriter(session, edit, decoder));
    this.#livePage = new LivePage(this.#context);
    const others = [
      new LeasesPage(this.#context),
      new UsersPage(this.#context),
      new TopPage(options.findMembers, options.redraw),
    ];
    this.#pages = [this.#keysPage, this.#clusterPage, this.#livePage, ...others];
    this.#currentPage = this.#keysPage;
  }

  #createContext(): UiContext {
    const { session, prefix, separator, edit, decoder, redraw, suspendFor } = this.#options;
    return {
      session,
      prefix,
      separator,
      isReadOnly: edit === undefined,
      decoder,
      redraw,
      suspendFor,
      watch: (text) => {
        this.#livePage.setPrefix(text);
        this.#open(this.#livePage);
      },
      notify: (text) => {
        this.#statusBar.notify(text);
        redraw();
      },
      confirm: (question, task) =>
        this.#statusBar.confirm(question, () => void this.#context.runTask(task)),
      prompt: (label, text, onAccept) => this.#statusBar.prompt({ label, text, onAccept }),
      runTask: async (task) => {
        try {
          await task();
        } catch (error) {
          this.#statusBar.notify(summarizeError(error));
        }
        redraw();
      },
    };
  }

  async refreshCluster(): Promise<void> {
    this.#clusterPage.update(await this.#options.collect());
    this.#options.redraw();
  }

  async refreshPage(): Promise<void> {
    try {
      await this.#currentPage.refresh();
    } catch (error) {
      // The title bar already reports connection errors.
      if (!isConnectionErrorOrTimeout(error)) this.#statusBar.notify(summarizeError(error));
    }
    this.#options.redraw();
  }

  onKey(key: Key): void {
    if (this.#isHelpOpen) this.#isHelpOpen = false;
    else if (!this.#statusBar.onKey(key) && !this.#currentPage.onKey(key)) this.#onGlobalKey(key);
    this.#options.redraw();
  }

  frame({ columns, rows }: Size): Frame {
    if (columns < COLUMNS_MIN || rows < ROWS_MIN) {
      const text = `The terminal is too small: ${columns}×${rows}, and ui needs ${COLUMNS_MIN}×${ROWS_MIN}.`;
      const lines = wrapWords(text, columns).map((line) => textLine(line));
      return singlePaneFrame(lines.slice(0, rows), columns);
    }
    const bodySize = { columns, rows: rows - RESERVED_ROWS };
    const body = this.#isHelpOpen
      ? singlePaneFrame(helpLines(this.#currentPage), columns).panes
      : this.#currentPage.panes(bodySize);
    const status = this.#statusBar.line([...STATUS_HINTS, ...this.#currentPage.hints], columns);
    const panes = [
      { row: 0, column: 0, width: columns, lines: [this.#titleBar(columns)] },
      { row: rows - 1, column: 0, width: columns, lines: [status] },
      ...body.map((pane) => ({
        ...pane,
        row: pane.row + 1,
        lines: pane.lines.slice(0, bodySize.rows),
      })),
    ];
    return { columns, rows, panes };
  }

  /** If the indicators need the room, only the open page is shown with its name. */
  #titleBar(columns: number): Line {
    const indicators = this.#indicators();
    const full = this.#tabs({ hasNames: true });
    const width = full.reduce((sum, { text }) => sum + text.length + 1, indicators.text.length);
    return { cells: [...(width <= columns ? full : this.#tabs()), indicators] };
  }

  #tabs({ hasNames = false } = {}): readonly Cell[] {
    return this.#pages.map(({ name }, i): Cell => {
      const isOpen = name === this.#currentPage.name;
      const text = hasNames || isOpen ? `${i + 1} ${name}` : String(i + 1);
      return {
        text: isOpen ? `[${text}]` : ` ${text} `,
        width: text.length + 2,
        style: isOpen ? "strong" : "dim",
      };
    });
  }

  /** Returns the cluster warning if there is one, and otherwise the filter and read-only indicators. */
  #indicators(): Cell {
    const { warning } = this.#clusterPage;
    if (warning !== undefined) return { text: warning, style: "bad" };
    const { filter } = this.#currentPage;
    const parts = [filter === "" ? "" : `/${filter}`, this.#context.isReadOnly ? "read-only" : ""];
    return { text: parts.filter(Boolean).join("   "), alignRight: true, style: "dim" };
  }

  #onGlobalKey(key: Key): void {
    const index = this.#pages.indexOf(this.#currentPage);
    const pageByNumber = this.#pages[Number(key) - 1];
    if (pageByNumber !== undefined) this.#open(pageByNumber);
    else if (key === "tab") {
      this.#open(this.#pages[(index + 1) % this.#pages.length] ?? this.#keysPage);
    } else if (key === "q" || key === "ctrl-c") this.#options.quit();
    else if (key === "?") this.#isHelpOpen = true;
    else if (key === "/") this.#promptForFilter();
    else if (key === ":") this.#context.prompt(":", "", (text) => this.#goTo(text));
    else if (key === "escape") this.#currentPage.filter = "";
  }

  #promptForFilter(): void {
    const onChange = (text: string): void => void (this.#currentPage.filter = text);
    const onCancel = (): void => onChange("");
    this.#statusBar.prompt({ label: "/", text: this.#currentPage.filter, onChange, onCancel });
  }

  #open(page: Page): void {
    this.#currentPage = page;
    void this.#context.runTask(() => page.refresh());
  }

  #goTo(text: string): void {
    if (text === "") return;
    const page = this.#pages.find(({ name }) => name === text);
    this.#open(page ?? this.#keysPage);
    if (page === undefined) void this.#context.runTask(() => this.#keysPage.goTo(text));
  }
}

function helpLines({ name, hints }: Page): readonly Line[] {
  const hintLine = ([key, action]: Hint): Line => ({
    cells: [{ text: key, width: HELP_KEY_WIDTH, style: "strong" }, { text: action }],
  });
  const heading = hints.length === 0 ? [] : [EMPTY_LINE, textLine(`On the ${name} page`, "dim")];
  return [
    textLine("On all pages", "dim"),
    ...GLOBAL_KEYS.map(hintLine),
    ...heading,
    ...hints.map(hintLine),
    EMPTY_LINE,
    textLine("Press any key to close this help.", "dim"),
  ];
}
