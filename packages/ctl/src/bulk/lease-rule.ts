/**
 * The rule of every command that copies, syncs or moves many keys: a key with a lease is skipped and reported, unless the
 * command asks for it. Locks, elections, semaphores, groups and queue claims all rest on such keys. Their names prove
 * nothing, because any key that is put with a lease if absent is a lock, so every key of a lease counts.
 */
import { EtcdErrors, hasStatus, type KeyValue, toBuffer } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import type { CommandContext } from "../command.ts";
import { prefixRange } from "../input/key-range.ts";
import { readPages, type Store } from "../keyspace/pages.ts";
import type { SkippedKeys } from "./skipped-keys.ts";

const SLASH = 0x2f;
const READY = "ready";

export interface LeaseOptions {
  /** Also changes the keys of live leases, which can break a lock that a client holds or has released. */
  readonly includeLeased?: boolean;
  /** Also writes the keys that cannot keep their lease, and so never expire. */
  readonly withoutLease?: boolean;
}

export function leaseOptions(flags: CommandContext["flags"]): Required<LeaseOptions> {
  return { includeLeased: flags.bool("include-leased"), withoutLease: flags.bool("without-lease") };
}

/** `before` is the key's current version, and a deletion has no `after`. */
interface Difference {
  readonly key: Uint8Array;
  readonly before?: KeyValue | undefined;
  readonly after?: Pick<KeyValue, "lease"> | undefined;
}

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

export class LeaseRule {
  readonly #store: Store;
  readonly #skipped: SkippedKeys;
  readonly #options: LeaseOptions;
  readonly #alive = new Map<bigint, boolean>();

  constructor(store: Store, skipped: SkippedKeys, options: LeaseOptions) {
    this.#store = store;
    this.#skipped = skipped;
    this.#options = options;
  }

  /** Decides on the parts of one atomic change. If it is skipped, the first part that disturbs a holder is recorded. */
  async allows(...change: Difference[]): Promise<boolean> {
    for (const difference of change) {
      if (!(await this.#disturbsHolder(difference))) continue;
      const isIncluded = this.#options.includeLeased === true;
      if (isIncluded) this.#skipped.leasedChanges++;
      else this.#skipped.liveLease.add(difference.key);
      return isIncluded;
    }
    return true;
  }

  /** Decides on a key that had a lease at its source, and would be written without one. */
  allowsWithoutLease(key: Uint8Array): boolean {
    if (this.#options.withoutLease === true) return true;
    this.#skipped.leaseExpired.add(key);
    return false;
  }

  async isLive(ID: bigint): Promise<boolean> {
    if (ID === 0n) return false;
    const { client, call } = this.#store;
    if (!this.#alive.has(ID)) {
      const { TTL } = await call((options) => client.lease.timeToLive({ ID }, options));
      this.#alive.set(ID, TTL > 0);
    }
    return this.#alive.get(ID) === true;
  }

  async #disturbsHolder(difference: Difference): Promise<boolean> {
    const { before, after } = difference;
    // Revoking a lease deletes its keys, so the lease of an existing key is live.
    if (before !== undefined && before.lease !== 0n) return true;
    if (after !== undefined && (await this.isLive(after.lease))) return true;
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
      if (!hasStatus(error, EtcdErrors.permissionDenied)) throw error;
    }
    return false;
  }
}
