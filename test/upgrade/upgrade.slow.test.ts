/**
 * `pnpm test upgrade` adds the invitations of the earlier releases, a clean stop of each, more load, and the backup
 * archive.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import {
  isReleaseBefore,
  OLDEST_PEER_RELEASE,
} from "../../packages/server/src/base/lib/version.ts";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { launcher, serverKind } from "../harness/server-kind.ts";
import { checkDataDirUpgrade } from "./data-directory.ts";
import { checkInvitationUpgrade } from "./invitations.ts";
import { checkOldJoiners, checkSkippedRelease } from "./skipped-release.ts";
import { injectFormatChange } from "./inject-format-change.ts";
import { releasedBuild } from "./released-build.ts";
import { hasExtensions, LAST_RELEASE, RELEASES } from "./releases.ts";
import { compareRestored } from "./restored-cluster.ts";
import { rollingUpgrade } from "./rolling-upgrade.ts";
import { checkRulesAndLogs } from "./rules-and-logs.ts";

const to = launcher("kvorum");
const builds = await Promise.all(
  RELEASES.map(async (release) => ({
    release,
    build:
      serverKind() === "kvorum"
        ? await releasedBuild(release)
        : ({ skip: "tests Kvorum releases only" } as const),
  })),
);

for (const { release, build } of builds) {
  const from = build.skip === false ? build.command : [];

  describe(`from release ${release.version}`, { skip: build.skip }, () => {
    test("the current build serves its data directory", async () => {
      await checkDataDirUpgrade({ release, from, to, isKilled: true });
    });

    // The first release reports no version, and the last that is refused has the same capabilities as its successor.
    const quickTest = ["0.1.0", "0.8.0", LAST_RELEASE.version].includes(release.version)
      ? test
      : longTest;

    if (isReleaseBefore(release.version, OLDEST_PEER_RELEASE)) {
      quickTest(
        "its members are refused without harm, and upgrade once all are stopped",
        async () => {
          await checkSkippedRelease(from, to);
        },
      );

      if (hasExtensions(release.version)) {
        quickTest("it neither joins by invitation nor admits this release", async () => {
          await checkOldJoiners(from, to);
        });
      }
    }

    if (!isReleaseBefore(release.version, "0.4.0")) {
      quickTest("its traffic rules, audit log and log hash carry over", async () => {
        assert.ok(build.skip === false);
        await checkRulesAndLogs(build.dir, to, release === LAST_RELEASE);
      });
    }

    if (release !== LAST_RELEASE) return;

    test("its invitations and joined members still work after the upgrade", async () => {
      await checkInvitationUpgrade(from, to);
    });

    test("members are upgraded and downgraded one by one under load", async (t) => {
      const log = (line: string): void => t.diagnostic(line);
      await rollingUpgrade({ from, to, puts: 100, log });
    });

    test("members of both releases agree on a store restored with a revision bump", async () => {
      await compareRestored(from, to);
    });

    longTest("a data format change without a migration is detected", async () => {
      const upgrade = checkDataDirUpgrade({
        release,
        from,
        to: injectFormatChange(),
        // A killed member may have no checkpoint yet, and would rebuild the store in the new format.
        isKilled: false,
      });
      await assert.rejects(upgrade, /found leases 0, .* expected leases 1/);
    });
  });
}
