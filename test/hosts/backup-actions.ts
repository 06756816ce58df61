/** The snapshot job and the rehearsal of a restore, both on the operator's workstation. */
import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { readSavedContents } from "../backup/contents.ts";
import { REHEARSAL_KEY, rehearse } from "../backup/rehearse.ts";
import { waitUntilArchived } from "./archive-checks.ts";
import { tryCommand } from "./data-actions.ts";
import type { Action, Prepare, Round } from "./round.ts";

const lastAcknowledged = ({ trace }: Round): number =>
  [...trace.current.writes.values()].reduce((last, revision) => Math.max(last, revision), 0);

/** A run may fail during a fault, but must leave the earlier files. One that succeeds has every acknowledged write. */
async function snapshotJob(round: Round): Promise<Action> {
  const { cluster, trace, random } = round;
  const directory = mkdtempSync(join(cluster.operator.dir, "snapshots-"));
  const keep = 1 + random.below(2);
  let saves = 0;
  const runJob = async (mayFail: boolean): Promise<void> => {
    const flags = [`--keep=${keep}`, `--compress=${random.chance(0.7)}`, "--require-quorum"];
    const args = ["snapshot", "save", `${directory}/`, ...flags, "--context=kvorum", "-o", "json"];
    const [acknowledged, before] = [lastAcknowledged(round), readdirSync(directory)];
    const output = await (mayFail ? tryCommand(round, args) : cluster.operator.retry(...args));
    if (output === undefined) return assert.deepEqual(readdirSync(directory), before);
    const { file, kept = [] } = JSON.parse(output) as { file: string; kept?: string[] };
    const { revision, pairs } = await readSavedContents(file);
    assert.ok(revision >= acknowledged, `${file} lacks revision ${acknowledged}`);
    assert.deepEqual(trace.compareWithAll(revision, pairs), [], `${file} is wrong`);
    // After reverted disks or a rescue, the job also keeps the files that the cluster does not continue.
    const counted = readdirSync(directory).length - kept.length;
    assert.equal(counted, Math.min(keep, ++saves - kept.length), output);
  };
  await runJob(false);
  return {
    attempt: () => runJob(true),
    finish: async () => {
      await runJob(false);
      rmSync(directory, { recursive: true });
    },
  };
}

/** A rehearsal needs no member, so it must succeed during any fault that leaves its source readable. */
async function rehearsal({ cluster, trace, random, log }: Round): Promise<Action> {
  const { operator, archive } = cluster;
  const earliest = await cluster.catchUp();
  await waitUntilArchived(cluster, earliest);
  await operator.retry("snapshot", "save", "rehearsed.db.gz", "--compress", "--require-quorum");
  const [file, archived] = [["rehearsed.db.gz"], [archive.url, `--timeline=${cluster.timeline}`]];
  const run = async (source: readonly string[]): Promise<void> => {
    log(`  kvorum dev --restore ${source.join(" ")}`);
    await rehearse(operator.dir, [...source, "--verify"]);
    const { revision, pairs } = await rehearse(operator.dir, source);
    assert.ok(revision >= earliest, `the rehearsal lacks revision ${earliest}`);
    assert.deepEqual(trace.compareWithAll(revision, pairs!), [], "the rehearsal is wrong");
  };
  const [first, second] = random.chance(0.5) ? [file, archived] : [archived, file];
  return {
    attempt: () =>
      run(first).catch((error: unknown) => {
        if (first === file || archive.isMounted) throw error;
      }),
    finish: async () => {
      await run(second);
      const found = await cluster.retry(cluster.endpoints, ({ kv }) => kv.get(REHEARSAL_KEY));
      assert.equal(found, undefined, "the rehearsal wrote to production");
    },
  };
}

export const BACKUP_ACTIONS: Readonly<Record<string, Prepare>> = {
  "snapshot-job": snapshotJob,
  rehearsal,
};
