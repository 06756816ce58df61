/**
 * The keys of a queue. Go's recipes use the first three:
 *
 *     <name>/<time>               a queue item; ordered by create revision
 *     <name>/<priority>/<number>  a priority queue item; ordered by key
 *     __<name>/<priority>         rewritten with every new item of this priority
 *     __<name>/held/<item suffix> a claim: a consumer is processing this item
 *     __<name>/done/<id>          an idempotency key (idempotency-key.ts)
 */
import { randomInt, randomUUID } from "node:crypto";
import { type Bytes, queuePrefix } from "@kvorum/proto";
import { joinKey, keyToString } from "../keys.ts";

export const PRIORITY_MAX = 65_535;
const PRIORITY_DIGITS = 5;
const NUMBER_DIGITS = 16;
/** Go's keys end with the time in nanoseconds. This client fills the digits below a millisecond at random. */
const NANOSECONDS_PER_MS = 1_000_000;

export class QueueKeys {
  readonly itemPrefix: Uint8Array;
  readonly claimPrefix: Uint8Array;
  readonly #metadataPrefix: Uint8Array;

  constructor(name: Bytes) {
    this.itemPrefix = queuePrefix(name);
    this.#metadataPrefix = joinKey("__", this.itemPrefix);
    this.claimPrefix = joinKey(this.#metadataPrefix, "held/");
  }

  /** A new key for an item without a priority. */
  newItemKey(): Uint8Array {
    const fraction = String(randomInt(NANOSECONDS_PER_MS)).padStart(6, "0");
    return joinKey(this.itemPrefix, `${Date.now()}${fraction}`);
  }

  priorityPrefix(priority: number): Uint8Array {
    return joinKey(this.itemPrefix, `${zeroPad(priority, PRIORITY_DIGITS)}/`);
  }

  priorityItemKey(priority: number, number: bigint): Uint8Array {
    return joinKey(this.priorityPrefix(priority), zeroPad(number, NUMBER_DIGITS));
  }

  /** The key that is written with each new item of a priority, so that sequence numbers are unique. */
  counterKey(priority: number): Uint8Array {
    return joinKey(this.#metadataPrefix, zeroPad(priority, PRIORITY_DIGITS));
  }

  /** The claim key, which exists while a consumer processes the item. */
  claimKey(item: Uint8Array): Uint8Array {
    return joinKey(this.claimPrefix, item.subarray(this.itemPrefix.length));
  }

  newIdempotencyKey(): Uint8Array {
    return joinKey(this.#metadataPrefix, `done/${randomUUID()}`);
  }

  priorityOf(item: Uint8Array): number | undefined {
    const match = /^(\d{5})\/\d+$/.exec(keyToString(item.subarray(this.itemPrefix.length)));
    return match === null ? undefined : Number(match[1]);
  }
}

function zeroPad(value: number | bigint, length: number): string {
  return String(value).padStart(length, "0");
}
