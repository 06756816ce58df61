/** Loads a stopped member's data into temporary files, without changing its directory. */
import type { SnapshotProvenance } from "@kvorum/proto";
import { openSnapshotStream } from "../../store/snapshot-file/snapshot-stream.ts";
import { CREATE_NEW, withFile, writeChunks } from "../../base/env/file-io.ts";
import { toError } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { KVORUM_VERSION } from "../../base/lib/version.ts";
import { encodeApplied } from "../../store/state/applied.ts";
import { howToSalvage } from "../../member/bootstrap/recovery-hints.ts";
import { reconcileLog } from "../../member/continue-log.ts";
import { isHostFault } from "../../store/state/cannot-apply-error.ts";
import { ENTRY_KINDS } from "../../store/state/entry-kinds.ts";
import { decodeRaftRequest } from "../../store/state/raft-request.ts";
import { etcdBuckets } from "../../store/snapshot-file/etcd-buckets.ts";
import type { Entry } from "../../consensus/raft/messages.ts";
import type { WalContent } from "../../consensus/wal/wal-reader.ts";
import { readStoppedLog } from "../../features/rescue/offline/stopped-log.ts";
import { formatVersions, type VersionId } from "../../store/mvcc/records/corrupt-records.ts";
import type { RestoredState } from "../../features/backup/restore/api.ts";
import { ReplayedStore } from "../../features/backup/restore/replayed-store.ts";
import {
  createStoreDirectory,
  toRestoredState,
} from "../../features/backup/restore/restored-state.ts";
import { type DataLocation, withDirectory } from "../../store/state/opened-directory.ts";
import type { RestoreDeps } from "../../member/snapshot-restore/restore.ts";
import { importFile } from "../../member/snapshot-restore/snapshot-source.ts";

export interface StoppedMemberState extends RestoredState {
  readonly provenance: SnapshotProvenance;
  /** Describes the damage for which the state is partial. */
  readonly losses: readonly string[];
}

interface LogTail {
  readonly metadata: WalContent["metadata"];
  readonly lastIndex: number;
  readonly entries: readonly Entry[];
  readonly losses: readonly string[];
}

/**
 * Includes the whole log, because the last entries may have been acknowledged without this member's knowledge. Rejects if
 * the log or a record is damaged, unless `skipsCorrupt` is set.
 */
export async function loadDataDirectory(
  deps: RestoreDeps,
  location: DataLocation,
  workDirectory: string,
  skipsCorrupt: boolean,
): Promise<StoppedMemberState> {
  const checkpointFile = `${workDirectory}/checkpoint.db`;
  const { metadata, lastIndex, entries, losses } = await copyCheckpoint(
    deps,
    location,
    checkpointFile,
    skipsCorrupt,
  );
  const directory = await createStoreDirectory(deps, workDirectory);
  await importFile(deps, checkpointFile, directory);
  await deps.env.fs.remove(checkpointFile);
  const store = await ReplayedStore.open(deps, directory);
  try {
    for (const entry of entries) await replay(store, entry).catch(explain(entry));
  } catch (error) {
    await store.close();
    throw error;
  }
  const point = { timeline: "", revision: store.revision, timeMs: 0, keys: store.keys };
  const provenance = {
    timeMs: Math.floor(deps.env.clock.wallMs()),
    clusterId: metadata.clusterId.toString(16),
    memberId: metadata.nodeId.toString(16),
    release: `Kvorum ${KVORUM_VERSION}`,
    isConfirmed: false,
    isPartial: losses.length > 0,
    revision: store.revision,
    index: lastIndex,
  };
  return {
    ...toRestoredState(store, { ...point, replayedEntries: entries.length }),
    provenance,
    losses,
  };
}

/** Writes the store as a snapshot file, and returns the entries that follow it. */
function copyCheckpoint(
  deps: RestoreDeps,
  location: DataLocation,
  path: string,
  skipsCorrupt: boolean,
): Promise<LogTail> {
  const { fs } = deps.env;
  return withDirectory(deps, location, async (opened) => {
    const [{ store }, { applied }] = [opened, opened.state];
    const { content, damage } = await readStoppedLog(fs, location, opened);
    if (damage !== undefined && !skipsCorrupt) {
      throw new ValueError(`${damage.reason}; ${howToSalvage(location)}`);
    }
    const omitted: VersionId[] = [];
    const { stableLog } = reconcileLog(content, applied);
    const view = await store.backend.frozenView(() => encodeApplied(applied));
    try {
      const { chunks } = await openSnapshotStream(
        await etcdBuckets(view, skipsCorrupt ? omitted : undefined),
      );
      await withFile(fs, path, CREATE_NEW, (file) => writeChunks(file, chunks));
    } finally {
      await view.close();
    }
    // An entry may have another result without the omitted records, so none is applied then.
    const lastIndex = omitted.length > 0 ? applied.index : stableLog.lastIndex();
    const entries = stableLog.entries(applied.index + 1, lastIndex + 1, Infinity);
    const losses = [
      ...(damage === undefined ? [] : [damage.reason]),
      ...(omitted.length === 0 ? [] : [`skipped corrupt records: ${formatVersions(omitted)}`]),
    ];
    return { metadata: content.metadata, lastIndex, entries, losses };
  });
}

function explain({ index }: Entry): (error: unknown) => never {
  return (error) => {
    if (error instanceof ValueError || isHostFault(error)) throw error;
    throw new ValueError(
      `log entry ${index} cannot be applied: ${toError(error).message}; to save what precedes it, ` +
        `run "kvorumctl cluster rescue --drop-from ${index}" on a copy of the directory, and save that copy`,
    );
  };
}

async function replay(store: ReplayedStore, { index, type, data }: Entry): Promise<void> {
  if (type !== "EntryNormal" || data.length === 0) return undefined;
  const { request } = decodeRaftRequest(data);
  if (request === undefined) {
    throw new ValueError(`log entry ${index} was written by a later release; upgrade kvorumctl`);
  }
  if (request.kind === "liveRestore" && request.message.commit !== undefined) {
    throw new ValueError(
      "the member stopped during a live restore; start it once, so that it completes the restore",
    );
  }
  const isContent = ENTRY_KINDS[request.kind].isArchived && request.kind !== "backup";
  return isContent ? store.apply(request) : undefined;
}
