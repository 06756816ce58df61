/** Installs npm packages on first use, into a directory that Git ignores. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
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
  const name = spec.slice(0, spec.lastIndexOf("@"));
  if (existsSync(join(dir, "node_modules", name))) return { dir };
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, "package.json"), '{ "private": true }\n');
  const args = ["install", "--no-audit", "--no-fund", "--prefix", dir, ...flags, spec];
  const failure = await tryRun("npm", args, dir);
  return failure === undefined ? { dir } : { skip: `npm cannot fetch ${spec}: ${failure}` };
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
