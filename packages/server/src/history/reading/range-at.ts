import { EtcdError, GrpcCode } from "@kvorum/proto";
import { contains, singleKey } from "../archive/key-ranges.ts";
import { mergeVersions } from "../archive/merge-versions.ts";
import type { PastVersion } from "../archive/past-version.ts";
import type { Keys } from "../archive/segment-reader.ts";
import type { Origin } from "../origins/origin-page.ts";
import { PartSize } from "./part-size.ts";
import type { PastView } from "./past-view.ts";

/** Maximum number of keys counted per batch. */
const COUNTED_MAX = 20_000;

export interface RangeAtQuery {
  readonly keys: Keys;
  readonly revision: number;
  readonly limit: number;
  readonly countOnly: boolean;
  readonly withOrigins: boolean;
}

export interface KeyAt {
  /** The encoded `mvccpb.KeyValue`. */
  readonly record: Uint8Array;
  readonly origin: Origin | undefined;
}

/** Reads a key range at a historical revision in batches. Writes and compactions may happen between batches. */
export class RangeAt {
  /** The number of keys seen so far; the total once the read is done. */
  count = 0;
  readonly #query: RangeAtQuery;
  readonly #size = new PartSize();
  #left: number;
  /** The first key of the next batch; undefined when done. */
  #next: string | undefined;
  /** The unknown ranges reported to the client, and the purge count at which they were last validated. */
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

  /** Must be called first. Returns the ranges in which an absent key may have existed. */
  async begin(view: PastView): Promise<readonly Keys[]> {
    const { keys, revision } = this.#query;
    view.checkReadable(revision);
    this.#unknown = await view.unknownAt(keys, revision);
    this.#purgeCount = view.purgeCount;
    return this.#unknown;
  }

  /** Returns the next keys in order. A batch is empty while keys beyond the limit are being counted. */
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
    // Advance only after success, so that a failed batch can be retried.
    this.count += versions.length;
    this.#left -= found.length;
    this.#next = next;
    return found;
  }

  /** Throws unless `keys` was reported as unknown. The client assumes that any other absent key did not exist. */
  #checkTold(keys: Keys): void {
    if (this.#unknown.some((told) => contains(told, keys))) return;
    const text = "history was purged or found to be corrupt during the read; retry the request";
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

  /** Finds the next keys and the key to resume from. */
  async #find(
    view: PastView,
    most: number,
  ): Promise<{ versions: PastVersion[]; next: string | undefined }> {
    const { keys, revision } = this.#query;
    const rest = { start: this.#next!, end: keys.end };
    const found: PastVersion[] = [];
    /** The newest version of the current key seen so far. */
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
