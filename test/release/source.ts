/** Identifies the files that a result is valid for by their content, so that it outlives a commit or a rebase. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { lstatSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";

export interface Source {
  readonly commit: string;
  readonly isCommitted: boolean;
  /** A hash of the Markdown files, of docs/, and of the benchmark results from which pages are rendered. */
  readonly prose: string;
  /** A hash of all other files, including the tests. */
  readonly code: string;
}

const isProse = (file: string): boolean =>
  file.endsWith(".md") || file.startsWith("docs/") || file === "bench/published.json";

function hashFiles(root: string, files: readonly string[]): string {
  const hash = createHash("sha256");
  for (const file of files) {
    const path = join(root, file);
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined || stats.isDirectory()) continue;
    hash.update(`${file}\0${stats.mode & 0o100}\0${stats.size}\0`);
    hash.update(stats.isSymbolicLink() ? readlinkSync(path) : readFileSync(path));
  }
  return hash.digest("hex").slice(0, 16);
}

export function readSource(root: string): Source {
  const git = (args: string): string =>
    execFileSync("git", args.split(" "), { cwd: root, encoding: "utf8", maxBuffer: 1 << 30 });
  const files = git("ls-files -z --cached --others --exclude-standard").split("\0").sort();
  const code = files.filter((file) => !isProse(file));
  return {
    commit: git("rev-parse --short=8 HEAD").trim(),
    isCommitted: git("--no-optional-locks status --porcelain --untracked-files=all") === "",
    prose: hashFiles(root, files.filter(isProse)),
    code: hashFiles(root, code),
  };
}

/** Jobs that test the same code draw the same samples, and each change draws others. */
export function defaultSeed({ code }: Source): number {
  return 1_000 + (Number.parseInt(code.slice(0, 8), 16) % 999_000);
}
