/** An application's project: a new directory in which npm has installed the tarballs. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { writeFile } from "../../scripts/archive/files.ts";
import { packClient, packServer } from "../../scripts/package/tarballs.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand, type RunResult } from "../harness/run-command.ts";

const root = join(import.meta.dirname, "../..");
const TIMEOUT_MS = 280_000;
const PACKERS = { kvorum: packServer, "@kvorum/client": packClient };
export type PackageName = keyof typeof PACKERS;
export const PACKAGES = Object.keys(PACKERS) as PackageName[];

/** The repository's compiler, for `project.node`. */
export const TSC = join(root, "node_modules/typescript/bin/tsc");

const tarballs: Partial<Record<PackageName, Promise<string>>> = {};

/** Packs a package once per process. */
export function getTarball(name: PackageName): Promise<string> {
  return (tarballs[name] ??= PACKERS[name](makeTempDir("tarball")));
}

export function readFixture(name: string): string {
  return readFileSync(join(import.meta.dirname, "fixtures", `${name}.mjs`), "utf8");
}

export class Project {
  readonly dir = makeTempDir("project");

  /** Installs the tarballs, Node's types, and `tools` (name@version). It needs the registry unless npm has cached them. */
  static async create(
    packages: readonly PackageName[],
    tools: readonly string[] = [],
  ): Promise<Project> {
    const project = new Project();
    project.write({ "package.json": '{ "private": true }\n' });
    const files = await Promise.all(packages.map(getTarball));
    const install = ["install", "--prefer-offline", "--no-audit", "--no-fund"];
    await project.run("npm", [...install, ...files, "@types/node@26.6.13", ...tools], process.env);
    return project;
  }

  /** Writes files by their relative paths. */
  write(files: Readonly<Record<string, string>>): void {
    for (const [path, text] of Object.entries(files)) writeFile(join(this.dir, path), text);
  }

  /** Runs a program in the project, and fails unless it exits with status 0. */
  async run(
    program: string,
    args: readonly string[],
    env: NodeJS.ProcessEnv = {},
  ): Promise<RunResult> {
    const result = await runCommand(program, args, {
      cwd: this.dir,
      env: { PATH: process.env["PATH"], NO_COLOR: "1", ...env },
      timeoutMs: TIMEOUT_MS,
    });
    assert.equal(result.code, 0, `${program} ${args.join(" ")}:\n${result.stdout}${result.stderr}`);
    return result;
  }

  node(...args: readonly string[]): Promise<RunResult> {
    return this.run(process.execPath, args);
  }
}
