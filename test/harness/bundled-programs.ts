/**
 * Bundles both binaries as in the npm package. Starting a bundle takes half as much work as starting the unbundled
 * compiler output, which matters because a test run starts the binaries thousands of times.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { buildPrograms } from "../../scripts/package/programs.ts";
import { atExit } from "./cleanup.ts";

const root = join(import.meta.dirname, "../..");
/** Bundles are written here so that they can resolve the native libraries in node_modules. */
const cache = join(root, "node_modules/.cache");

/** Creates an empty directory that is removed when this process exits. */
export function makeProgramsDir(): string {
  mkdirSync(cache, { recursive: true });
  const dir = mkdtempSync(join(cache, "programs-"));
  atExit(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** Resolves to the directory of both launchers. It is removed when this process exits. */
export async function bundlePrograms(): Promise<string> {
  const dir = makeProgramsDir();
  const launchers = join(dir, "bin");
  cpSync(join(root, "bin"), launchers, { recursive: true });
  const target = join(dir, "dist");
  mkdirSync(target);
  await buildPrograms(root, target);
  return launchers;
}
