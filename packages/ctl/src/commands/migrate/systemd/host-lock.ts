/** Locks that end with their process. Node.js has no flock(2), so flock(1) locks a descriptor that it inherits. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, open } from "node:fs/promises";
import { dirname } from "node:path";
import { refuse } from "../../../ctl-error.ts";
import { withOsError } from "../../../io/os-error.ts";

/** Can be called more than once. */
export type Unlock = () => Promise<void>;

/** Resolves to undefined if another process holds the lock. */
export async function tryLock(path: string): Promise<Unlock | undefined> {
  const file = await withOsError("open", path, async () => {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    return open(path, "a", 0o600);
  });
  const child = spawn("flock", ["-n", "3"], { stdio: ["ignore", "ignore", "ignore", file.fd] });
  const [code] = (await once(child, "exit").catch(() => [])) as unknown[];
  if (code === 0) return () => file.close();
  await file.close();
  if (code === 1) return undefined;
  throw refuse(`cannot lock ${path}: install flock, from util-linux`);
}
