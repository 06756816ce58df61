import { EtcdError, RangeRequest } from "@kvorum/proto";
import type { MemberInterface } from "../../../member/interfaces.ts";
import { rangeUnder, parentPath, directoryPrefixes } from "../keys/paths.ts";

/** The state of the directories at one revision. A directory ceases to exist when its last key is deleted. */
export class DirectorySnapshot {
  readonly #member: Pick<MemberInterface, "range">;
  readonly #revision: number;
  readonly #counts = new Map<string, Promise<number>>();

  constructor(member: Pick<MemberInterface, "range">, revision: number) {
    this.#member = member;
    this.#revision = revision;
  }

  /**
   * Counts the keys in a directory, including its marker. The count is capped at 2, and is also 2 if the directory
   * cannot be read.
   */
  count(path: string): Promise<number> {
    return this.#counts.getOrInsertComputed(path, () => this.#read(path));
  }

  /** Returns the topmost node that was removed together with the deleted node at `path`. */
  async findTopmostRemoved(path: string): Promise<string> {
    let top = path;
    for (
      let ancestor = parentPath(path);
      ancestor !== "" && (await this.count(ancestor)) === 0;
      ancestor = parentPath(ancestor)
    ) {
      top = ancestor;
    }
    return top;
  }

  async #read(path: string): Promise<number> {
    const options = { revision: this.#revision, limit: 2, keysOnly: true, serializable: true };
    let count = 0;
    try {
      for (const prefix of directoryPrefixes(path)) {
        const request = RangeRequest.create({ ...rangeUnder(prefix), ...options });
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
