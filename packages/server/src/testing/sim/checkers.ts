/** The checks that every run must pass, regardless of the injected faults. Each throws a `Violation` on failure. */
import { type KeyValue, RangeRequest } from "@kvorum/proto";
import { Violation } from "./commit-record.ts";
import type { CompletedRead, History, SeenEvent, WatchRecord } from "./history.ts";
import type { ReferenceModel } from "./reference-model.ts";

/** Checks that every acknowledged write is present, at the revision reported to the client. */
export function checkWrites(history: History, model: ReferenceModel): void {
  for (const { requestText, revision } of history.writes) {
    const actual = model.findRevision(requestText);
    if (actual !== revision) {
      throw new Violation(
        `acknowledged write ${requestText} at revision ${revision}: ` +
          (actual === undefined ? "lost" : `found at ${actual}`),
      );
    }
  }
}

/** Checks that every write reported as not applied is absent, so that its client can safely retry it. */
export function checkUnappliedWrites(history: History, model: ReferenceModel): void {
  for (const requestText of history.unappliedWrites) {
    const revision = model.findRevision(requestText);
    if (revision !== undefined) {
      throw new Violation(
        `write ${requestText} was reported as not applied, but exists at revision ${revision}`,
      );
    }
  }
}

/**
 * Checks that every read returns the complete state of one revision, and that a linearizable read is no older
 * than the writes acknowledged before it.
 */
export function checkReads(history: History, model: ReferenceModel): void {
  const writes = [...history.writes].sort((a, b) => a.endMs - b.endMs);
  const reads = [...history.reads].sort((a, b) => a.startMs - b.startMs);
  let acknowledged = 0;
  let next = 0;
  for (const read of reads) {
    for (; next < writes.length && writes[next]!.endMs < read.startMs; next++) {
      acknowledged = Math.max(acknowledged, writes[next]!.revision);
    }
    const revision = read.response.header?.revision ?? 0;
    if (read.linearizable && revision < acknowledged) {
      throw new Violation(
        `stale read: revision ${revision} after ${acknowledged} was acknowledged`,
      );
    }
    checkRead(read, revision, model);
  }
}

function checkRead(read: CompletedRead, revision: number, model: ReferenceModel): void {
  const request = RangeRequest.create({ ...read.request, revision });
  const expected = model.range(request).map(formatKv).join(" ");
  const actual = read.response.kvs.map(formatKv).join(" ");
  if (actual !== expected) {
    throw new Violation(`read at revision ${revision}: got [${actual}], expected [${expected}]`);
  }
}

export function formatKv(kv: KeyValue): string {
  const { key, value, createRevision, modRevision, version, lease } = kv;
  const pair = `${Buffer.from(key).toString()}=${Buffer.from(value).toString()}`;
  return `${pair}@${createRevision}.${modRevision}.${version}.${lease}`;
}

/** Checks that every watcher saw every event for its keys since its start revision, in order and exactly once. */
export function checkWatches(history: History, model: ReferenceModel): void {
  for (const watch of history.watches) {
    const expected = model.events.filter(
      (event) => event.revision >= watch.startRevision && isWatched(watch, event.key),
    );
    checkPrefix(watch, expected);
    checkRevisionsNotSplit(watch, expected);
    checkCompacted(watch, expected);
    checkPrevKvs(watch, model);
  }
}

/** Checks that each `prev_kv` is the key's version before the event. It may be absent once that has been compacted. */
function checkPrevKvs(watch: WatchRecord, model: ReferenceModel): void {
  for (const { key, revision, prevKv, isCompacted } of watch.events) {
    const request = RangeRequest.create({ key: Buffer.from(key), revision: revision - 1 });
    const expected = watch.wantsPrevKv ? model.range(request)[0] : undefined;
    if (prevKv === undefined && isCompacted) continue;
    const [got, wanted] = [prevKv, expected].map((kv) => (kv ? formatKv(kv) : "none"));
    if (got === wanted) continue;
    throw new Violation(
      `watch of ${watch.key}: the event of ${key} at ${revision} has prev_kv ${got}, expected ${wanted}`,
    );
  }
}

function isWatched(watch: WatchRecord, key: string): boolean {
  return watch.rangeEnd === "" ? key === watch.key : key >= watch.key && key < watch.rangeEnd;
}

function checkPrefix(watch: WatchRecord, expected: readonly SeenEvent[]): void {
  watch.events.forEach(({ revision, isDelete, key, value }, position) => {
    const event = { revision, isDelete, key, value };
    const expectedEvent = expected[position];
    const matches =
      expectedEvent !== undefined &&
      expectedEvent.revision === event.revision &&
      expectedEvent.isDelete === event.isDelete &&
      expectedEvent.key === event.key &&
      expectedEvent.value === event.value;
    if (!matches) {
      throw new Violation(
        `watch of ${watch.key} from ${watch.startRevision}: event ${position} is ` +
          `${JSON.stringify(event)}, expected ${JSON.stringify(expectedEvent)}`,
      );
    }
  });
}

/** Checks that the events received by a watcher never end in the middle of a revision. */
function checkRevisionsNotSplit(watch: WatchRecord, expected: readonly SeenEvent[]): void {
  const last = watch.events.at(-1)?.revision;
  const next = expected[watch.events.length]?.revision;
  if (last !== undefined && last === next) {
    throw new Violation(`watch of ${watch.key}: revision ${last} was split`);
  }
}

/** Checks that a watcher was canceled only if events that it still needed may have been compacted. */
function checkCompacted(watch: WatchRecord, expected: readonly SeenEvent[]): void {
  if (watch.compactRevision === undefined) return;
  const next = expected[watch.events.length]?.revision ?? Number.POSITIVE_INFINITY;
  const position = Math.max(watch.startRevision, (watch.events.at(-1)?.revision ?? 0) + 1);
  if (watch.compactRevision < position && watch.compactRevision < next) {
    throw new Violation(
      `watch of ${watch.key} at ${position} was canceled for a compaction at ${watch.compactRevision}`,
    );
  }
}

/** Checks that no lease expired before the deadline last granted to its holder, unless a client revoked it. */
export function checkLeases(history: History, model: ReferenceModel): void {
  for (const { lease, index, appliedMs } of model.leaseRevocations) {
    if (history.revokedByClients.has(lease)) continue;
    const restoredMs =
      model.restores.find((restore) => restore.index > index)?.appliedMs ?? Infinity;
    for (const {
      lease: keptAliveLease,
      sentMs,
      receivedMs = 0,
      ttlSeconds,
    } of history.keepAlives) {
      // A slow keep-alive may have renewed the copy of the lease that a later restore brought back.
      if (receivedMs >= restoredMs) continue;
      const deadlineMs = sentMs + ttlSeconds * 1000;
      if (keptAliveLease === lease && sentMs < appliedMs && appliedMs < deadlineMs) {
        throw new Violation(
          `lease ${lease} expired at ${appliedMs}, but was granted until ${deadlineMs}`,
        );
      }
    }
  }
}
