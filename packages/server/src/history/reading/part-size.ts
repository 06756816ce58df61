const BYTES = 512 * 1024;
const VERSIONS_MAX = 1024;
const GROWTH_MAX = 4;

/** Chooses how many versions to read at a time, so that they take about half a megabyte. */
export class PartSize {
  /** The first part is small, because the size of the records is unknown. */
  #versions = 2;

  get versions(): number {
    return this.#versions;
  }

  /** To be called with the bytes of the last part. */
  adapt(records: Iterable<Uint8Array>): void {
    let bytes = 0;
    for (const record of records) bytes += record.length;
    const factor = Math.min(BYTES / bytes, GROWTH_MAX);
    this.#versions = Math.min(Math.ceil(this.#versions * factor), VERSIONS_MAX);
  }
}
