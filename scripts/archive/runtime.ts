/** Reads the Node.js runtime that an archive ships. It is never run, because it may be for another architecture. */
import { closeSync, existsSync, openSync, readFileSync, readSync } from "node:fs";
import { join } from "node:path";

export const ARCHITECTURES = ["x64", "arm64"] as const;
export type Architecture = (typeof ARCHITECTURES)[number];

/** The major version in scripts/release/fetch-node.sh and deploy/Dockerfile, and the oldest that bin/check-node.js accepts. */
export const SHIPPED_MAJOR = 26;

export interface Runtime {
  readonly arch: Architecture;
  readonly version: string;
  readonly binary: string;
  readonly license: string;
}

const ELF_MACHINES: Readonly<Record<number, Architecture>> = { 62: "x64", 183: "arm64" };
const FILES = ["bin/node", "LICENSE", "include/node/node_version.h"];

/** Returns undefined for a file that is not an ELF binary of a supported architecture. */
export function readArchitecture(file: string): Architecture | undefined {
  const header = Buffer.alloc(20);
  const descriptor = openSync(file, "r");
  readSync(descriptor, header);
  closeSync(descriptor);
  const isElf = header.toString("latin1", 0, 4) === "\x7fELF";
  return isElf ? ELF_MACHINES[header.readUInt16LE(18)] : undefined;
}

/** `directory` holds an unpacked release of Node.js. Throws one line with the cause and the remedy. */
export function readRuntime(directory: string, expected?: Architecture): Runtime {
  const paths = FILES.map((file) => join(directory, file));
  const [binary = "", license = "", header = ""] = paths;
  const platform = `linux-${expected ?? ARCHITECTURES.join(" or ")}`;
  const remedy = `unpack a Node.js release for ${platform} into ${directory}`;
  const missing = paths.find((path) => !existsSync(path));
  if (missing !== undefined) throw new Error(`${missing} does not exist; ${remedy}`);
  const arch = readArchitecture(binary);
  if (arch === undefined || arch !== (expected ?? arch)) {
    throw new Error(`${binary} is for another platform; ${remedy}`);
  }
  const defines = readFileSync(header, "utf8");
  const version = ["MAJOR", "MINOR", "PATCH"]
    .map((part) => new RegExp(`#define NODE_${part}_VERSION (\\d+)`).exec(defines)?.[1])
    .join(".");
  if (!/^\d+\.\d+\.\d+$/.test(version)) throw new Error(`${header} has no version; ${remedy}`);
  // The launchers would refuse to start, but only once the archive is installed.
  if (Number.parseInt(version, 10) < SHIPPED_MAJOR) {
    throw new Error(`${directory} has Node.js ${version}; use Node.js ${SHIPPED_MAJOR} or later`);
  }
  return { arch, version, binary, license };
}
