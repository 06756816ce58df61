import { readdir, readlink } from "node:fs/promises";
import { basename } from "node:path";

/**
 * Resolves to true if another process has a file of this name open, so that deleting it would free no space. The name must
 * be unique, because directories differ between mount namespaces. Only Linux reveals this.
 */
export async function isOpenElsewhere(path: string): Promise<boolean> {
  for (const pid of await readdir("/proc").catch(() => [])) {
    if (!/^\d+$/.test(pid) || Number(pid) === process.pid) continue;
    for (const fd of await readdir(`/proc/${pid}/fd`).catch(() => [])) {
      const target = await readlink(`/proc/${pid}/fd/${fd}`).catch(() => "");
      if (basename(target) === basename(path)) return true;
    }
  }
  return false;
}
