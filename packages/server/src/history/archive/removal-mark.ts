/**
 * The removal mark, stored under this `meta` key, is the latest compaction that has started to remove versions from the
 * store. If that compaction is retried and the archive lacks the removed versions, they are lost. The versions left in
 * the store must then not be treated as the complete history.
 */
import { readCompactRevision, writeCompactRevision } from "../../mvcc/compaction/compact-marks.ts";
import type { Backend } from "../../storage/backend.ts";

const KEY = Buffer.from("removedToRev");

/** Returns 0 if no compaction has removed anything. */
export function readRemovalMark(backend: Backend): number {
  return readCompactRevision(backend, KEY) ?? 0;
}

/** Call this before the compaction removes anything, so that no checkpoint contains a removal without the mark. */
export function writeRemovalMark(backend: Backend, revision: number): void {
  if (revision > readRemovalMark(backend)) writeCompactRevision(backend, KEY, revision);
}
