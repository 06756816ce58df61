/**
 * Builds earlier releases from the repository's history, and caches them in the user's cache directory. Each
 * is built only once, because commits are immutable.
 */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { type Release, RELEASES } from "./releases.ts";

const root = join(import.meta.dirname, "../..");
const BUNDLER = "scripts/package/main.ts";
const BUILD_TIMEOUT_MS = 240_000;

/** The server's command line without flags and the checkout, or the reason why they are unavailable. */
export type ReleasedBuild =
  | { readonly skip: false; readonly command: readonly string[]; readonly dir: string }
  | { readonly skip: string };

function cacheDir(): string {
  const { XDG_CACHE_HOME: cache, HOME: home } = process.env;
  if (cache) return join(cache, "kvorum/releases");
  return home ? join(home, ".cache/kvorum/releases") : join(tmpdir(), "kvorum-releases");
}

async function run(cwd: string, file: string, ...args: string[]): Promise<string> {
  const options = { cwd, env: process.env, timeoutMs: BUILD_TIMEOUT_MS };
  const { code, stdout, stderr } = await runCommand(file, args, options);
  if (code === 0) return stdout;
  throw new Error(`${file} ${args.join(" ")}: exit ${code}\n${(stderr || stdout).trim()}`);
}

async function isInHistory(commit: string): Promise<boolean> {
  try {
    await run(root, "git", "cat-file", "-e", `${commit}^{commit}`);
    return true;
  } catch {
    return false;
  }
}

/** Extracts the release's source and installs its dependencies. */
async function fetchInto(dir: string, { commit }: Release): Promise<void> {
  const archive = join(dir, "source.tar");
  await run(root, "git", "archive", `--output=${archive}`, commit);
  await run(dir, "tar", "-xf", archive);
  await rm(archive);
  const { packageManager } = JSON.parse(await readFile(join(dir, "package.json"), "utf8")) as {
    packageManager: string;
  };
  await run(dir, "npx", "-y", packageManager, "install", "--frozen-lockfile", "--prefer-offline");
}

/** Builds the release. Returns a reason if its dependencies are unavailable. */
async function build(release: Release, dir: string): Promise<string | undefined> {
  await mkdir(cacheDir(), { recursive: true, mode: 0o700 });
  const tempDir = await mkdtemp(`${dir}-`);
  try {
    const failure = await fetchInto(tempDir, release).then(() => undefined, String);
    if (failure !== undefined) return `its packages cannot be installed: ${failure}`;
    // Type checking would take most of the time, and a release has passed it. The first release has no bundler.
    await run(tempDir, process.execPath, "node_modules/typescript/bin/tsc", "-b", "--noCheck");
    if (existsSync(join(tempDir, BUNDLER))) {
      const loader = existsSync(join(tempDir, "node_modules/tsx")) ? ["--import=tsx"] : [];
      await run(tempDir, process.execPath, "--conditions=source", ...loader, BUNDLER);
    }
    // Another process may have built the release first.
    if (!existsSync(dir)) await rename(tempDir, dir);
    return undefined;
  } finally {
    await rm(tempDir, { recursive: true, force: true });
  }
}

/** Rejects if the release and its dependencies are available but the build fails. */
export async function releasedBuild(release: Release): Promise<ReleasedBuild> {
  const dir = join(cacheDir(), release.commit);
  if (!existsSync(dir)) {
    const problem = (await isInHistory(release.commit))
      ? await build(release, dir)
      : "not in this clone's history; run git fetch --unshallow";
    if (problem !== undefined) {
      return { skip: `released commit ${release.commit.slice(0, 7)}: ${problem.split("\n")[0]}` };
    }
  }
  return { skip: false, command: launcher("kvorum", join(dir, "bin")), dir };
}

/** Returns the server's command line for a task's `--release`. Rejects if that release is unavailable. */
export async function releaseCommand(version: string): Promise<readonly string[]> {
  const release = RELEASES.find((one) => one.version === version);
  if (release === undefined) throw new Error(`no release ${version}`);
  const built = await releasedBuild(release);
  if (built.skip !== false) throw new Error(built.skip);
  return built.command;
}
