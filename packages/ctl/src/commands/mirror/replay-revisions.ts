/**
 * Replays a watch in order. Concurrent requests may be applied in any order, so only one batch is in flight, and the
 * revisions that arrive meanwhile form the next one.
 */
import { EventEmitter, once } from "node:events";
import { canonicalCode, EtcdError, GrpcCode, type WatchResponse } from "@kvorum/proto";
import { isTooLarge } from "../../bulk/txn-size.ts";
import { type Change, RevisionBacklog } from "./revision-backlog.ts";

/** After a rejection, the batches grow by this factor, so that few of them meet the same limit again. */
const GROWTH = 1.1;

export interface RevisionSource extends AsyncIterable<Pick<WatchResponse, "events">> {
  cancel(): void;
}

/** Such a request had no effect, and the destination may accept some or all of its revisions separately. */
function isRejection(error: unknown): boolean {
  if (isTooLarge(error)) return true;
  const code = error instanceof EtcdError ? canonicalCode(error) : undefined;
  // A protected prefix limits the deletions in one request.
  return code === GrpcCode.FailedPrecondition || code === GrpcCode.PermissionDenied;
}

/** `write` gets more than `changesMax` changes only if they are one revision. A failed watch throws after the backlog is written. */
export async function replayRevisions(
  source: RevisionSource,
  changesMax: number,
  write: (changes: readonly Change[]) => Promise<void>,
): Promise<void> {
  const backlog = new RevisionBacklog();
  const progress = new EventEmitter();
  const watch: { end?: { readonly error?: unknown } } = {};
  const receive = async (): Promise<void> => {
    for await (const { events } of source) {
      backlog.add(events);
      progress.emit("received");
      while (backlog.isFull) await once(progress, "written");
    }
  };
  const onEnd = (end: { readonly error?: unknown }): void => {
    watch.end = end;
    progress.emit("received");
  };
  receive().then(
    () => onEnd({}),
    (error: unknown) => onEnd({ error }),
  );
  let revisionsMax = Infinity;
  while (!backlog.isEmpty || watch.end === undefined) {
    if (backlog.isEmpty) {
      await once(progress, "received");
      continue;
    }
    const batch = backlog.peek(changesMax, revisionsMax);
    try {
      await write(batch.changes);
      backlog.remove(batch);
      progress.emit("written");
      revisionsMax *= GROWTH;
    } catch (error) {
      if (batch.revisions === 1 || !isRejection(error)) {
        source.cancel();
        throw error;
      }
      revisionsMax = batch.revisions / 2;
    }
  }
  if ("error" in watch.end) throw watch.end.error;
}
