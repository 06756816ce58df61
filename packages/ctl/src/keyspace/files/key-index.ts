/**
 * An exact key set that uses a few bytes per key, outside the JavaScript heap. Keys that arrive in sorted
 * order are found by binary search. The first out-of-order key triggers building a hash table.
 */
import { KeyLog } from "./key-log.ts";

const LOAD_MAX = 0.75;

/** FNV-1a with a final mixing step, because FNV's low bits are poorly distributed. */
function hashKey(key: Uint8Array): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key[i]!, 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}

/** Each slot holds two numbers: a hash, and the key's position plus 1 (0 if the slot is free). */
function insert(table: Uint32Array, hash: number, position: number): void {
  const mask = table.length - 1;
  let slot = (hash << 1) & mask;
  while (table[slot + 1] !== 0) slot = (slot + 2) & mask;
  table[slot] = hash;
  table[slot + 1] = position + 1;
}

const allocateTable = (keys: number): Uint32Array =>
  new Uint32Array(2 * 2 ** Math.ceil(Math.log2((keys + 1) / LOAD_MAX)));

export class KeyIndex {
  readonly #log = new KeyLog();
  #table: Uint32Array | undefined;

  get size(): number {
    return this.#log.length;
  }

  get allocatedKeyBytes(): number {
    return this.#log.bytes;
  }

  /** Returns false if the key is already present. */
  add(key: Uint8Array): boolean {
    const log = this.#log;
    if (this.#table !== undefined || (log.length > 0 && Buffer.compare(key, log.last) <= 0)) {
      if (this.has(key)) return false;
      insert(this.#ensureCapacity(), hashKey(key), log.length);
    }
    log.add(key);
    return true;
  }

  has(key: Uint8Array): boolean {
    const table = this.#table;
    if (table === undefined) return this.#binarySearch(key);
    const hash = hashKey(key);
    const mask = table.length - 1;
    for (let slot = (hash << 1) & mask; table[slot + 1] !== 0; slot = (slot + 2) & mask) {
      if (table[slot] === hash && this.#log.at(table[slot + 1]! - 1).equals(key)) return true;
    }
    return false;
  }

  #binarySearch(key: Uint8Array): boolean {
    // Power-of-two steps mostly land on restart points, which are cheapest to decode.
    let found = 0;
    for (let step = 2 ** (31 - Math.clz32(this.size)); step >= 1; step /= 2) {
      const next = found + step;
      if (next < this.size && Buffer.compare(this.#log.at(next), key) <= 0) found = next;
    }
    return this.size > 0 && this.#log.at(found).equals(key);
  }

  #ensureCapacity(): Uint32Array {
    const oldTable = this.#table;
    if (oldTable !== undefined && this.size < (oldTable.length / 2) * LOAD_MAX) return oldTable;
    const table = allocateTable(this.size);
    if (oldTable === undefined) {
      for (let i = 0; i < this.size; i++) insert(table, hashKey(this.#log.at(i)), i);
    } else {
      for (let slot = 0; slot < oldTable.length; slot += 2) {
        if (oldTable[slot + 1] !== 0) insert(table, oldTable[slot]!, oldTable[slot + 1]! - 1);
      }
    }
    this.#table = table;
    return table;
  }
}
