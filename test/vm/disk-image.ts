/** Caches what prepare.sh builds. A change of the script gives a new image. */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { onHost } from "./on-host.ts";

const script = join(import.meta.dirname, "prepare.sh");
const hash = createHash("sha256").update(readFileSync(script)).digest("hex").slice(0, 12);

export const IMAGE_DIR: string = join(import.meta.dirname, "../../node_modules/.cache/vm", hash);

export async function prepareImage(): Promise<void> {
  if (existsSync(IMAGE_DIR)) return;
  const partial = `${IMAGE_DIR}.partial`;
  rmSync(partial, { recursive: true, force: true });
  mkdirSync(partial, { recursive: true });
  // A mount namespace keeps debootstrap's mounts from outliving an interrupted build.
  await onHost(`unshare --mount sh '${script}'`, { cwd: partial, env: process.env });
  renameSync(partial, IMAGE_DIR);
}
