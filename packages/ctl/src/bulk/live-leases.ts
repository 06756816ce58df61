/**
 * Decides which keys belong to running clients. Locks, elections, semaphores, groups and queue claims all rest on keys
 * with a lease. Their names prove nothing, because any key that is put with a lease if absent is a lock, so every key
 * of a live lease counts.
 */
import { toBuffer } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import type { Difference } from "../history/diff-ranges.ts";
import { prefixRange } from "../input/key-range.ts";
import { readPages, type Store } from "../keyspace/pages.ts";
import { isPermissionDenied } from "./read-keys.ts";

const SLASH = 0x2f;
const READY = "ready";

/**
 * Two recipes keep a key without a lease beside their participants' keys: a double barrier's `<name>/ready`, and a
 * group's sequence counter, the empty key `<name>/`. Returns the prefix of the participants' keys.
 */
function participantPrefix({ key, before, after }: Difference): Buffer | undefined {
  const name = toBuffer(key);
  if (name.toString("latin1").endsWith(`/${READY}`)) {
    return Buffer.concat([name.subarray(0, -READY.length), Buffer.from("waiters/")]);
  }
  const mayResetCounter =
    name.at(-1) === SLASH && after === undefined && before?.value.length === 0;
  return mayResetCounter ? name : undefined;
}

export class LiveLeases {
  readonly #store: Store;
  readonly #alive = new Map<bigint, boolean>();

  constructor(store: Store) {
    this.#store = store;
  }

  async has(ID: bigint): Promise<boolean> {
    if (ID === 0n) return false;
    const { client, call } = this.#store;
    if (!this.#alive.has(ID)) {
      const { TTL } = await call((options) => client.lease.timeToLive({ ID }, options));
      this.#alive.set(ID, TTL > 0);
    }
    return this.#alive.get(ID) === true;
  }

  /** Reports whether changing a key from `before`, its current version, to `after` may disturb a lease's holder. */
  async areAffectedBy(difference: Difference): Promise<boolean> {
    const { before, after } = difference;
    // Revoking a lease deletes its keys, so the lease of an existing key is live.
    if (before !== undefined && before.lease !== 0n) return true;
    if (after !== undefined && (await this.has(after.lease))) return true;
    const prefix = participantPrefix(difference);
    return prefix !== undefined && this.#hasParticipant(prefix);
  }

  async #hasParticipant(prefix: Buffer): Promise<boolean> {
    try {
      for await (const { kvs } of readPages(this.#store, prefixRange(fromBytes(prefix)))) {
        if (kvs.some(({ key, lease }) => lease !== 0n && !key.includes(SLASH, prefix.length))) {
          return true;
        }
      }
    } catch (error) {
      // The prefix can lie outside the range that is restored.
      if (!isPermissionDenied(error)) throw error;
    }
    return false;
  }
}
