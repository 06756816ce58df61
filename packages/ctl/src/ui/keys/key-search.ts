/** Scans key names for a substring, page by page, and lists the matches found so far. */
import { toBuffer } from "@kvorum/proto";
import { formatKey } from "../../printers/format-key.ts";
import { retryOnCompaction, readPages, type Store } from "../../keyspace/pages.ts";
import { prefixRange } from "../../input/key-range.ts";
import { summarizeError } from "../../session/error-summary.ts";
import { type Line, listLine, type Size, textLine } from "../frame.ts";
import { ListCursor } from "../list-cursor.ts";
import type { Key } from "../terminal/ink-renderer.ts";
import type { KeyList, SelectedKey } from "./key-list.ts";
import { normalizeWidth } from "./value-lines.ts";

const MATCHES_MAX = 1000;

export class KeySearch implements KeyList {
  readonly text: string;
  readonly #cursor = new ListCursor();
  readonly #store: Store;
  readonly #prefix: string;
  #matches: readonly Uint8Array[] = [];
  #scanned = 0;
  #isDone = false;
  #errorMessage: string | undefined;
  #isStopped = false;

  constructor(store: Store, prefix: string, text: string) {
    this.#store = store;
    this.#prefix = prefix;
    this.text = text;
  }

  get selected(): SelectedKey | undefined {
    const name = this.#matches[this.#cursor.index];
    return name && { name, isDirectory: false };
  }

  onKey(key: Key): boolean {
    return this.#cursor.onKey(key, this.#matches.length);
  }

  lines({ rows }: Size): readonly Line[] {
    this.#cursor.fit(this.#matches.length, rows - 1);
    const { top, index } = this.#cursor;
    const matches = this.#matches
      .slice(top, top + rows - 1)
      .map((name, i) => listLine([{ text: normalizeWidth(formatKey(name)) }], top + i === index));
    return [textLine(this.#errorMessage ?? this.#formatProgress(), "dim"), ...matches];
  }

  /** Search results are not refreshed. */
  refresh(): Promise<void> {
    return Promise.resolve();
  }

  #formatProgress(): string {
    const { length } = this.#matches;
    const count = `${length === MATCHES_MAX ? "the first " : ""}${length.toLocaleString("en")}`;
    return `${count} of ${this.#scanned.toLocaleString("en")} keys${this.#isDone ? "" : " so far"}`;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async run(onProgress: () => void): Promise<void> {
    try {
      await retryOnCompaction(() => this.#scan(onProgress));
    } catch (error) {
      this.#errorMessage = summarizeError(error);
    }
    this.#isDone = true;
    onProgress();
  }

  async #scan(onProgress: () => void): Promise<void> {
    const matches: Uint8Array[] = [];
    // Smart case: the search is case-sensitive only if the text contains an uppercase letter.
    const ignoreCase = this.text === this.text.toLowerCase();
    this.#scanned = 0;
    for await (const { kvs } of readPages(this.#store, prefixRange(this.#prefix), {
      keysOnly: true,
    })) {
      if (this.#isStopped) return;
      for (const { key } of kvs) {
        const name = toBuffer(key).toString("utf8");
        if ((ignoreCase ? name.toLowerCase() : name).includes(this.text)) {
          matches.push(Buffer.from(key));
        }
      }
      this.#scanned += kvs.length;
      this.#matches = matches.slice(0, MATCHES_MAX);
      onProgress();
      if (matches.length >= MATCHES_MAX) return;
    }
  }
}
