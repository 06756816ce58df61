/** Packs the npm packages as they are published. Both need the compiler's output, and neither changes the checkout. */
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { buildClient } from "./bundles.ts";
import { copyDeclarations } from "./declarations.ts";
import { buildDist } from "./dist.ts";

const root = join(import.meta.dirname, "../..");
const WORKSPACE_FIELDS = ["private", "scripts", "workspaces", "packageManager", "devDependencies"];

type Manifest = Readonly<Record<string, unknown>>;

function readManifest(directory: string): Manifest {
  const text = readFileSync(join(root, directory, "package.json"), "utf8");
  const fields = Object.entries(JSON.parse(text) as Manifest);
  return Object.fromEntries(fields.filter(([name]) => !WORKSPACE_FIELDS.includes(name)));
}

interface Contents {
  /** The directory of the manifest and the README in the repository. */
  readonly directory: string;
  /** These fields replace the manifest's. */
  readonly fields?: Manifest;
  readonly build: (target: string) => Promise<void>;
}

async function pack({ directory, fields, build }: Contents, destination: string): Promise<string> {
  const target = mkdtempSync(join(tmpdir(), "kvorum-package-"));
  try {
    await build(target);
    const manifest = { ...readManifest(directory), ...fields };
    writeFileSync(join(target, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
    cpSync(join(root, directory, "README.md"), join(target, "README.md"));
    cpSync(join(root, "LICENSE"), join(target, "LICENSE"));
    const args = ["pack", "--loglevel=error", "--pack-destination", destination];
    const { stdout } = await promisify(execFile)("npm", args, { cwd: target });
    return join(destination, stdout.trim());
  } finally {
    rmSync(target, { recursive: true, force: true });
  }
}

/** Writes the tarball of `kvorum` to the directory `destination`, and resolves to its path. */
export function packServer(destination: string): Promise<string> {
  const build = async (target: string): Promise<void> => {
    cpSync(join(root, "bin"), join(target, "bin"), { recursive: true });
    await buildDist(root, join(target, "dist"));
  };
  return pack({ directory: "", build }, destination);
}

/** Writes the tarball of `@kvorum/client` to the directory `destination`, and resolves to its path. */
export function packClient(destination: string): Promise<string> {
  const { version, engines } = readManifest("");
  const fields = {
    version,
    engines,
    exports: { ".": { types: "./types/client/index.d.ts", default: "./index.js" } },
    dependencies: { "@grpc/grpc-js": "1.14.7" },
  };
  const build = async (target: string): Promise<void> => {
    await buildClient(root, target);
    copyDeclarations(join(root, "packages"), "client/dist/index.d.ts", join(target, "types"));
  };
  return pack({ directory: "packages/client", fields, build }, destination);
}
