import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { copyDeclarations } from "./declarations.ts";
import { thirdPartyNotices } from "./notices.ts";
import { buildPrograms } from "./programs.ts";

/** Builds the directory `dist` of the `kvorum` package in `target`. The declarations come from the compiler's output. */
export async function buildDist(root: string, target: string): Promise<void> {
  mkdirSync(target, { recursive: true });
  const inputs = await buildPrograms(root, target);
  for (const entry of ["server/dist/embed/index.d.ts", "client/dist/index.d.ts"]) {
    copyDeclarations(join(root, "packages"), entry, join(target, "types"));
  }
  writeFileSync(join(target, "THIRD-PARTY-NOTICES.txt"), thirdPartyNotices(root, new Set(inputs)));
}
