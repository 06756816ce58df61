/**
 * Smoke-tests every documented installation method.
 *
 * Usage: `pnpm test package [filter]`, such as `pnpm test package git`. Installing from a URL uses the committed tree,
 * and takes minutes because it builds the package.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { checkInstalled, checkLibrary, checkUi, INSTALLERS, packTarball } from "./installed.ts";

const root = join(import.meta.dirname, "../..");
const commit = execFileSync("git", ["rev-parse", "HEAD"], { cwd: root, encoding: "utf8" }).trim();
const sources = { tarball: await packTarball(), git: `git+file://${root}#${commit}` };
const filter = process.argv[2] ?? "";

let failed = 0;
let passed = 0;
for (const [kind, source] of Object.entries(sources)) {
  for (const [installer, install] of Object.entries(INSTALLERS)) {
    const method = `${installer}, ${kind}`;
    if (!method.includes(filter)) continue;
    const dir = makeTempDir("installed");
    try {
      const binDir = await install(source, dir);
      await checkInstalled(binDir, dir);
      await checkUi(binDir);
      if (!installer.endsWith("-g")) await checkLibrary(binDir);
      passed += 1;
      console.log(`ok      ${method}`);
    } catch (error) {
      failed += 1;
      console.log(`not ok  ${method}\n${String(error)}`);
    }
  }
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed > 0 ? 1 : 0;
