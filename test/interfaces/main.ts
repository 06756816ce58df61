/**
 * Without arguments, checks that the working tree has every released interface.
 * `record` lists each release in `upgrade/releases.json` that has no record yet, from its commit.
 * `record VERSION` lists the working tree as that version.
 * `record-commands` runs the sessions of `replay/` with every release again.
 */
import { join } from "node:path";
import { releasedBuild } from "../upgrade/released-build.ts";
import { type Release, RELEASES } from "../upgrade/releases.ts";
import { findMissing, isRecorded, record } from "./released.ts";
import { recordCommands } from "./replay/records.ts";

const root = join(import.meta.dirname, "../..");
const [command, version, ...rest] = process.argv.slice(2);

async function checkOut(release: Release): Promise<string> {
  const build = await releasedBuild(release);
  if (build.skip !== false) throw new Error(build.skip);
  return build.dir;
}

if (command === undefined) {
  const missing = await findMissing(root);
  console.log(
    missing.map((line) => `missing ${line}`).join("\n") || "Nothing released is missing.",
  );
  process.exitCode = missing.length === 0 ? 0 : 1;
} else if (command === "record-commands" && version === undefined) {
  for (const release of RELEASES) {
    console.log(`wrote ${await recordCommands(release.version, await checkOut(release))}`);
  }
} else if (command !== "record" || rest.length > 0 || !/^\d+\.\d+\.\d+$/.test(version ?? "0.0.0")) {
  console.error("usage: test/interfaces/main.ts [record [MAJOR.MINOR.PATCH] | record-commands]");
  process.exitCode = 2;
} else if (version === undefined) {
  for (const release of RELEASES.filter((each) => !isRecorded(each.version))) {
    const dir = await checkOut(release);
    console.log(`wrote ${await record(release.version, dir)}`);
    console.log(`wrote ${await recordCommands(release.version, dir)}`);
  }
} else {
  console.log(`wrote ${await record(version, root)}`);
  console.log(`wrote ${await recordCommands(version, root)}`);
}
