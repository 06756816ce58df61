/**
 * Fences off members that were excluded when a cluster was rescued from one member's data after quorum loss.
 * If they restarted by mistake, they could elect a leader together with members presumed lost and revive the
 * old cluster. A marker file in their data directories prevents them from starting. The rescued member also
 * rejects them, but the marker works even if that member is unreachable.
 */
import { readFile, replaceFile, tryStat } from "../../env/file-io.ts";
import type { FileSystem } from "../../env/file-system.ts";
import { StartError } from "./bootstrap.ts";

const MARKER_FILE = "LEFT-BEHIND";

/** Writes the marker. `description` says which member the cluster was rescued from, and when. */
export function fenceMember(fs: FileSystem, dataDir: string, description: string): Promise<void> {
  return replaceFile(fs, `${dataDir}/member`, MARKER_FILE, Buffer.from(`${description}\n`));
}

/** Returns the text written by `fenceMember`, or undefined if the member is not fenced. */
export async function readFence(fs: FileSystem, dataDir: string): Promise<string | undefined> {
  const path = `${dataDir}/member/${MARKER_FILE}`;
  if ((await tryStat(fs, path)) === undefined) return undefined;
  return Buffer.from(await readFile(fs, path))
    .toString()
    .trimEnd();
}

/** Removes the marker, for a member whose own data was selected for the rescue. */
export async function unfenceMember(fs: FileSystem, dataDir: string): Promise<void> {
  await fs.remove(`${dataDir}/member/${MARKER_FILE}`);
  await fs.syncDirectory(`${dataDir}/member`);
}

export async function checkNotFenced(fs: FileSystem, dataDir: string): Promise<void> {
  const description = await readFence(fs, dataDir);
  if (description === undefined) return;
  throw new StartError(
    `the cluster was rescued without this member (${dataDir}): ${description}; to rejoin, ` +
      'it needs an empty data directory and an invitation ("kvorumctl member invite")',
  );
}
