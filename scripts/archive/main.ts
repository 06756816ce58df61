/**
 * Builds one archive without verifying it: `pnpm build archive RUNTIME [DIRECTORY]`. RUNTIME is an unpacked release of
 * Node.js for Linux, whose architecture the archive gets. It is written to DIRECTORY, by default the current one.
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readRuntime } from "./runtime.ts";
import { buildTree, packArchive } from "./tree.ts";

const [runtime, target = ".", extra] = process.argv.slice(2);
const work = mkdtempSync(join(tmpdir(), "kvorum-archive-"));
try {
  if (runtime === undefined || extra !== undefined) {
    throw new Error('expected RUNTIME [DIRECTORY]; see "pnpm build archive --help"');
  }
  const tree = await buildTree(readRuntime(runtime), work);
  mkdirSync(target, { recursive: true });
  console.log(await packArchive(tree, target));
} catch (error) {
  console.error(`not built: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
} finally {
  rmSync(work, { recursive: true, force: true });
}
