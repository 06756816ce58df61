/**
 * `--force-new-cluster` takes effect only on the first start with the flag. Otherwise a flag left in a unit
 * file would remove newly joined members on every restart. A marker file in the data directory records that
 * the last start had the flag. Starting without the flag deletes the marker, so that it can be used again.
 */
import type { Env } from "../../env/env.ts";
import { replaceFile, tryStat } from "../../env/file-io.ts";

const MARKER_FILE = "FORCED";

export interface ForceOptions {
  readonly env: Pick<Env, "fs" | "log">;
  /** True if `--force-new-cluster` is set. */
  readonly isRequested: boolean;
  /** The directory of the marker file. */
  readonly directory: string;
  /** Removes the other members. If a crash interrupts it, the next start repeats it. */
  readonly force: () => Promise<void>;
}

export async function forceOnce({
  env,
  isRequested,
  directory,
  force,
}: ForceOptions): Promise<void> {
  const { fs, log } = env;
  const path = `${directory}/${MARKER_FILE}`;
  const wasRequested = (await tryStat(fs, path)) !== undefined;
  if (isRequested && wasRequested) {
    log.warn("ignoring --force-new-cluster: the previous start also used it", {
      remedy: "remove the flag; to force a new cluster again, start once without it, then with it",
    });
  } else if (isRequested) {
    await force();
    await replaceFile(fs, directory, MARKER_FILE, new Uint8Array(0));
  } else if (wasRequested) {
    await fs.remove(path);
    await fs.syncDirectory(directory);
  }
}
