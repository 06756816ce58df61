/**
 * Builds the `kvorum` npm package into `dist/`: both executables and the library, bundled with all pure-JavaScript
 * dependencies. Only native dependencies, such as classic-level and bcrypt, are installed separately.
 *
 * `npm pack` runs this first, as does `npm install` of the repository URL. In a checkout, the launchers also run the
 * bundles, unless a module has been compiled since they were built.
 */
import { readdirSync, renameSync, rmSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { buildDist } from "./dist.ts";

const root = join(import.meta.dirname, "../..");
// The launchers must not see a partial build.
const target = join(root, `dist.${process.pid}`);
process.once("exit", () => rmSync(target, { recursive: true, force: true }));

const startTime = new Date();
await buildDist(root, target);
// A module that was compiled during the build makes the bundles stale.
for (const name of readdirSync(target)) utimesSync(join(target, name), startTime, startTime);
rmSync(join(root, "dist"), { recursive: true, force: true });
renameSync(target, join(root, "dist"));
