/**
 * Fences off members that were excluded when a cluster was rescued from one member's data after quorum loss.
 * If they restarted by mistake, they could elect a leader together with members presumed lost and revive the
 * old cluster. A marker file in their data directories prevents them from starting. The rescued member also
 * rejects them, but the marker works even if that member is unreachable.
 */
import { readFile, replaceFile, tryStat } from "../../env/file-io.ts";
import type { FileSystem } from "../../env/file-system.ts";
import { StartError } from "./founding.ts";

const NAME = "LEFT-BEHIND";

/** Writes the marker. `rescued` describes which member the cluster was rescued from, and when. */
export function leaveBehind(fs: FileSystem, dataDir: string, rescued: string): Promise<void> {
  return replaceFile(fs, `${dataDir}/member`, NAME, Buffer.from(`${rescued}\n`));
}

/** Returns the text written by `fenceMember`, or undefined if the member is not fenced. */
export async function leftBehindBy(fs: FileSystem, dataDir: string): Promise<string | undefined> {
  const path = `${dataDir}/member/${NAME}`;
  if ((await tryStat(fs, path)) === undefined) return undefined;
  return Buffer.from(await readFile(fs, path))
    .toString()
    .trimEnd();
}

/** Removes the marker, for a member whose own data was selected for the rescue. */
export async function takeAlong(fs: FileSystem, dataDir: string): Promise<void> {
  await fs.remove(`${dataDir}/member/${NAME}`);
  await fs.syncDirectory(`${dataDir}/member`);
}

export async function refuseLeftBehind(fs: FileSystem, dataDir: string): Promise<void> {
  const rescued = await leftBehindBy(fs, dataDir);
  if (rescued === undefined) return;
  throw new StartError(
    `the cluster was rescued without this member (${dataDir}): ${rescued}; to rejoin, ` +
      'it needs an empty data directory and an invitation ("kvorumctl member invite")',
  );
}
