/** Finds room for a temporary copy of a snapshot before any of it is written. */
import { tmpdir } from "node:os";
import { FreeSpaceGuard, measureDisk } from "@kvorum/proto/disk";
import { humanizeBytes } from "../../go/humanize.ts";
import { createSpoolFileIn, type SpoolFile } from "../../input/spool-file.ts";
import { tryStat } from "../../io/file-identity.ts";

/** The usual temporary directory is often a small tmpfs, whereas this one is on a disk. */
const LARGE_TMPDIR = "/var/tmp";

async function openIn(
  directory: string,
  bytes: number,
  isTemporary: boolean,
): Promise<SpoolFile | undefined> {
  if ((await measureDisk(directory)).freeBytes < bytes) return undefined;
  await new FreeSpaceGuard(directory, { isTemporary }).reserve(bytes);
  return createSpoolFileIn([directory]);
}

/**
 * Prefers the `destination` directory, because the temporary one may be in memory. `pendingBytes` will be written to the
 * destination while the copy exists.
 */
export async function openSpool(
  bytes: number,
  destination: string | undefined,
  pendingBytes = 0,
): Promise<SpoolFile> {
  const directories = [...new Set([destination, tmpdir(), LARGE_TMPDIR])].filter(
    (each) => each !== undefined,
  );
  const device = destination === undefined ? undefined : (await tryStat(destination))?.dev;
  for (const directory of directories) {
    const extra = (await tryStat(directory))?.dev === device ? pendingBytes : 0;
    const spool = await openIn(directory, bytes + extra, extra === 0).catch(() => undefined);
    if (spool !== undefined) return spool;
  }
  throw new Error(
    `cannot write a temporary copy of ${humanizeBytes(bytes)} in ${directories.join(" or ")}; set TMPDIR to a directory with room for two such copies`,
  );
}
