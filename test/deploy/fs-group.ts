import { chmodSync, chownSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";

/** Changes a volume's group and modes as the kubelet does when it mounts it for a pod with `fsGroup`. */
export function applyFsGroup(volume: string, gid: number): void {
  for (const name of [".", ...readdirSync(volume, { recursive: true, encoding: "utf8" })]) {
    const path = join(volume, name);
    const stat = statSync(path);
    chownSync(path, stat.uid, gid);
    chmodSync(path, stat.mode | (stat.isDirectory() ? 0o2770 : 0o660));
  }
}
