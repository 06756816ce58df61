/** Tests invitations issued by an earlier release, and a member that joined with one. */
import assert from "node:assert/strict";
import { promoted, refusal, typed } from "../e2e/invited.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";

/** Checks that after the upgrade the joined member restarts and only the unused invitation is accepted. */
export async function handOverInvitations(
  from: readonly string[],
  to: readonly string[],
): Promise<void> {
  const cluster = await Cluster.start({ size: 1, command: from });
  const ctl = kvorumctl(cluster.endpoints);
  try {
    const used = await ctl.out("member", "invite", "--name=early");
    const unused = await ctl.out("member", "invite", "--name=late");
    const [first, early, late] = [cluster.member(0), typed(used), typed(unused)];
    cluster.members.push(early, late);
    const joinFlags = used.trim().split(" ").slice(1);
    early.command = [...from, ...joinFlags];
    early.spawn();
    await promoted(ctl, "early");
    // A clean stop writes a checkpoint, so the invitations are read from the store instead of the WAL.
    await early.stop();
    await first.stop();
    first.command = to;
    early.command = [...to, ...joinFlags];
    await Promise.all([first.start(), early.start()]);
    assert.match(await refusal(used), /the invitation (was used already|has already been used)/);
    late.spawn();
    await promoted(ctl, "late");
  } finally {
    await cluster.dispose();
  }
}
