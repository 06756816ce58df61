/**
 * Tests upgrades from earlier releases to the current code: first each release's data directory, then a
 * rolling upgrade of a cluster under load.
 *
 *   pnpm test upgrade [--puts 2000]
 *   pnpm test upgrade --plant     inject a data format change without a migration, which must be detected
 */
import { parseArgs } from "node:util";
import { launcher } from "../harness/server-kind.ts";
import { checkBackupUpgrade } from "./continuous-backup.ts";
import { checkDataDirUpgrade } from "./data-directory.ts";
import { checkInvitationUpgrade } from "./invitations.ts";
import { injectFormatChange } from "./inject-format-change.ts";
import { releasedBuild } from "./released-build.ts";
import { hasExtensions, LAST_RELEASE, type Release, RELEASES } from "./releases.ts";
import { compareRestored } from "./restored-cluster.ts";
import { rollingUpgrade } from "./rolling-upgrade.ts";

const { values } = parseArgs({
  options: {
    puts: { type: "string", default: "2000" },
    plant: { type: "boolean", default: false },
  },
});
const log = (line: string): void => console.log(line);
const to = values.plant ? injectFormatChange() : launcher("kvorum");

async function releaseCommand(release: Release): Promise<readonly string[]> {
  const build = await releasedBuild(release);
  if (build.skip !== false) throw new Error(build.skip);
  return build.command;
}

async function upgrade(): Promise<void> {
  for (const release of RELEASES) {
    const from = await releaseCommand(release);
    for (const isKilled of [false, true]) {
      await checkDataDirUpgrade({ release, from, to, isKilled });
      const stopMode = isKilled ? "killed" : "stopped";
      log(`${release.version}: the data of a ${stopMode} member is served`);
    }
    if (hasExtensions(release.version)) {
      await checkInvitationUpgrade(from, to);
      log(`${release.version}: history, settings, invitations and a joined member carry over`);
    }
  }
  const from = await releaseCommand(LAST_RELEASE);
  await compareRestored(from, to);
  log("members of both releases report the same hash for a restored store");
  await checkBackupUpgrade(from, to);
  log("both releases write and restore one backup archive, through a live restore");
  log(`rolling upgrade from ${LAST_RELEASE.version}`);
  await rollingUpgrade({ from, to, puts: Number(values.puts), log });
}

if (values.plant) {
  const found = await upgrade().then(
    () => undefined,
    (error: unknown) => String(error).trim().split("\n").at(-1),
  );
  log(
    found === undefined
      ? "the injected fault was not detected"
      : `detected the injected fault: ${found}`,
  );
  process.exit(found === undefined ? 1 : 0);
}
await upgrade();
process.exit(0);
