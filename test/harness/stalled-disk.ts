import { join } from "node:path";

/** Runs a member whose disk stalls while the file DATA-DIR.hangs exists. Pass it to `Cluster` as `command`. */
export const STALLED_DISK_COMMAND: readonly string[] = [
  process.execPath,
  join(import.meta.dirname, "member-on-stalled-disk.js"),
];
