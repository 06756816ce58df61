import { lchown, lstat } from "node:fs/promises";

/** Skips a call that would change nothing, because a hardened unit's filter may kill the process for it. */
export async function setOwner(path: string, uid: number, gid: number): Promise<void> {
  const current = await lstat(path);
  if (current.uid !== uid || current.gid !== gid) await lchown(path, uid, gid);
}
