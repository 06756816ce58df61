/**
 * Builds the `@kvorum/client` npm package, which contains the client without the server. @grpc/grpc-js is installed as
 * a dependency.
 *
 * Usage: `pnpm build client [DIRECTORY]`. The tarball is written to that directory, by default the current one.
 */
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildClient } from "./bundles.ts";
import { copyDeclarations } from "./declarations.ts";

const root = join(import.meta.dirname, "../..");
const packages = join(root, "packages");
const target = mkdtempSync(join(tmpdir(), "kvorum-client-"));

interface Manifest {
  readonly dependencies: Readonly<Record<string, string>>;
  readonly [field: string]: unknown;
}

/** Returns the client's manifest with the release version and without workspace-only fields. */
function publicManifest(): object {
  const text = readFileSync(join(packages, "client/package.json"), "utf8");
  const {
    private: _private,
    scripts: _scripts,
    dependencies,
    ...manifest
  } = JSON.parse(text) as Manifest;
  const release = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as Manifest;
  const libraries = Object.entries(dependencies).filter(([name]) => !name.startsWith("@kvorum/"));
  return {
    ...manifest,
    version: release["version"],
    exports: { ".": { types: "./types/client/index.d.ts", default: "./index.js" } },
    engines: release["engines"],
    dependencies: Object.fromEntries(libraries),
  };
}

try {
  await buildClient(root, target);
  copyDeclarations(packages, "client/dist/index.d.ts", join(target, "types"));
  writeFileSync(join(target, "package.json"), `${JSON.stringify(publicManifest(), null, 2)}\n`);
  cpSync(join(packages, "client/README.md"), join(target, "README.md"));
  cpSync(join(root, "LICENSE"), join(target, "LICENSE"));
  const destination = resolve(process.argv[2] ?? ".");
  const pack = ["pack", "--silent", "--pack-destination", destination, target];
  console.log(execFileSync("npm", pack, { encoding: "utf8" }).trim());
} finally {
  rmSync(target, { recursive: true, force: true });
}
