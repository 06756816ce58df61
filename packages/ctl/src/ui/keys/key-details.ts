/** The value of one key, and its history. */
import type { KeyValue } from "@kvorum/proto";
import { oneKey } from "../../input/key-range.ts";
import { fromBytes } from "../../go/byte-string.ts";
import type { Store } from "../../keyspace/pages.ts";
import { type Change, openPast } from "../../past/past.ts";
import { loadValueDiff } from "../../past/value-diff.ts";
import { problemText } from "../../session/problem-text.ts";
import { evenText, valueLines } from "./value-lines.ts";
import { wrapped } from "../wrap.ts";

const CHANGES_MAX = 100;

export interface ListedChange {
  readonly change: Change;
  /** What it did to the value, line by line. */
  readonly diff: readonly string[];
}

export class KeyDetails {
  readonly name: Uint8Array;
  readonly #store: Store;
  kv: KeyValue | undefined;
  #lines: readonly string[] = [];
  /** The same, broken for the width that was last asked for. */
  #rows: { readonly width: number; readonly lines: readonly string[] } | undefined;
  /** undefined until somebody wants to see it. */
  history: readonly ListedChange[] | undefined;
  /** True if the server forgets the history at each compaction. */
  isForgetful = false;
  isLoaded = false;
  problem: string | undefined;

  constructor(store: Store, name: Uint8Array) {
    this.#store = store;
    this.name = name;
  }

  /** The value in lines of at most `width` columns. */
  lines(width: number): readonly string[] {
    if (this.#rows?.width !== width) {
      this.#rows = { width, lines: this.#lines.flatMap((line) => wrapped(line, width)) };
    }
    return this.#rows.lines;
  }

  /** Reads the value if it has changed. */
  async refresh(): Promise<void> {
    const { client, call } = this.#store;
    const known = this.kv?.modRevision ?? 0;
    try {
      const request = { key: this.name, minModRevision: known === 0 ? 0 : known + 1 };
      const { kvs, count } = await call((limits) => client.kv.range(request, limits));
      const isNews = kvs.length > 0 || count === 0 || !this.isLoaded;
      this.isLoaded = true;
      this.problem = undefined;
      if (!isNews) return;
      this.kv = kvs[0];
      this.#lines = this.kv === undefined ? [] : valueLines(this.kv.value);
      this.#rows = undefined;
      if (this.history !== undefined) await this.readHistory();
    } catch (error) {
      this.problem = problemText(error);
    }
  }

  async readHistory(): Promise<void> {
    const range = oneKey(fromBytes(this.name));
    try {
      const [past, compare] = [await openPast(this.#store, range), await loadValueDiff()];
      const found: ListedChange[] = [];
      for await (const change of past.changes(range, { limit: CHANGES_MAX })) {
        const diff = compare(change.before?.value, change.after?.value).map(evenText);
        found.push({ change, diff });
      }
      this.history = found;
      this.isForgetful = !past.isKept;
    } catch (error) {
      this.history = [];
      this.problem = problemText(error);
    }
  }
}
