/** Decides whether a checkout can be released. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Release } from "../../test/upgrade/releases.ts";

export const RELEASES_FILE = "test/upgrade/releases.json";

export interface Candidate extends Release {
  /** Its section of the changelog. */
  readonly notes: string;
  readonly earlier: readonly Release[];
}

/** Throws one line with the cause and the remedy. A dry run accepts a version that is unreleased or already released. */
export function readCandidate(root: string, isDryRun: boolean): Candidate {
  const read = (file: string): string => readFileSync(join(root, file), "utf8");
  const git = (...args: string[]): string =>
    execFileSync("git", args, { cwd: root, encoding: "utf8", stdio: "pipe" }).trimEnd();

  const [change] = git("status", "--porcelain", "--untracked-files=normal").split("\n");
  if (change) throw new Error(`${change.slice(3)} is not committed; commit or stash all changes`);

  const { version } = JSON.parse(read("package.json")) as { version: string };
  if (!/^\d+\.\d+\.\d+$/.test(version)) {
    throw new Error(`the version in package.json is "${version}"; use MAJOR.MINOR.PATCH`);
  }
  const sections = read("CHANGELOG.md").split(/^## /m).slice(1);
  const section = sections.find((text) => text.split(/\s/, 1)[0] === version) ?? "";
  const [heading = "", ...lines] = section.split("\n");
  const notes = lines.join("\n").trim();
  if (notes === "") {
    throw new Error(`CHANGELOG.md has no notes for ${version}; add them under "## ${version}"`);
  }
  const commit = git("rev-parse", "HEAD");
  const earlier = JSON.parse(read(RELEASES_FILE)) as Release[];
  if (isDryRun) return { version, commit, notes, earlier };

  if (/unreleased/i.test(heading)) {
    throw new Error(
      `CHANGELOG.md marks ${version} as unreleased; remove the mark and commit, or use --dry-run`,
    );
  }
  const released = earlier.find((release) => release.version === version);
  if (released !== undefined) {
    throw new Error(
      `${version} was released from ${released.commit.slice(0, 7)}; raise the version in package.json`,
    );
  }
  return { version, commit, notes, earlier };
}
