/** Looks for keys whose names contain a text, page by page, and shows what it has found so far. */
import type { Store } from "../../keyspace/pages.ts";
import { despiteCompactions, pagesOf } from "../../keyspace/pages.ts";
import { withPrefix } from "../../input/key-range.ts";
import { problemText } from "../../session/problem-text.ts";

/** More matches than this help nobody. */
const MATCHES_MAX = 1000;

export class KeySearch {
  readonly text: string;
  readonly #store: Store;
  readonly #prefix: string;
  matches: readonly Uint8Array[] = [];
  /** Keys that have been compared. */
  seen = 0;
  isDone = false;
  problem: string | undefined;
  #isStopped = false;

  constructor(store: Store, prefix: string, text: string) {
    this.#store = store;
    this.#prefix = prefix;
    this.text = text;
  }

  /** True if there are more matches than these. */
  get isFull(): boolean {
    return this.matches.length === MATCHES_MAX;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async run(onProgress: () => void): Promise<void> {
    try {
      await despiteCompactions(() => this.#read(onProgress));
    } catch (error) {
      this.problem = problemText(error);
    }
    this.isDone = true;
    onProgress();
  }

  async #read(onProgress: () => void): Promise<void> {
    const found: Uint8Array[] = [];
    // Capital letters in the text mean that case matters.
    const anyCase = this.text === this.text.toLowerCase();
    this.seen = 0;
    for await (const { kvs } of pagesOf(this.#store, withPrefix(this.#prefix), {
      keysOnly: true,
    })) {
      if (this.#isStopped) return;
      for (const { key } of kvs) {
        const name = Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString("utf8");
        if ((anyCase ? name.toLowerCase() : name).includes(this.text)) found.push(Buffer.from(key));
      }
      this.seen += kvs.length;
      this.matches = found.slice(0, MATCHES_MAX);
      onProgress();
      if (found.length >= MATCHES_MAX) return;
    }
  }
}
