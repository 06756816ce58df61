/** The client's sources, opened with the TypeScript compiler. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { API, type Project } from "typescript/sync";

export class SourceTree {
  readonly root: string;
  readonly entryPoints: ReadonlyMap<string, string>;
  readonly project: Project;
  readonly #api: API;

  constructor(root: string) {
    this.root = root;
    this.entryPoints = new Map([["@kvorum/client", join(root, "packages/client/src/index.ts")]]);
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

  /** False for the declarations of Node.js and of libraries. */
  owns(path: string): boolean {
    return path.includes("/packages/") && !path.includes("/node_modules/");
  }

  close(): void {
    this.#api.close();
  }
}
