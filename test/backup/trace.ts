/** Records a cluster's history as its clients saw it, and checks restored states against it. */
import assert from "node:assert/strict";
import { allKeys, type Client, toText } from "@kvorum/client";
import { Event_EventType } from "@kvorum/proto";
import { describePair, digest, type FileContents, type Pairs } from "./contents.ts";

/** An acknowledged write that created a revision. */
export interface Write {
  readonly sentMs: number;
  readonly acknowledgedMs: number;
  readonly revision: number;
  readonly key: string;
  /** Undefined for a deletion. */
  readonly value: Uint8Array | undefined;
}

/**
 * A lease or a user, which create no revision. Each pair is the store's revision before a request was sent and after it
 * was acknowledged.
 */
export interface Lifetime {
  readonly created: readonly [number, number];
  /** Undefined until the record may be gone. */
  removed?: readonly [number, number];
}

interface Change {
  readonly revision: number;
  readonly key: string;
  readonly pair: string | undefined;
}

export class Trace {
  readonly writes: Write[] = [];
  /** By the names in `FileContents.records`. */
  readonly lifetimes = new Map<string, Lifetime>();
  /** Resolves to the error that ends the watch. */
  readonly ended: Promise<unknown>;
  readonly #changes: Change[] = [];

  /** The cluster must have no keys yet. Closing the client ends the trace. */
  constructor(root: Client) {
    this.ended = this.#watch(root).catch((error: unknown) => error);
  }

  /** The last revision that the watch has delivered. */
  get revision(): number {
    return this.#changes.at(-1)?.revision ?? 1;
  }

  async #watch(root: Client): Promise<void> {
    for await (const { events } of root.watch({ ...allKeys(), startRevision: 1 })) {
      for (const { type, kv } of events) {
        const [key, revision] = [toText(kv!.key), kv!.modRevision];
        const isDeleted = type === Event_EventType.DELETE;
        this.#changes.push({ revision, key, pair: isDeleted ? undefined : describePair(kv!) });
      }
    }
  }

  pairsAt(revision: number): Pairs {
    const pairs = new Map<string, string>();
    for (const { key, pair } of this.#changes.filter((change) => change.revision <= revision)) {
      if (pair === undefined) pairs.delete(key);
      else pairs.set(key, pair);
    }
    return pairs;
  }

  /** Returns the revision at which a key was last deleted. */
  deletionOf(key: string): number | undefined {
    return this.#changes.findLast((change) => change.key === key && !change.pair)?.revision;
  }

  /** Checks the watch against the writers, so that it can serve as the reference. */
  checkComplete(): void {
    assert.equal(new Set(this.#changes.map(({ revision }) => revision)).size, this.revision - 1);
    const seen = new Map(this.#changes.map(({ revision, key, pair }) => [revision + key, pair]));
    for (const { revision, key, value } of this.writes) {
      if (value === undefined) continue;
      assert.ok(seen.get(revision + key)?.startsWith(digest(value)), `${key} at ${revision}`);
    }
  }

  check({ revision, pairs, records }: FileContents): void {
    assert.deepEqual(pairs, this.pairsAt(revision), `the keys at revision ${revision} differ`);
    for (const [name, { created, removed = [Infinity, Infinity] }] of this.lifetimes) {
      const where = `${name} at revision ${revision}`;
      if (created[1] < revision && revision < removed[0]) assert.ok(records.has(name), where);
      if (revision < created[0] || removed[1] < revision) assert.ok(!records.has(name), where);
    }
  }

  checkTime(timeMs: number, restoredRevision: number): void {
    for (const { sentMs, acknowledgedMs, revision } of this.writes) {
      const isPresent = revision <= restoredRevision;
      const where = `a restore to ${timeMs} gave revision ${restoredRevision}, and ${revision} was`;
      assert.ok(
        isPresent || acknowledgedMs >= timeMs,
        `${where} acknowledged at ${acknowledgedMs}`,
      );
      assert.ok(!isPresent || sentMs <= timeMs, `${where} sent at ${sentMs}`);
    }
  }
}
