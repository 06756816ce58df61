/** Builds archives and system packages for tests. The first call needs the network, and Go for a package. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { type Architecture, readRuntime, SHIPPED_MAJOR } from "../../scripts/archive/runtime.ts";
import { packSystemPackage, type PackageFormat } from "../../scripts/archive/system-package.ts";
import { buildTree, packArchive, type Tree } from "../../scripts/archive/tree.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { npmInstall } from "../harness/npm-install.ts";

export const HOST_ARCH = process.arch as Architecture;

/** Resolves to a directory with the files of a Node.js release. */
export async function fetchRuntime(arch: Architecture): Promise<string> {
  const name = `node-linux-${arch}`;
  const subdir = `node-runtimes/${SHIPPED_MAJOR}-${arch}`;
  // npm installs a package for another architecture only by force.
  const flags = ["--force", "--no-bin-links"];
  const installed = await npmInstall(subdir, `${name}@${SHIPPED_MAJOR}`, ...flags);
  if ("skip" in installed) throw new Error(installed.skip);
  return join(installed.dir, "node_modules", name);
}

/** Returns why this host cannot build and open a package, or undefined if it can. */
export function packageSkipReason(format: PackageFormat): string | undefined {
  const dirs = (process.env["PATH"] ?? "").split(delimiter);
  const tools = ["go", ...(format === "deb" ? ["dpkg"] : ["rpm", "rpm2cpio", "cpio"])];
  const missing = tools.filter((tool) => !dirs.some((dir) => existsSync(join(dir, tool))));
  return missing.length > 0 ? `needs ${missing.join(", ")}` : undefined;
}

const trees = new Map<Architecture, Promise<Tree>>();

/** Resolves to the files of an archive, which callers share and must not change or run. */
export function getTree(arch: Architecture = HOST_ARCH): Promise<Tree> {
  const build = async (): Promise<Tree> =>
    buildTree(readRuntime(await fetchRuntime(arch), arch), makeTempDir("tree"));
  if (!trees.has(arch)) trees.set(arch, build());
  return trees.get(arch)!;
}

/** Resolves to the path of the .tar.gz. */
export async function buildArchive(arch: Architecture = HOST_ARCH): Promise<string> {
  return packArchive(await getTree(arch), makeTempDir("archive"));
}

/** Resolves to the path of the package. `version` changes only its metadata, to test an upgrade. */
export async function buildPackage(
  format: PackageFormat,
  { arch = HOST_ARCH, version }: { readonly arch?: Architecture; readonly version?: string } = {},
): Promise<string> {
  const tree = await getTree(arch);
  const labeled = { ...tree, version: version ?? tree.version };
  return packSystemPackage(labeled, format, makeTempDir("package"));
}
