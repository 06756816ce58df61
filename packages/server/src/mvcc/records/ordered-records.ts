import type { EntrySlice } from "../../lib/entry-slice.ts";
import type { RecordScanner } from "../../storage/backend.ts";
import { isRevisionAt, revisionMain, revisionSub } from "../revision.ts";

/** Scans the key-value bucket for a caller that looks up the expected records in order. */
export class OrderedRecords {
  readonly #scan: RecordScanner;
  /** A record that has been read but not yet requested. */
  #next: EntrySlice | undefined = undefined;
  #isExhausted = false;

  constructor(scan: RecordScanner) {
    this.#scan = scan;
  }

  /**
   * Returns the record at a revision, or undefined if it is corrupt. Revisions must be requested in ascending
   * order. Returns a promise if a read is needed.
   */
  find(main: number, sub: number): EntrySlice | undefined | Promise<EntrySlice | undefined> {
    let next = this.#next ?? this.#scan.take();
    while (next !== undefined && !isRevisionAt(next.bytes, next.start, main, sub)) {
      if (isAbove(next, main, sub)) {
        this.#next = next;
        return undefined;
      }
      next = this.#scan.take();
    }
    this.#next = undefined;
    return next === undefined && !this.#isExhausted ? this.#readMore(main, sub) : next;
  }

  close(): Promise<void> {
    return this.#scan.close();
  }

  async #readMore(main: number, sub: number): Promise<EntrySlice | undefined> {
    this.#isExhausted = !(await this.#scan.read());
    return this.find(main, sub);
  }
}

function isAbove({ bytes, start }: EntrySlice, main: number, sub: number): boolean {
  const recordMain = revisionMain(bytes, start);
  return recordMain > main || (recordMain === main && revisionSub(bytes, start) > sub);
}
