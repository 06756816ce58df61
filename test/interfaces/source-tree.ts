/** A checkout of any release, opened with the TypeScript compiler. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { API, type Project } from "typescript/sync";

interface Manifest {
  readonly name: string;
  readonly exports?: Record<string, string | { source?: string; types: string }>;
}

/** Entry points that exist only for the other packages. */
const INTERNAL = new Set([
  "@kvorum/proto/disk",
  "@kvorum/proto/go",
  "@kvorum/proto/net",
  "@kvorum/proto/text",
  "@kvorum/proto/time",
  "@kvorum/proto/tls",
  "@kvorum/proto/unix",
  "@kvorum/proto/version",
]);

/** The root package's entry points are bundles of the other packages. */
const BUNDLED_SOURCES: Readonly<Record<string, readonly string[]>> = {
  // The second path is that of the releases up to 0.7.0.
  ".": ["packages/server/src/daemon/embed/index.ts", "packages/server/src/embed/index.ts"],
  "./client": ["packages/client/src/index.ts"],
};

/** Maps each import path, such as `@kvorum/server/offline`, to its source file. */
function findEntryPoints(root: string): Map<string, string> {
  const packages = readdirSync(join(root, "packages")).map((name) => join(root, "packages", name));
  const entryPoints = new Map<string, string>();
  for (const dir of [...packages, root]) {
    const manifest = JSON.parse(readFileSync(join(dir, "package.json"), "utf8")) as Manifest;
    for (const [path, target] of Object.entries(manifest.exports ?? {})) {
      const importPath = manifest.name + path.slice(1);
      if (typeof target === "string" || INTERNAL.has(importPath)) continue;
      const candidates = dir === root ? BUNDLED_SOURCES[path]! : [target.source ?? target.types];
      const file = candidates.find((candidate) => existsSync(join(dir, candidate)));
      if (file === undefined) throw new Error(`${root} has no source file for ${importPath}`);
      entryPoints.set(importPath, join(dir, file));
    }
  }
  return entryPoints;
}

export class SourceTree {
  readonly root: string;
  readonly entryPoints: ReadonlyMap<string, string>;
  readonly project: Project;
  readonly #api: API;

  constructor(root: string) {
    this.root = root;
    this.entryPoints = findEntryPoints(root);
    this.#api = new API({ cwd: root });
    const dir = mkdtempSync(join(tmpdir(), "kvorum-interfaces-"));
    try {
      const path = join(dir, "tsconfig.json");
      const config = {
        extends: join(root, "tsconfig.check.json"),
        compilerOptions: { typeRoots: [join(root, "node_modules/@types")] },
        files: [...this.entryPoints.values()],
        include: [],
      };
      writeFileSync(path, JSON.stringify(config));
      this.project = this.#api.createSnapshot({ openProjects: [path] }).getProjects()[0]!;
    } finally {
      rmSync(dir, { recursive: true });
    }
  }

  /** The text of a package's source files by path, without tests. */
  sources(name: string): Map<string, string> {
    const dir = join(this.root, "packages", name, "src");
    const paths = readdirSync(dir, { recursive: true, encoding: "utf8" })
      .filter((file) => /\.ts$/.test(file) && !/\.test\.|\btesting\b/.test(file))
      .map((file) => join(dir, file));
    return new Map(paths.map((path) => [path, readFileSync(path, "utf8")]));
  }

  /** False for the declarations of Node.js and of libraries. */
  owns(path: string): boolean {
    return path.includes("/packages/") && !path.includes("/node_modules/");
  }

  close(): void {
    this.#api.close();
  }
}
