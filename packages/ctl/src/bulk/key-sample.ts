import { keyCount } from "../keyspace/key-count.ts";
import { shown } from "../printers/key-text.ts";

/** Counts keys and keeps the first, for a message about any number of them. */
export class KeySample {
  count = 0;
  #first = "";

  add(key: Uint8Array): void {
    if (this.count++ === 0) this.#first = shown(key);
  }

  /** `/app/a`, or `/app/a and 2 keys more`. */
  get text(): string {
    return this.count > 1 ? `${this.#first} and ${keyCount(this.count - 1)} more` : this.#first;
  }
}
