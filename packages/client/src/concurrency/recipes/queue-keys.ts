/**
 * The keys of a queue. Go's recipes use the first three:
 *
 *     <name>/<time>                   an item of a queue, the oldest first
 *     <name>/<priority>/<number>      an item of a priority queue, in the order of the keys
 *     __<name>/<priority>             is written with every new item of this priority
 *     __<name>/held/<end of the key>  a claim: a consumer is processing this item
 *     __<name>/done/<id>              an idempotency key (idempotency-key.ts)
 */
import { randomInt, randomUUID } from "node:crypto";
import { type Bytes, queuePrefix } from "@kvorum/proto";
import { joinKey, keyToString } from "../keys.ts";

export const PRIORITY_MAX = 65_535;
const PRIORITY_DIGITS = 5;
const NUMBER_DIGITS = 16;
/** Go's keys end with the time in nanoseconds. The digits below a millisecond are random here. */
const NANOSECONDS_PER_MS = 1_000_000;

export class QueueKeys {
  /** The prefix of all items. */
  readonly items: Uint8Array;
  /** The prefix of the claim keys. */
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

  /** The prefix of all items of a priority. */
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
