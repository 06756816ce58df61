/** The live page: a feed of the changes under a prefix. */
import { WatchCompactedError, type Watcher } from "@kvorum/client";
import type { Event } from "@kvorum/proto";
import { fromBytes, toBytes } from "@kvorum/proto/go";
import { prefixRange } from "../../input/key-range.ts";
import type { Decoder } from "../../kubernetes/decoder.ts";
import { formatKey } from "../../printers/format-key.ts";
import { formatAge } from "../../printers/format-age.ts";
import { SelectList } from "../select-list.ts";
import type { Hint, Page, UiContext } from "../context.ts";
import { normalizeWidth } from "../keys/value-lines.ts";
import { type Line, type Pane, type Size, textLine } from "../frame.ts";
import { summarizeError } from "../../session/error-summary.ts";
import type { Key } from "../terminal/ink-renderer.ts";

const [AGE_WIDTH, REVISION_WIDTH, KEY_FRACTION] = [6, 14, 0.45];
const KEYS_MAX = 500;
/** Values are truncated to this many bytes, which is more than a row can display. */
const VALUE_MAX = 500;

interface RecentChange {
  readonly key: Uint8Array;
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
  /** The value of the key's previous change in the feed. */
  readonly previous: Uint8Array | undefined;
  /** Formatted when the row is first displayed. */
  text?: string;
  readonly revision: number;
  /** From `performance.now()`. */
  readonly time: number;
}

function formatChange(
  { key, value, previous }: RecentChange,
  decoder: Decoder | undefined,
): string {
  if (value === undefined) return "deleted";
  const [old, now] = decoder?.decodeChange(key, previous, value) ?? [];
  return now?.summary(old) ?? formatKey(value.subarray(0, VALUE_MAX));
}

/** Holds the latest change for each recently changed key, and evicts the least recently changed keys. */
class RecentChanges {
  readonly #byKey = new Map<string, RecentChange>();
  /** The total number of changes received. */
  count = 0;

  get newestFirst(): readonly RecentChange[] {
    return [...this.#byKey.values()].reverse();
  }

  add(events: readonly Event[], time: number): void {
    for (const { type, kv } of events) {
      if (kv === undefined) continue;
      const id = fromBytes(kv.key);
      const value = type === 0 ? Buffer.from(kv.value) : undefined;
      const previous = this.#byKey.get(id)?.value;
      // Reinserting moves the key to the end of the map's iteration order.
      this.#byKey.delete(id);
      this.#byKey.set(id, {
        key: Buffer.from(kv.key),
        value,
        previous,
        revision: kv.modRevision,
        time,
      });
      this.count++;
    }
    for (const id of this.#byKey.keys()) {
      if (this.#byKey.size <= KEYS_MAX) return;
      this.#byKey.delete(id);
    }
  }
}

export class LivePage implements Page {
  readonly name = "live";
  readonly hints: readonly Hint[] = [];
  readonly #context: UiContext;
  #prefix: string;
  #changes = new RecentChanges();
  #watcher: Watcher | undefined;
  #errorMessage = "";
  #wasRestored = false;
  #keyWidth = 0;
  readonly #rows = new SelectList<RecentChange>({
    getName: ({ key }) => formatKey(key),
    pinFirst: true,
    cells: (change) => this.#cells(change),
  });

  constructor(context: UiContext) {
    this.#context = context;
    this.#prefix = context.prefix;
  }

  get filter(): string {
    return this.#rows.filter;
  }

  set filter(text: string) {
    this.#rows.filter = text;
  }

  /** Starts the watch when the page is first opened, and restarts it after an error. */
  refresh(): Promise<void> {
    if (this.#watcher === undefined) void this.#watch();
    return Promise.resolve();
  }

  /** Switches to another prefix. The next refresh starts its watch. */
  setPrefix(prefix: string): void {
    if (prefix === this.#prefix) return;
    this.#prefix = prefix;
    this.#wasRestored = false;
    this.#changes = new RecentChanges();
    this.#watcher?.cancel();
    this.#watcher = undefined;
  }

  onKey(key: Key): boolean {
    return this.#rows.onKey(key);
  }

  panes({ columns, rows }: Size): readonly Pane[] {
    this.#keyWidth = Math.floor(columns * KEY_FRACTION);
    this.#rows.items = this.#changes.newestFirst;
    return [
      { row: 0, column: 0, width: columns, lines: [this.#header(), ...this.#rows.lines(rows - 1)] },
    ];
  }

  #header(): Line {
    if (this.#errorMessage !== "") return textLine(this.#errorMessage, "bad");
    const scope = this.#prefix === "" ? "all keys" : formatKey(toBytes(this.#prefix));
    const { count } = this.#changes;
    const state =
      count === 0
        ? "waiting for changes"
        : `${count.toLocaleString("en")} ${count === 1 ? "change" : "changes"}`;
    const since = this.#wasRestored ? " since the cluster was restored" : "";
    return textLine(`${scope}: ${state}${since}`, "dim");
  }

  #cells(change: RecentChange): Line["cells"] {
    const { key, value, revision, time } = change;
    const text = (change.text ??= normalizeWidth(formatChange(change, this.#context.decoder)));
    return [
      { text: normalizeWidth(formatKey(key)), width: this.#keyWidth },
      { text, ...(value === undefined && { style: "bad" as const }) },
      { text: String(revision), width: REVISION_WIDTH, alignRight: true },
      { text: formatAge(time, performance.now()), width: AGE_WIDTH, alignRight: true },
    ];
  }

  async #watch(): Promise<void> {
    const changes = this.#changes;
    const watcher = this.#context.session.client.watch(prefixRange(this.#prefix));
    this.#watcher = watcher;
    try {
      for await (const { events } of watcher) {
        this.#errorMessage = "";
        changes.add(events, performance.now());
        this.#context.redraw();
      }
    } catch (error) {
      if (this.#watcher !== watcher) return;
      if (error instanceof WatchCompactedError && error.isRestored) {
        this.#changes = new RecentChanges();
        this.#wasRestored = true;
        return this.#watch();
      }
      this.#errorMessage = summarizeError(error);
      this.#watcher = undefined;
    }
  }
}
