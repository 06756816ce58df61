/** Sums the sizes of versions by directory and by key. The caller bounds its memory by taking the sums when it is full. */
import { type UsageScanRequest, type UsageScanResponse, UsageSum } from "@kvorum/proto";
import { bytesToKey, keyToBytes } from "../../base/lib/bytes.ts";
import { lengthDelimitedBytes } from "../../store/mvcc/change.ts";
import type { KeyMetaReader } from "../../store/mvcc/records/key-meta.ts";
import type { VisitVersion } from "../../store/mvcc/records/scan-versions.ts";

const BATCH_BYTES = 32 * 1024;
const SUM_BYTES = 32;
/** A request for more keys, or for keys with longer names, gets all of them, and the client ranks them. */
const RANKED_BYTES_MAX = 512 * 1024;

type Sum = { -readonly [Field in keyof UsageSum]: UsageSum[Field] };
type SizedKey = readonly [key: string, bytes: number];

export class UsageSums {
  readonly #request: UsageScanRequest;
  readonly #revision: number;
  readonly #separator: string;
  readonly #directories = new Map<string, Sum>();
  readonly #keys = new Map<string, Sum>();
  #batchBytes = 0;
  #scanned = 0;
  #ranked: SizedKey[] = [];
  #rankedBytes = 0;
  /** The responses already have `topKeys` keys that rank at least as high as this one. */
  #cutoff: SizedKey | undefined;

  constructor(request: UsageScanRequest, revision: number) {
    this.#request = request;
    this.#revision = revision;
    this.#separator = bytesToKey(request.separator) || "/";
  }

  get isFull(): boolean {
    return this.#batchBytes >= BATCH_BYTES;
  }

  readonly add: VisitVersion = (key, meta, replacedAt, keyIndex) => {
    const { oldVersions, topKeys } = this.#request;
    const isOld = meta.isTombstone || replacedAt <= this.#revision;
    this.#scanned++;
    if (isOld && !oldVersions) return;
    const bytes = key.length + getValueBytes(meta);
    addVersion(this.#getSum(this.#directories, this.#getDirectory(key)), meta.main, bytes, isOld);
    // Only the client sees the whole size of a key that has several versions.
    if (topKeys > 0 && ((oldVersions && keyIndex.length > 1) || this.#rank([key, bytes]))) {
      addVersion(this.#getSum(this.#keys, key), meta.main, bytes, isOld);
    }
  };

  /** Returns the sums since the last call. */
  take(): UsageScanResponse {
    const sums = { directories: [...this.#directories.values()], keys: [...this.#keys.values()] };
    this.#directories.clear();
    this.#keys.clear();
    this.#batchBytes = 0;
    return { header: undefined, revision: this.#revision, scanned: this.#scanned, ...sums };
  }

  #getSum(sums: Map<string, Sum>, name: string): Sum {
    return sums.getOrInsertComputed(name, () => {
      this.#batchBytes += SUM_BYTES + name.length;
      return UsageSum.create({ name: keyToBytes(name) });
    });
  }

  #getDirectory(key: string): string {
    const separator = this.#separator;
    let end = this.#request.prefix.length;
    let start = end;
    // A leading separator belongs to the first name, as in `kvorumctl ls`.
    if (start === 0) while (key.startsWith(separator, start)) start += separator.length;
    for (let level = 0; level < this.#request.depth; level++) {
      const found = key.indexOf(separator, start);
      if (found < 0) break;
      end = found + separator.length;
      start = end;
    }
    return key.slice(0, end);
  }

  /** Returns false if the key cannot be among the largest. */
  #rank(candidate: SizedKey): boolean {
    if (this.#cutoff !== undefined && bySize(candidate, this.#cutoff) > 0) return false;
    if (this.#rankedBytes > RANKED_BYTES_MAX) return true;
    const { topKeys } = this.#request;
    this.#rankedBytes += SUM_BYTES + candidate[0].length;
    this.#ranked.push(candidate);
    if (this.#ranked.length < 2 * topKeys) return true;
    this.#ranked.sort(bySize);
    for (const [key] of this.#ranked.splice(topKeys)) this.#rankedBytes -= SUM_BYTES + key.length;
    this.#cutoff = this.#ranked.at(-1);
    return true;
  }
}

const bySize = (a: SizedKey, b: SizedKey): number => b[1] - a[1] || (a[0] < b[0] ? -1 : 1);

function addVersion(sum: Sum, revision: number, bytes: number, isOld: boolean): void {
  sum.bytes += bytes;
  sum.modRevision = revision;
  if (isOld) {
    sum.oldVersions++;
    sum.oldBytes += bytes;
  } else {
    sum.keys++;
  }
}

/** The size of a protobuf varint field with a one-byte tag. */
function fieldBytes(value: number): number {
  let bytes = 2;
  for (let limit = 128; value >= limit; limit *= 128) bytes++;
  return bytes;
}

/** Subtracts the other fields of `mvccpb.KeyValue` from the size of the record. */
function getValueBytes({
  recordBytes,
  keyLength,
  created,
  main,
  version,
  lease,
}: KeyMetaReader): number {
  let rest = recordBytes - lengthDelimitedBytes(keyLength);
  rest -= fieldBytes(created) + fieldBytes(main) + fieldBytes(version);
  if (lease !== 0n) rest -= 1 + Math.ceil(BigInt.asUintN(64, lease).toString(2).length / 7);
  let bytes = Math.max(0, rest - 2);
  while (bytes > 0 && lengthDelimitedBytes(bytes) > rest) bytes--;
  return bytes;
}
