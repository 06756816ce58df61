/**
 * Installs the dependencies that the bundles leave out, for any architecture. The lockfile decides their versions and
 * checksums, and no install script runs.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { listFiles, writeFile } from "./files.ts";
import { runTool } from "./run-tool.ts";
import { type Architecture, readArchitecture } from "./runtime.ts";

interface Dependencies<T> {
  readonly dependencies?: Readonly<Record<string, T>>;
  readonly optionalDependencies?: Readonly<Record<string, T>>;
}

interface LockedPackage {
  readonly resolution: { readonly integrity: string };
  readonly os?: readonly string[];
  readonly cpu?: readonly string[];
  readonly libc?: readonly string[];
}

interface Lockfile {
  readonly importers: Readonly<Record<string, Dependencies<{ readonly version: string }>>>;
  readonly packages: Readonly<Record<string, LockedPackage>>;
  readonly snapshots: Readonly<Record<string, Dependencies<string>>>;
}

export interface Module {
  readonly name: string;
  readonly version: string;
  readonly integrity: string;
}

export const LICENSE_FILE = /(^|\/)(licen[cs]e|copying|notice)[^/]*$/i;
const CODE_FILE = /\.[cm]?js$|(^|\/)package\.json$/;
const UNUSED_FILE = /(^|\/)(tests?|examples|docs?|tools|bin|benchmarks?)[/.-]|\.min\.js$/;
/** Packages hold binaries for other C libraries, and for single releases of Node.js. */
const OTHER_BINARY = /musl|android|\.abi\d+\./;

function entriesOf<T>(owner: Dependencies<T> | undefined): [string, T][] {
  return Object.entries({ ...owner?.dependencies, ...owner?.optionalDependencies });
}

/** Returns the package's dependencies and theirs, for Linux with glibc. */
export function listModules(root: string, arch: Architecture): Module[] {
  const lock = parse(readFileSync(join(root, "pnpm-lock.yaml"), "utf8")) as Lockfile;
  const modules = new Map<string, Module>();
  const visit = (name: string, reference: string): void => {
    const [version = ""] = reference.split("(");
    const { resolution, os, cpu, libc } = lock.packages[`${name}@${version}`]!;
    const fits = [os?.includes("linux"), cpu?.includes(arch), libc?.includes("glibc")];
    // A registry may omit `libc` from what it tells pnpm.
    if (fits.includes(false) || name.endsWith("-musl")) return;
    const known = modules.get(name)?.version;
    if (known === version) return;
    if (known !== undefined) {
      throw new Error(`the lockfile has ${name} ${known} and ${version}; run "pnpm dedupe"`);
    }
    modules.set(name, { name, version, integrity: resolution.integrity });
    for (const entry of entriesOf(lock.snapshots[`${name}@${reference}`])) visit(...entry);
  };
  for (const [name, { version }] of entriesOf(lock.importers["."])) visit(name, version);
  return [...modules.values()];
}

/** Resolves to the modules' tarballs. Only those that are not in `cache` need the network. */
async function fetchTarballs(modules: readonly Module[], cache: string): Promise<string[]> {
  const fileOf = ({ name, version }: Module): string =>
    `${name.replace("@", "").replace("/", "-")}-${version}.tgz`;
  const missing = modules.filter((module) => !existsSync(join(cache, fileOf(module))));
  if (missing.length > 0) {
    mkdirSync(cache, { recursive: true });
    const staging = mkdtempSync(join(cache, "fetch-"));
    const specs = missing.map(({ name, version }) => `${name}@${version}`);
    await runTool("npm", ["pack", "--loglevel=error", "--pack-destination", staging, ...specs]);
    for (const file of missing.map(fileOf)) renameSync(join(staging, file), join(cache, file));
    rmSync(staging, { recursive: true });
  }
  return modules.map((module) => {
    const file = join(cache, fileOf(module));
    const digest = createHash("sha512").update(readFileSync(file)).digest("base64");
    if (`sha512-${digest}` === module.integrity) return file;
    throw new Error(`${file} does not match its checksum in pnpm-lock.yaml; delete it and retry`);
  });
}

/** Writes the code, licenses and binaries of each module to `target`, and resolves to the modules' directories. */
export async function installModules(
  root: string,
  arch: Architecture,
  target: string,
): Promise<string[]> {
  const modules = listModules(root, arch);
  const tarballs = await fetchTarballs(modules, join(root, "node_modules/.cache/native-modules"));
  const unpacked = join(target, ".unpacked");
  const isNeeded = (file: string): boolean =>
    file.endsWith(".node")
      ? !OTHER_BINARY.test(file) && readArchitecture(join(unpacked, file)) === arch
      : LICENSE_FILE.test(file) || (CODE_FILE.test(file) && !UNUSED_FILE.test(file));
  for (const [index, { name }] of modules.entries()) {
    mkdirSync(unpacked, { recursive: true });
    await runTool("tar", ["-xzf", tarballs[index]!, "-C", unpacked, "--strip-components=1"]);
    const visible = listFiles(unpacked).filter((file) => !file.startsWith("."));
    for (const file of visible.filter(isNeeded)) {
      writeFile(join(target, name, file), readFileSync(join(unpacked, file)));
    }
    rmSync(unpacked, { recursive: true });
  }
  return modules.map(({ name }) => join(target, name));
}
