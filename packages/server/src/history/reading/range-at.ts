import { EtcdError, GrpcCode } from "@kvorum/proto";
import { contains, singleKey } from "../archive/key-ranges.ts";
import { mergeVersions } from "../archive/merge-versions.ts";
import type { PastVersion } from "../archive/past-version.ts";
import type { Keys } from "../archive/segment-reader.ts";
import type { Origin } from "../origins/origin-page.ts";
import { PartSize } from "./part-size.ts";
import type { PastView } from "./past-view.ts";

/** Keys that one part counts at most. */
const COUNTED_MAX = 20_000;

export interface RangeAtQuery {
  readonly keys: Keys;
  readonly revision: number;
  readonly limit: number;
  readonly countOnly: boolean;
  readonly withOrigins: boolean;
}

export interface KeyAt {
  /** `mvccpb.KeyValue`. */
  readonly record: Uint8Array;
  readonly origin: Origin | undefined;
}

/** Reads a range of keys as it was at a revision, part by part. Between two parts anything may be written or compacted. */
export class RangeAt {
  /** Keys so far; all keys of the range at the end. */
  count = 0;
  readonly #query: RangeAtQuery;
  readonly #size = new PartSize();
  #left: number;
  /** Where the next part begins; undefined at the end. */
  #next: string | undefined;
  /** The unknown ranges that the reader was told, and the count of purges when that last held. */
  #unknown: readonly Keys[] = [];
  #purgeCount = 0;

  constructor(query: RangeAtQuery) {
    this.#query = query;
    this.#left = query.countOnly ? 0 : query.limit;
    this.#next = query.keys.start;
  }

  get isOver(): boolean {
    return this.#next === undefined;
  }

  /** To be called first. Returns the ranges in which an absent key may have existed. */
  async begin(view: PastView): Promise<readonly Keys[]> {
    const { keys, revision } = this.#query;
    view.checkReadable(revision);
    this.#unknown = await view.unknownAt(keys, revision);
    this.#purgeCount = view.purgeCount;
    return this.#unknown;
  }

  /** The next keys, in order. There may be none before the end, while the rest is counted. */
  async next(view: PastView): Promise<KeyAt[]> {
    view.checkReadable(this.#query.revision);
    if (view.purgeCount !== this.#purgeCount) {
      const rest = { start: this.#next!, end: this.#query.keys.end };
      for (const keys of await view.unknownAt(rest, this.#query.revision)) this.#checkTold(keys);
      this.#purgeCount = view.purgeCount;
    }
    const isCounting = this.#left === 0;
    const most = isCounting ? COUNTED_MAX : Math.min(this.#left, this.#size.versions);
    const { versions, next } = await this.#find(view, most);
    const records = isCounting ? new Map() : await view.records(versions);
    const found = isCounting ? [] : await this.#describe(view, versions, records);
    // Nothing has failed, or else this part is read again.
    this.count += versions.length;
    this.#left -= found.length;
    this.#next = next;
    return found;
  }

  /** The reader takes any absent key outside of `#unknown` for one that did not exist. */
  #checkTold(keys: Keys): void {
    if (this.#unknown.some((told) => contains(told, keys))) return;
    const text = "history was purged or found damaged while it was being read; try again";
    throw new EtcdError(GrpcCode.Aborted, text);
  }

  async #describe(
    view: PastView,
    versions: readonly PastVersion[],
    records: ReadonlyMap<PastVersion, Uint8Array>,
  ): Promise<KeyAt[]> {
    this.#size.adapt(records.values());
    const found: KeyAt[] = [];
    for (const version of versions) {
      const origin = this.#query.withOrigins ? await view.originOf(version) : undefined;
      found.push({ record: records.get(version)!, origin });
    }
    return found;
  }

  /** Finds the next keys, and where to go on. */
  async #find(
    view: PastView,
    most: number,
  ): Promise<{ versions: PastVersion[]; next: string | undefined }> {
    const { keys, revision } = this.#query;
    const rest = { start: this.#next!, end: keys.end };
    const found: PastVersion[] = [];
    /** The newest version so far of the present key. */
    let newest: PastVersion | undefined;
    const take = (version: PastVersion): void => {
      if (version.version > 0) found.push(version);
      else if (version.segment?.isPlaceholder(version)) this.#checkTold(singleKey(version.key));
    };
    for await (const versions of mergeVersions(view.sources(rest, revision, revision))) {
      for (const version of versions) {
        if (newest !== undefined && newest.key !== version.key) {
          take(newest);
          if (found.length === most) return { versions: found, next: version.key };
        }
        newest = version;
      }
      await view.slicer.pause();
    }
    if (newest !== undefined) take(newest);
    return { versions: found, next: undefined };
  }
}
