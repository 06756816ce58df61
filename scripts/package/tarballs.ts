/** Packs the npm packages as they are published. Both need the compiler's output, and neither changes the checkout. */
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { promisify } from "node:util";
import { CLIENT_TYPES, writeDeclarations } from "./declarations.ts";
import { buildDist } from "./dist.ts";
import { buildClient } from "./libraries.ts";
import { thirdPartyNotices } from "./notices.ts";
import { repositoryFields, withAbsoluteLinks } from "./repository.ts";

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

async function pack(
  { directory, fields, build }: Contents,
  destination: string,
  repository: string | undefined,
): Promise<string> {
  const target = mkdtempSync(join(tmpdir(), "kvorum-package-"));
  try {
    await build(target);
    const manifest: Manifest = {
      ...readManifest(directory),
      ...fields,
      ...(repository !== undefined && repositoryFields(repository, directory)),
      publishConfig: { access: "public" },
    };
    writeFileSync(join(target, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
    const readme = readFileSync(join(root, directory, "README.md"), "utf8");
    const path = posix.join(`v${String(manifest["version"])}`, directory, "README.md");
    writeFileSync(
      join(target, "README.md"),
      repository === undefined ? readme : withAbsoluteLinks(readme, repository, path),
    );
    cpSync(join(root, "LICENSE"), join(target, "LICENSE"));
    const args = ["pack", "--loglevel=error", "--pack-destination", destination];
    const { stdout } = await promisify(execFile)("npm", args, { cwd: target });
    return join(destination, stdout.trim());
  } finally {
    rmSync(target, { recursive: true, force: true });
  }
}

/** Writes the tarball of `kvorum` to the directory `destination`, and resolves to its path. */
export function packServer(destination: string, repository?: string): Promise<string> {
  const build = async (target: string): Promise<void> => {
    cpSync(join(root, "bin"), join(target, "bin"), { recursive: true });
    await buildDist(root, join(target, "dist"));
  };
  return pack({ directory: "", build }, destination, repository);
}

/** Writes the tarball of `@kvorum/client` to the directory `destination`, and resolves to its path. */
export function packClient(destination: string, repository?: string): Promise<string> {
  const { version, engines } = readManifest("");
  const fields = {
    version,
    engines,
    main: "./index.cjs",
    types: "./index.d.cts",
    exports: {
      ".": {
        require: { types: "./index.d.cts", default: "./index.cjs" },
        default: { types: "./index.d.ts", default: "./index.js" },
      },
      "./package.json": "./package.json",
    },
    // The declarations need Node's, of whichever release the application uses.
    dependencies: { "@types/node": "*" },
  };
  const build = async (target: string): Promise<void> => {
    const inputs = new Set(await buildClient(root, target, "index"));
    writeFileSync(join(target, "THIRD-PARTY-NOTICES.txt"), thirdPartyNotices(root, inputs));
    writeDeclarations(root, CLIENT_TYPES, target, "index");
  };
  return pack({ directory: "packages/client", fields, build }, destination, repository);
}
