/** Installs npm packages on first use, into a directory that Git ignores. */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { runCommand } from "./run-command.ts";

const CACHE = join(import.meta.dirname, "../../node_modules/.cache");

/** The directory where the package is installed, or the reason why it cannot be installed. */
export type Installed = { readonly dir: string } | { readonly skip: string };

/** Installs `spec` (name@version) into the cache subdirectory `subdir`. */
export async function npmInstall(
  subdir: string,
  spec: string,
  ...flags: readonly string[]
): Promise<Installed> {
  const dir = join(CACHE, subdir);
  const installed = join(dir, "node_modules", spec.slice(0, spec.lastIndexOf("@")));
  if (existsSync(installed)) return { dir };
  // Concurrent suites must not see the package before its install script has finished.
  mkdirSync(dirname(dir), { recursive: true });
  const staging = mkdtempSync(`${dir}.`);
  try {
    writeFileSync(join(staging, "package.json"), '{ "private": true }\n');
    const args = ["install", "--no-audit", "--no-fund", "--prefix", staging, ...flags, spec];
    const failure = await tryRun("npm", args, staging);
    if (failure !== undefined) return { skip: `npm cannot fetch ${spec}: ${failure}` };
    // Some tests run its programs as another user.
    chmodSync(staging, 0o755);
    renameSync(staging, dir);
  } catch (error) {
    // The rename fails if another suite has finished first.
    if (!existsSync(installed)) throw error;
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
  return { dir };
}

/** Runs a command. Returns the first line of its stderr if it fails, or undefined if it succeeds. */
export async function tryRun(
  program: string,
  args: readonly string[],
  cwd: string,
): Promise<string | undefined> {
  try {
    const result = await runCommand(program, args, { cwd, env: process.env, timeoutMs: 180_000 });
    if (result.code === 0) return undefined;
    return result.stderr.trim().split("\n")[0] || `${program} exited with ${result.code}`;
  } catch (error) {
    return String(error);
  }
}
