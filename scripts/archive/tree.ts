/** Assembles the files that the archive, the .deb and the .rpm share, and packs the archive. */
import { copyFileSync, cpSync, mkdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { completionScript } from "../../packages/ctl/src/completion/completion-script.ts";
import { thirdPartyNotices } from "../package/notices.ts";
import { buildPrograms } from "../package/programs.ts";
import { formatNotices, formatSbom, listComponents } from "./components.ts";
import { writeFile } from "./files.ts";
import { renderManPages } from "./man-pages.ts";
import { installModules } from "./native-modules.ts";
import { runTool } from "./run-tool.ts";
import type { Architecture, Runtime } from "./runtime.ts";

const root = join(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");

export interface Tree {
  /** Its name is that of the archive, such as kvorum-1.2.3-linux-x64. */
  readonly directory: string;
  readonly version: string;
  readonly arch: Architecture;
  /** The time of the commit. Every file gets it, so that a rebuild gives the same bytes. */
  readonly date: Date;
}

export const SBOM_FILE = "sbom.cdx.json";

/** The script that each launcher runs. `kvorumctl drop-in install` refers to those in libexec. */
const LAUNCHERS = {
  "bin/kvorum": "kvorum",
  "bin/kvorumctl": "kvorumctl",
  "libexec/etcd": "kvorum",
  "libexec/etcdctl": "drop-in/etcdctl.js",
  "libexec/etcdutl": "drop-in/etcdutl.js",
};

const COMPLETIONS = {
  bash: "share/bash-completion/completions/kvorumctl",
  zsh: "share/zsh/site-functions/_kvorumctl",
  fish: "share/fish/vendor_completions.d/kvorumctl.fish",
} as const;

/** Throws if the pattern is absent, so that a change to a source file cannot silently undo the edit. */
export function mustReplace(text: string, pattern: RegExp, replacement: string): string {
  if (!pattern.test(text)) throw new Error(`found no ${pattern} to replace; update the build`);
  return text.replace(pattern, () => replacement);
}

/** With "existing", a host that lacks its data does not start an empty cluster without auth. */
function guardedConfiguration(): string {
  const sample = mustReplace(
    read("deploy/kvorum.conf.yml"),
    /, or else a single-member cluster that listens on localhost only\./,
    ". To bootstrap a cluster from this file instead, set initial-cluster-state to new.",
  );
  return mustReplace(sample, /^#initial-cluster-state: new$/m, "initial-cluster-state: existing");
}

/** Builds the tree for the runtime's architecture, in a new directory below `parent`. */
export async function buildTree(runtime: Runtime, parent: string): Promise<Tree> {
  const { version } = JSON.parse(read("package.json")) as { version: string };
  const seconds =
    process.env["SOURCE_DATE_EPOCH"] ||
    (await runTool("git", ["-C", root, "log", "-1", "--format=%ct"]));
  const date = new Date(Number(seconds) * 1000);
  const directory = join(parent, `kvorum-${version}-linux-${runtime.arch}`);
  const tree = { directory, version, arch: runtime.arch, date };
  const write = (file: string, contents: string | Uint8Array, mode?: number): void =>
    writeFile(join(directory, file), contents, mode);

  mkdirSync(directory);
  const lib = join(directory, "lib");
  mkdirSync(join(lib, "dist"), { recursive: true });
  const inputs = await buildPrograms(root, join(lib, "dist"));
  const modules = await installModules(root, runtime.arch, join(lib, "node_modules"));
  cpSync(join(root, "bin"), join(lib, "bin"), { recursive: true });
  copyFileSync(runtime.binary, join(lib, "bin/node"));
  write("lib/package.json", `${JSON.stringify({ name: "kvorum", version, type: "module" })}\n`);
  const launcher = read("deploy/packages/launcher.sh");
  for (const [file, script] of Object.entries(LAUNCHERS)) {
    write(file, mustReplace(launcher, /@SCRIPT@/, script), 0o755);
  }

  // The unit's header explains how to install it from a clone.
  write("kvorum.service", mustReplace(read("deploy/kvorum.service"), /^(#.*\n)+\n/, ""));
  for (const unit of ["kvorum-snapshot.service", "kvorum-snapshot.timer"]) {
    write(unit, read(`deploy/${unit}`));
  }
  write("kvorum.conf.yml", guardedConfiguration());
  for (const shell of ["bash", "zsh", "fish"] as const) {
    write(COMPLETIONS[shell], completionScript("kvorumctl", shell));
  }
  for (const [name, text] of renderManPages(version, date)) {
    write(`share/man/man1/${name}.gz`, gzipSync(text));
  }
  write("LICENSE", read("LICENSE"));
  const notices = thirdPartyNotices(root, new Set(inputs)) + formatNotices(runtime, modules);
  write("THIRD-PARTY-NOTICES.txt", notices);
  write(SBOM_FILE, formatSbom(tree, listComponents(root, runtime, inputs, modules)));
  // The builder's umask must not decide who can run the programs.
  await runTool("chmod", ["-R", "u=rwX,go=rX", directory]);
  return tree;
}

/** Writes the .tar.gz to `target`, and resolves to its path. Needs GNU tar. */
export async function packArchive({ directory, date }: Tree, target: string): Promise<string> {
  const name = basename(directory);
  const file = join(target, `${name}.tar.gz`);
  await runTool("tar", [
    ...["--format=gnu", "--sort=name", `--mtime=${date.toISOString()}`],
    ...["--owner=0", "--group=0", "--numeric-owner", "--use-compress-program=gzip -n"],
    ...["-cf", file, "-C", dirname(directory), name],
  ]);
  return file;
}
