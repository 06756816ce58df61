/** Packs a tree as a .deb or an .rpm, with nfpm. */
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listFiles, writeFile } from "./files.ts";
import { runTool } from "./run-tool.ts";
import { mustReplace, type Tree } from "./tree.ts";

const root = join(import.meta.dirname, "../..");
const NFPM_VERSION = "v2.45.2";
const HOME = "/usr/lib/kvorum";
const UNITS = "/usr/lib/systemd/system";

export type PackageFormat = "deb" | "rpm";

const ARCHITECTURE_NAMES = {
  deb: { x64: "amd64", arm64: "arm64" },
  rpm: { x64: "x86_64", arm64: "aarch64" },
};

/** Node.js needs these packages. RocksDB needs newer libraries, and says so when it is selected. */
const DEPENDENCIES = {
  deb: ["libc6 (>= 2.28)", "libstdc++6", "libatomic1"],
  rpm: [
    "libc.so.6(GLIBC_2.28)(64bit)",
    "libstdc++.so.6()(64bit)",
    "libatomic.so.1()(64bit)",
    "coreutils",
  ],
};

/** Resolves to the path of nfpm, which Go builds on first use. */
async function findNfpm(): Promise<string> {
  const directory = join(root, "node_modules/.cache", `nfpm-${NFPM_VERSION}`);
  if (!existsSync(join(directory, "nfpm"))) {
    const module = `github.com/goreleaser/nfpm/v2/cmd/nfpm@${NFPM_VERSION}`;
    await runTool("go", ["install", module], { GOBIN: directory });
  }
  return join(directory, "nfpm");
}

/** Returns where a file of the tree is installed. */
export function installedPath(file: string, format: PackageFormat): string {
  if (/^[^/]+\.(service|timer)$/.test(file)) return `${UNITS}/${file}`;
  if (!file.startsWith("share/")) return `${HOME}/${file}`;
  return `/usr/${format === "deb" ? file.replace("site-functions", "vendor-completions") : file}`;
}

function listContents(
  { directory }: Tree,
  format: PackageFormat,
  rewriteService: (file: string) => string,
): object[] {
  const files = listFiles(directory).map((file) => {
    const dst = installedPath(file, format);
    const src = file.endsWith(".service") ? rewriteService(file) : join(directory, file);
    return { src, dst, file_info: { mode: statSync(join(directory, file)).mode & 0o777 } };
  });
  // rpm removes only the directories that a package lists.
  const directories = new Set<string>();
  for (const { dst } of files) {
    for (let end = dst.lastIndexOf("/"); dst.startsWith(HOME) && end >= HOME.length;) {
      directories.add(dst.slice(0, end));
      end = dst.lastIndexOf("/", end - 1);
    }
  }
  return [
    ...[...directories].sort().map((dst) => ({ dst, type: "dir", file_info: { mode: 0o755 } })),
    ...files,
    ...["kvorum", "kvorumctl"].map((name) => ({
      src: `../lib/kvorum/bin/${name}`,
      dst: `/usr/bin/${name}`,
      type: "symlink",
    })),
    { src: "../../../lib/kvorum/LICENSE", dst: "/usr/share/doc/kvorum/copyright", type: "symlink" },
  ];
}

/** Writes the package to `target`, and resolves to its path. */
export async function packSystemPackage(
  tree: Tree,
  format: PackageFormat,
  target: string,
): Promise<string> {
  const { version, date } = tree;
  const arch = ARCHITECTURE_NAMES[format][tree.arch];
  const name = format === "deb" ? `kvorum_${version}_${arch}` : `kvorum-${version}-1.${arch}`;
  const file = join(target, `${name}.${format}`);
  const work = mkdtempSync(join(tmpdir(), "kvorum-nfpm-"));
  const write = (base: string, text: string): string => {
    writeFile(join(work, base), text);
    return join(work, base);
  };
  try {
    const hooks = readFileSync(join(root, "deploy/packages/hooks.sh"), "utf8");
    const hook = (call: string): string => write(call, `${hooks}\n${call} "$@"\n`);
    // A leftover installation in /usr/local/bin would come first on the PATH.
    const rewriteService = (unit: string): string =>
      write(
        unit,
        mustReplace(
          readFileSync(join(tree.directory, unit), "utf8"),
          /^#.*\nExecStart=\/usr\/bin\/env kvorum/m,
          "ExecStart=/usr/bin/kvorum",
        ),
      );
    const config = {
      name: "kvorum",
      version,
      arch,
      section: "database",
      maintainer: "The Kvorum authors",
      description: "Distributed key-value store that speaks the etcd v3 protocol",
      license: "Apache-2.0",
      mtime: date.toISOString(),
      depends: DEPENDENCIES[format],
      disable_globbing: true,
      contents: listContents(tree, format, rewriteService),
      scripts: {
        ...(format === "deb" && { postinstall: hook("after_install") }),
        preremove: hook("before_remove"),
        postremove: hook("after_remove"),
      },
      rpm: {
        buildhost: "localhost",
        compression: "zstd",
        // rpm removes the previous version's files only after %post.
        scripts: { posttrans: hook("after_install") },
      },
    };
    const args = ["--config", write("nfpm.json", JSON.stringify(config)), "--target", file];
    await runTool(await findNfpm(), ["package", "--packager", format, ...args], {
      SOURCE_DATE_EPOCH: String(date.getTime() / 1000),
    });
    return file;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
