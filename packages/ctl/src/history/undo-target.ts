import type { KeyRange } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import { commandError } from "../ctl-error.ts";
import { formatKey } from "../printers/format-key.ts";
import type { Store } from "../keyspace/pages.ts";
import { rejectIfPrefix } from "./reject-if-prefix.ts";
import { formatHistoryStart, type History } from "./history.ts";
import { withBackoff } from "../keyspace/back-off.ts";

export interface UndoTarget {
  readonly revision: number;
  /** The mod revision of the change to undo, or 0 if the key was deleted. */
  readonly modRevision: number;
}

/** Returns the revision just before the last change of a key. */
export async function findUndoTarget(
  store: Store,
  history: History,
  range: KeyRange,
): Promise<UndoTarget> {
  const { key } = range;
  const { kvs } = await withBackoff(store).call((options) =>
    store.client.kv.range({ key, keysOnly: true }, options),
  );
  const [current] = kvs;
  if (current !== undefined) {
    return { revision: current.modRevision - 1, modRevision: current.modRevision };
  }
  for await (const deletion of history.changes(range, { limit: 1 })) {
    return { revision: deletion.revision - 1, modRevision: 0 };
  }
  await rejectIfPrefix(store, fromBytes(key), history);
  const start = history.survivesCompaction ? await history.oldest(range) : undefined;
  const note = start?.isRestricted === true ? `: history ${formatHistoryStart(start)}` : "";
  throw commandError(`key ${formatKey(key)} not found, and no deletion of it is recorded${note}`);
}
