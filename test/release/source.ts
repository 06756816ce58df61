/** Identifies the code that a result is valid for. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";

/** Returns the commit, followed by "+" and a hash of the uncommitted changes if there are any. */
export function readSource(root: string): string {
  const git = (args: string, input = ""): string =>
    execFileSync("git", args.split(" "), {
      cwd: root,
      input,
      encoding: "utf8",
      maxBuffer: 1 << 30,
    });
  const commit = git("rev-parse --short=8 HEAD").trim();
  const added = git("ls-files --others --exclude-standard");
  const changes = git("diff --binary HEAD") + added + git("hash-object --stdin-paths", added);
  if (changes === "") return commit;
  return `${commit}+${createHash("sha256").update(changes).digest("hex").slice(0, 6)}`;
}

export const isCommitted = (source: string): boolean => !source.includes("+");
