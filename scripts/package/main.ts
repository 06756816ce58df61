/**
 * Builds the `kvorum` npm package into `dist/`: both executables and the library, bundled with all pure-JavaScript
 * dependencies. Only native dependencies, such as classic-level and bcrypt, are installed separately.
 *
 * `npm pack` runs this first, as does `npm install` of the repository URL. In a checkout, `bin/kvorum` also runs the
 * bundle, unless a module has changed since it was built.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { copyDeclarations } from "./declarations.ts";
import { thirdPartyNotices } from "./notices.ts";
import { buildPrograms } from "./programs.ts";

const root = join(import.meta.dirname, "../..");
const target = join(root, "dist");

rmSync(target, { recursive: true, force: true });
mkdirSync(target);
const inputs = await buildPrograms(root, target);
for (const entry of ["server/dist/embed/index.d.ts", "client/dist/index.d.ts"]) {
  copyDeclarations(join(root, "packages"), entry, join(target, "types"));
}
writeFileSync(join(target, "THIRD-PARTY-NOTICES.txt"), thirdPartyNotices(root, new Set(inputs)));
