/** Operation counters since startup. The fields are mutable because they are updated often. */
export class StoreCounts {
  puts = 0;
  /** Total bytes of all keys and values written. */
  putBytes = 0;
  /** Delete operations, regardless of how many keys each one deleted. */
  deletes = 0;
  ranges = 0;
  /** Transactions sent by clients. */
  txns = 0;
}
