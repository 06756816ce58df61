/** The checks that follow every step. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { BackupState } from "@kvorum/proto";
import type { Random } from "../../diff/random.ts";
import { PermanentError, waitFor } from "../../harness/wait-for.ts";
import { LONG_WAIT } from "../../hosts/network.ts";
import { digest, type Pairs, readPairs, readSavedContents } from "../contents.ts";
import { findFilesWith } from "../stored-bytes.ts";
import { type Backup, type Keys, SECRET, type Site, WATCHED_PREFIX } from "./site.ts";

/** The test's own faults and a busy host cause these findings. */
const SKIPPED_CHECKS = "disk,disk-room,peers,timeouts,overload";

export function assertKeys(pairs: Pairs, keys: Keys, what: string): void {
  const expected = new Map([...keys].map(([key, value]) => [key, digest(Buffer.from(value))]));
  const differing = [...new Set([...pairs.keys(), ...keys.keys()])].filter(
    (key) => pairs.get(key)?.split(" ")[0] !== expected.get(key),
  );
  assert.deepEqual(differing, [], `${what} differs from the model in ${differing.join(", ")}`);
}

/** Resolves once the archive has every acknowledged write. */
export function waitForArchive(site: Site): Promise<Backup> {
  return site.withClient(async ({ kv, backup }) => {
    const { revision } = (await kv.range({ key: "/" })).header!;
    const timeline = await waitFor(
      async () => {
        const { state, progress, timeline } = (await backup.status()).status!;
        assert.equal(state, BackupState.RESTORABLE, progress?.error);
        return progress!.restorableRevision >= revision ? timeline : undefined;
      },
      `revision ${revision} in the archive`,
      LONG_WAIT,
    );
    return { ...site.describe(site.settings["backup-to"]!), timeline };
  });
}

export async function checkFiles({ files }: Site): Promise<void> {
  assert.notEqual(files.length, 0, "no snapshot is left");
  for (const { location, keys } of files) {
    assertKeys((await readSavedContents(location)).pairs, keys, location);
  }
}

async function checkArchive(site: Site): Promise<void> {
  const { settings } = await site.withClient(({ cluster }) => cluster.settings());
  const shared = settings.filter(({ name }) => name in site.settings);
  assert.deepEqual(
    Object.fromEntries(shared.map(({ name, cluster }) => [name, cluster])),
    site.settings,
  );
  const archive = await waitForArchive(site);
  const file = site.path("from-archive.db");
  await site.operator.out(
    "backup",
    "restore",
    `--from=${archive.location}`,
    `--output=${file}`,
    ...site.sourceFlags(archive),
  );
  assertKeys((await readSavedContents(file)).pairs, site.keys, "the archive");
  rmSync(file);
  assert.deepEqual(findFilesWith(site.path("archive"), SECRET), [], "the archive has plaintext");
}

/** Compares the members and the informer with the model. */
export async function checkContents(site: Site): Promise<void> {
  for (const host of site.hosts) {
    host.checkNotExited();
    const pairs = await waitFor(() => site.withClient(readPairs, [host]), host.name, LONG_WAIT);
    assertKeys(pairs, site.keys, host.name);
  }
  const watched = Object.fromEntries(
    [...site.keys].filter(([key]) => key.startsWith(WATCHED_PREFIX)),
  );
  await waitFor(
    () => {
      assert.deepEqual(site.informed, watched);
      return true;
    },
    "the informer to have the cluster's contents",
    LONG_WAIT,
  );
}

/** Other findings may take a moment to clear after a fault. That of old members may lag only if `hasChanged` is set. */
export async function checkVerdicts(site: Site, hasChanged = false): Promise<void> {
  for (const command of [["status"], ["doctor", `--skip=${SKIPPED_CHECKS}`]]) {
    await waitFor(
      async () => {
        const { code, stdout, stderr } = await site.operator.run([...command, "-o", "json"]);
        const { findings } = JSON.parse(stdout) as { findings: { check: string }[] };
        const report = JSON.stringify(findings) + stderr;
        if (findings.some(({ check }) => check === "old-members") !== site.isOldMemberHeard) {
          throw new (hasChanged ? Error : PermanentError)(`wrong about old members: ${report}`);
        }
        assert.equal(code !== 0, site.isOldMemberHeard, report);
        return true;
      },
      `the verdict of ${command[0]}`,
      { timeoutMs: 90_000, intervalMs: 1000 },
    );
  }
}

export async function checkInvariants(site: Site, random: Random): Promise<void> {
  await checkContents(site);
  await site.write(random);
  await checkContents(site);
  await checkFiles(site);
  await checkArchive(site);
  await checkVerdicts(site);
}
