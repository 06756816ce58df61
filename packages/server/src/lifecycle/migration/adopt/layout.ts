/** The names that a conversion adds to a data directory. See `adopt.ts`. */
import { tryStat } from "../../../env/file-io.ts";
import type { FileSystem } from "../../../env/file-system.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import { hasWal } from "../../../wal/open-wal.ts";

export const STAGED = "adopting";
export const KEPT = "etcd";
export const GUARD = "ffffffffffffffff-ffffffffffffffff.wal";

/** Call for a directory without a store. True if a conversion has locked etcd out. Rejects with StartError. */
export async function hasUnfinishedConversion(
  fs: FileSystem,
  { dataDir, walDir }: { readonly dataDir: string; readonly walDir: string },
): Promise<boolean> {
  if ((await tryStat(fs, `${walDir}/${GUARD}`)) === undefined) return false;
  if ((await tryStat(fs, `${dataDir}/member/${STAGED}`)) !== undefined) return true;
  // `--auto-join` leaves the guard in a separate WAL directory when it discards a member's data.
  const isEmpty = (await tryStat(fs, `${dataDir}/member`)) === undefined;
  if (isEmpty && !(await hasWal(fs, walDir))) return false;
  throw new StartError(
    `${walDir} belongs to a member that Kvorum has already taken over, but its store is missing: correct --data-dir`,
  );
}
