import { EtcdError, RangeRequest } from "@kvorum/proto";
import type { MemberPort } from "../../member/ports.ts";
import { keysBelow, parentOf, prefixesOf } from "../keys/paths.ts";

/** The state of the directories at one revision. A directory ceases to exist when its last key is deleted. */
export class DirectoriesAt {
  readonly #member: Pick<MemberPort, "range">;
  readonly #revision: number;
  readonly #counts = new Map<string, Promise<number>>();

  constructor(member: Pick<MemberPort, "range">, revision: number) {
    this.#member = member;
    this.#revision = revision;
  }

  /**
   * Counts the keys in a directory, including its marker. The count is capped at 2, and is also 2 if the directory
   * cannot be read.
   */
  count(path: string): Promise<number> {
    let count = this.#counts.get(path);
    if (count === undefined) {
      count = this.#read(path);
      this.#counts.set(path, count);
    }
    return count;
  }

  /** Returns the topmost node that was removed together with the deleted node at `path`. */
  async topOf(path: string): Promise<string> {
    let top = path;
    for (let at = parentOf(path); at !== "" && (await this.count(at)) === 0; at = parentOf(at)) {
      top = at;
    }
    return top;
  }

  async #read(path: string): Promise<number> {
    const options = { revision: this.#revision, limit: 2, keysOnly: true, serializable: true };
    let count = 0;
    try {
      for (const prefix of prefixesOf(path)) {
        const request = RangeRequest.create({ ...keysBelow(prefix), ...options });
        count += (await this.#member.range(request)).kvs.length;
      }
      return Math.min(count, 2);
    } catch (error) {
      // The revision may be compacted, or the client may lack permission to read the directory.
      if (error instanceof EtcdError) return 2;
      throw error;
    }
  }
}
