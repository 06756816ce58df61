import { stat } from "node:fs/promises";
import type { SnapshotStatus } from "@kvorum/server/offline";
import type { Io } from "../../io/io.ts";
import { withProgressBar } from "../../io/progress.ts";
import { type Offline, withOffline } from "../../offline.ts";

/** Shows a progress bar while `work` reads the file. */
export async function withFileProgress<T>(
  io: Io,
  title: string,
  file: string,
  work: (offline: Offline, onProgress: (fraction: number) => void) => Promise<T>,
): Promise<T> {
  const { size } = await stat(file);
  return withProgressBar(io, { title, unit: "bytes" }, ({ advance }) =>
    withOffline((offline) =>
      work(offline, (fraction) => advance(Math.round(fraction * size), size)),
    ),
  );
}

export function verifyFile(io: Io, file: string): Promise<SnapshotStatus> {
  return withFileProgress(io, "verifying", file, (offline, onProgress) =>
    offline.snapshotStatus(file, onProgress),
  );
}
