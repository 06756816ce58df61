/**
 * Builds etcd's end-to-end test suites as binaries from its tests module. The copied sources are patched
 * where Kvorum differs: the `robustness` checker reads Kvorum's WAL instead of etcd's.
 */
import { existsSync } from "node:fs";
import { chmod, copyFile, cp, mkdir, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { GO_ENV } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";

const MODULE = "go.etcd.io/etcd/tests/v3@v3.7.1";
const SOURCES = join(import.meta.dirname, "bin", "tests");

export type Suite = "common" | "e2e" | "robustness";
export const SUITES: readonly Suite[] = ["common", "e2e", "robustness"];

export interface BuiltSuite {
  readonly program: string;
  /** The working directory that the binary needs. */
  readonly cwd: string;
}

async function go(args: readonly string[], cwd: string = import.meta.dirname): Promise<string> {
  const result = await runCommand("go", args, { cwd, env: GO_ENV, timeoutMs: 600_000 });
  if (result.code !== 0) throw new Error(`go ${args.join(" ")} failed:\n${result.stderr}`);
  return result.stdout;
}

/** Builds a suite unless it is already in `bin`. Rejects if Go is missing or the modules cannot be fetched. */
export async function buildSuite(suite: Suite): Promise<BuiltSuite> {
  if (!existsSync(SOURCES)) await fetchSources();
  const program = join(SOURCES, "..", `${suite}.test`);
  if (!existsSync(program)) {
    await go(["test", "-mod=mod", "-c", "-tags=e2e", "-o", program, `./${suite}`], SOURCES);
  }
  return { program, cwd: join(SOURCES, suite) };
}

async function fetchSources(): Promise<void> {
  const { Dir: dir } = JSON.parse(await go(["mod", "download", "-json", MODULE])) as {
    Dir: string;
  };
  const copy = `${SOURCES}.${process.pid}`;
  await mkdir(copy, { recursive: true });
  await cp(dir, copy, { recursive: true });
  await makeWritable(copy);
  // Drop the `replace` directives, which point to sibling directories in etcd's repository.
  const { Replace: replaced } = JSON.parse(await go(["mod", "edit", "-json"], copy)) as {
    Replace: { Old: { Path: string } }[];
  };
  await go(["mod", "edit", ...replaced.map(({ Old: { Path } }) => `-dropreplace=${Path}`)], copy);
  await adaptRobustness(join(copy, "robustness"));
  await rename(copy, SOURCES);
}

/** Makes a copy of a Go module writable, because downloaded modules are read-only. */
async function makeWritable(dir: string): Promise<void> {
  await chmod(dir, 0o755);
  for (const entry of await readdir(dir, { recursive: true, withFileTypes: true })) {
    await chmod(join(entry.parentPath, entry.name), entry.isDirectory() ? 0o755 : 0o644);
  }
}

async function adaptRobustness(dir: string): Promise<void> {
  const patch = async (path: string, from: string, to: string): Promise<void> => {
    const text = await readFile(join(dir, path), "utf8");
    if (!text.includes(from)) throw new Error(`${path} does not contain ${from}`);
    await writeFile(join(dir, path), text.replaceAll(from, to));
  };
  await patch("report/wal.go", "func ReadWAL(", "func readWALOfEtcd(");
  await copyFile(join(import.meta.dirname, "read-wal.go"), join(dir, "report/read-wal.go"));
  // Faults are injected externally, because Kvorum has no failpoints.
  await patch("scenarios/scenarios.go", "WithGoFailEnabled(true)", "WithGoFailEnabled(false)");
}
