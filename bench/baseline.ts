/** Builds the commit that `--against` names. */
import { join } from "node:path";
import { runCommand } from "../test/harness/run-command.ts";
import { releasedBuild } from "../test/upgrade/released-build.ts";
import { RELEASES } from "../test/upgrade/releases.ts";

/** `name` is a release's version, or anything that Git resolves to a commit. Resolves to the directory of its launchers. */
export async function buildBaseline(name: string): Promise<string> {
  const revision = RELEASES.find(({ version }) => version === name)?.commit ?? name;
  const args = ["rev-parse", "--verify", "--end-of-options", `${revision}^{commit}`];
  const { code, stdout } = await runCommand("git", args, { cwd: import.meta.dirname });
  if (code !== 0) throw new Error(`--against ${name} is no release or commit of this clone`);
  const build = await releasedBuild({ version: name, commit: stdout.trim() });
  if (build.skip !== false) throw new Error(build.skip);
  return join(build.dir, "bin");
}
