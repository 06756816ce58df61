/** Reads the log of a stopped member, and on request what remains of a damaged one. */
import type { FileSystem } from "../../../base/env/file-system.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { isWalDamage } from "../../../consensus/wal/errors.ts";
import { hasWal } from "../../../consensus/wal/open-wal.ts";
import { salvageWal } from "../../../consensus/wal/salvage-wal.ts";
import { readWal, type WalContent } from "../../../consensus/wal/wal-reader.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import { checkRestoreRecord } from "../../../member/bootstrap/restore-record.ts";
import { checkStoreNotStale, reconcileLog } from "../../../member/continue-log.ts";
import { committedMembers, latestMembers } from "../../../member/log/logged-members.ts";
import type { DataLocation, OpenedDirectory } from "../../../store/state/opened-directory.ts";
import { cutLog } from "../dropped-entries.ts";

export interface LogDamage {
  /** Why the member cannot start. */
  readonly reason: string;
  /** The first entry that is lost, if the log had one. */
  readonly firstLost: number;
  /** False if no header is left to name the member and its cluster. The log's IDs are then zero. */
  readonly hasIdentity: boolean;
  readonly nextSequence: number;
}

export interface StoppedLog {
  readonly content: WalContent;
  /** If this is set, `content` may lack acknowledged writes, so use it only at the operator's request. */
  readonly damage?: LogDamage;
}

/** Rejects with StartError if the log belongs to another store, or if neither of them holds any data. */
export async function readStoppedLog(
  fs: FileSystem,
  location: DataLocation,
  opened: OpenedDirectory,
): Promise<StoppedLog> {
  const { walDir } = location;
  const { state, store } = opened;
  const check = async (log: StoppedLog): Promise<StoppedLog> => {
    if (log.damage?.hasIdentity !== false) await checkRestoreRecord(fs, location, log.content);
    checkStoreNotStale(state, log.content, { store, walDirectory: walDir });
    return log;
  };
  const whole = await readWhole(fs, walDir, state.applied.index)
    .then<StoppedLog | string>((log) => (typeof log === "string" ? log : check(log)))
    .catch((error: unknown) => {
      if (!isWalDamage(error)) throw error;
      return toError(error).message;
    });
  return typeof whole === "string" ? check(await salvage(fs, walDir, opened, whole)) : whole;
}

/** Returns the log, or the reason why no member can start from it. */
async function readWhole(
  fs: FileSystem,
  walDir: string,
  appliedIndex: number,
): Promise<StoppedLog | string> {
  if (!(await hasWal(fs, walDir))) {
    return `there is no write-ahead log in ${walDir} (if it is elsewhere, specify --wal-dir)`;
  }
  const { content } = await readWal(fs, walDir);
  const { index } = content.checkpoint;
  if (index <= appliedIndex) return { content };
  return `the store ends at entry ${appliedIndex}, but the write-ahead log (${walDir}) requires ${index}`;
}

async function salvage(
  fs: FileSystem,
  walDir: string,
  { state }: OpenedDirectory,
  reason: string,
): Promise<StoppedLog> {
  const { metadata, nextSequence, ...rest } = await salvageWal(fs, walDir, state.applied);
  const readable = { ...rest, metadata: metadata ?? { clusterId: 0n, nodeId: 0n } };
  const { stableLog } = reconcileLog(readable, state.applied);
  // Another leader may have overwritten uncommitted entries in the lost records, unless there is no other member.
  const isAlone =
    committedMembers(state, stableLog).size === 1 &&
    latestMembers(state, stableLog, readable.metadata.nodeId).size === 1;
  const last = isAlone ? stableLog.lastIndex() : stableLog.initialState().hardState.commit;
  if (last === 0) throw new StartError(`${reason}; the store is empty, so nothing can be saved`);
  const damage = { reason, firstLost: last + 1, hasIdentity: metadata !== undefined, nextSequence };
  return { content: cutLog(readable, last + 1), damage };
}
