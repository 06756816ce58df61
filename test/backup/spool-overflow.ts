/** An outage that outlasts the spool must become a visible gap, and must not block writes. */
import assert from "node:assert/strict";
import type { Client } from "@kvorum/client";
import type { Ctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";
import {
  ArchiveCommands,
  LONG_WAIT,
  waitForProgress,
  waitUntilArchived,
} from "./archive-commands.ts";
import type { ArchiveLocation } from "./archive-location.ts";
import { readPairs } from "./contents.ts";

/** With these flags the Raft log is released soon after the spool is full. */
export const SMALL_SPOOL: Readonly<Record<string, string>> = {
  "backup-spool-bytes": "64KiB",
  "snapshot-count": "50",
  "snapshot-catchup-entries": "10",
};

export async function overflowSpool(
  location: ArchiveLocation,
  root: Client,
  ctl: Ctl,
): Promise<void> {
  const commands = new ArchiveCommands(location);
  let count = 0;
  // No write is retried, so any that the outage blocks fails the test.
  const put = async (): Promise<number> =>
    (await root.kv.put({ key: `k${count++ % 50}`, value: "v".repeat(4096) })).header!.revision;
  await waitUntilArchived(root, 1);
  await waitUntilArchived(root, await put());
  const recover = await location.interrupt();
  const failures: Error[] = [];
  const isOverflowed = async (): Promise<boolean | undefined> => {
    await Promise.all([put(), put(), put()]).catch((error: Error) => failures.push(error));
    return (await root.backup.status()).status?.progress?.spoolOverflowed;
  };
  await waitFor(isOverflowed, "the spool to overflow", { ...LONG_WAIT, intervalMs: 20 });
  assert.deepEqual(failures, []);
  const lost = { revision: await put(), time: new Date().toISOString() };
  // Another member could fill the gap until it has released its Raft log too.
  for (let more = 0; more < 150; more++) await put();
  const during = await ctl.run(["backup", "status"]);
  assert.equal(during.code, 7);
  assert.match(during.stdout, /spool/);

  await recover();
  await waitForProgress(root, "a gap", ({ gapsTotal }) => gapsTotal > 0);
  const { gapsTotal } = await waitUntilArchived(root, await put());
  assert.equal(gapsTotal, 1);
  assert.match((await ctl.run(["backup", "status"])).stdout, /Gaps +1, the last after revision/);
  const [timeline] = await commands.list();
  const [gap, ...others] = timeline!.gaps;
  assert.deepEqual([timeline!.spans.length, gap?.cause, others], [2, "unavailable", []]);
  const nearest = [gap!.after, gap!.before!];
  const points = nearest.map(({ revision, time }) => `--to ${revision} (${time})`).join(" and ");
  for (const target of [lost.revision, lost.time]) {
    const message = await commands.refusal(`--to=${target}`);
    const reason = `in a gap that was never archived; the nearest restorable points are ${points}\n`;
    assert.ok(message.endsWith(reason), message);
  }
  for (const { revision } of nearest) {
    const { pairs } = await commands.restore(`--to=${revision}`);
    assert.deepEqual(pairs, await readPairs(root, revision));
  }
  assert.deepEqual((await commands.restore()).pairs, await readPairs(root));
  const verified = await commands.run("verify");
  assert.equal(verified.code, 0, verified.stdout + verified.stderr);
  assert.match(verified.stdout, /warning: a recorded gap/);
}
