/**
 * Tells whether the objects in a timeline hold this cluster's history. An index does not: a member whose disk was
 * reverted or copied writes other entries at the same indexes. Objects that the cluster has not reported as archived
 * therefore need proof, by their stamp or their entries.
 *
 * An object without proof makes the archiver start a new timeline. If it has written the same indexes, it first writes a
 * conflict object, which makes the other copy leave too, and keeps readers from mixing the two histories. Two copies
 * that start writing at once notice each other at their next pass.
 */
import { BadObjectError } from "../../../store/archive/archive-error.ts";
import type { Timeline } from "../../../store/archive/catalog.ts";
import { logDirectory, type LogObject } from "../../../store/archive/layout.ts";
import {
  type ArchivedEntry,
  encodeEntries,
  type LogBatch,
  splitFrames,
  type StoredFrame,
} from "../../../store/archive/log-frame.ts";
import { LogObjects } from "../../../store/archive/log-objects.ts";
import { contiguousLogs } from "../../../store/archive/spans.ts";
import type { Clock } from "../../../base/env/env.ts";
import type { ObjectStore } from "../../../base/object-store/object-store.ts";
import type { LogHash } from "../../../store/state/log-hash.ts";
import { decodeRaftRequest } from "../../../store/state/raft-request.ts";
import type { UnarchivedLog } from "./unarchived-log.ts";

export interface OwnHistory {
  readonly store: ObjectStore;
  readonly clock: Clock;
  readonly unarchived: Pick<UnarchivedLog, "mark" | "read">;
  readonly logHash: Pick<LogHash, "compare">;
  /** The cluster itself has archived the entries up to here. */
  readonly archivedIndex: () => number;
  /** The timeline has no later entry in this history. */
  readonly lastIndex: number;
  /** False for the objects that need no check. */
  readonly isUnknown: (object: { readonly name: string; readonly index: number }) => boolean;
}

/** The first entries that are not known to be this cluster's. */
export interface Divergence {
  readonly first: number;
  readonly index: number;
}

/** How far a proposer's clock may be ahead of the archiver's. */
const SKEW_MS_MAX = 1_000;

export async function findDivergence(
  timeline: Timeline,
  own: OwnHistory,
): Promise<Divergence | undefined> {
  const objects = new LogObjects(own.store, logDirectory(timeline.id), own.clock);
  const entries = new OwnEntries(own.unarchived);
  const proven: LogObject[] = [];
  for (const object of timeline.logs.filter(own.isUnknown)) {
    const data = await objects.read(object).catch((error: unknown) => {
      if (!(error instanceof BadObjectError)) throw error;
    });
    // A missing or corrupt object is damage, which the archiver reports as such.
    if (data === undefined && object.index > own.lastIndex) return object;
    for (const frame of data === undefined ? [] : splitFrames(object.name, data)) {
      if (!(await isOwnFrame(frame, own, entries))) return frame.header;
    }
    proven.push(object);
  }
  // A snapshot is published only after the log up to it.
  const archivedIndex = own.archivedIndex();
  const provenIndex = Math.max(
    archivedIndex,
    ...contiguousLogs(proven, archivedIndex).map(({ index }) => index),
  );
  const foreign = timeline.snapshots.filter(own.isUnknown).find(({ index, stamp }) => {
    const result = own.logHash.compare(stamp);
    return (
      index > own.lastIndex || (result === "unknown" ? index > provenIndex : result !== "same")
    );
  });
  return foreign && { first: foreign.index, index: foreign.index };
}

async function isOwnFrame(
  { header, payload, plaintextBytes }: StoredFrame,
  own: OwnHistory,
  ownEntries: OwnEntries,
): Promise<boolean> {
  const { first, index, stamp, key, timeMs } = header;
  if (index > own.lastIndex) return false;
  const result = own.logHash.compare(stamp);
  if (result === "diverged" || result === "ahead") return false;
  // An old stamp is compared only up to its leader's first entries, so the entries count even if it matches.
  const entries = await ownEntries.read(first, index);
  const isVouched = result === "same" || index <= own.archivedIndex();
  if (entries === undefined) return isVouched;
  const expected = encodeEntries({ first, entries });
  if (key === undefined) return expected.equals(payload);
  if (expected.length !== plaintextBytes) return false;
  // A member has no key to decrypt with, but a frame cannot hold requests that were received after it was written.
  const isEarlier = ({ data }: ArchivedEntry): boolean =>
    (decodeRaftRequest(data).request?.timeMs ?? 0) <= timeMs + SKEW_MS_MAX;
  return isVouched || entries.every(isEarlier);
}

/** Keeps the last batch, because one usually spans many frames. */
class OwnEntries {
  readonly #unarchived: OwnHistory["unarchived"];
  #batch: LogBatch | undefined;

  constructor(unarchived: OwnHistory["unarchived"]) {
    this.#unarchived = unarchived;
  }

  /** Undefined if the member has released any of them. */
  async read(first: number, last: number): Promise<ArchivedEntry[] | undefined> {
    const parts: ArchivedEntry[][] = [];
    for (let next = first; next <= last; next = this.#batch.index + 1) {
      if (this.#batch === undefined || next < this.#batch.first || next > this.#batch.index) {
        this.#unarchived.mark();
        this.#batch = await this.#unarchived.read(next - 1);
      }
      if (this.#batch === undefined) return undefined;
      parts.push(this.#batch.entries.filter(({ index }) => index >= next && index <= last));
    }
    return parts.flat();
  }
}
