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
  readonly items: Uint8Array;
  readonly held: Uint8Array;
  readonly #metadata: Uint8Array;

  constructor(name: Bytes) {
    this.items = queuePrefix(name);
    this.#metadata = joinKey("__", this.items);
    this.held = joinKey(this.#metadata, "held/");
  }

  /** A new key for an item without a priority. */
  newItem(): Uint8Array {
    const fraction = String(randomInt(NANOSECONDS_PER_MS)).padStart(6, "0");
    return joinKey(this.items, `${Date.now()}${fraction}`);
  }

  ofPriority(priority: number): Uint8Array {
    return joinKey(this.items, `${digits(priority, PRIORITY_DIGITS)}/`);
  }

  numbered(priority: number, number: bigint): Uint8Array {
    return joinKey(this.ofPriority(priority), digits(number, NUMBER_DIGITS));
  }

  /** The key that is written with each new item of a priority, so that sequence numbers are unique. */
  counter(priority: number): Uint8Array {
    return joinKey(this.#metadata, digits(priority, PRIORITY_DIGITS));
  }

  /** The claim key, which exists while a consumer processes the item. */
  holderOf(item: Uint8Array): Uint8Array {
    return joinKey(this.held, item.subarray(this.items.length));
  }

  newIdempotencyKey(): Uint8Array {
    return joinKey(this.#metadata, `done/${randomUUID()}`);
  }

  hasPriority(item: Uint8Array): boolean {
    return /^\d{5}\/\d+$/.test(keyToString(item.subarray(this.items.length)));
  }
}

function digits(value: number | bigint, length: number): string {
  return String(value).padStart(length, "0");
}
