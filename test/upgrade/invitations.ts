/** Tests invitations issued by an earlier release, and a member that joined with one. */
import assert from "node:assert/strict";
import { waitForPromotion, joinError, memberFromCommand } from "../e2e/invitation-helpers.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";

/** Checks that after the upgrade the joined member restarts and only the unused invitation is accepted. */
export async function checkInvitationUpgrade(
  from: readonly string[],
  to: readonly string[],
): Promise<void> {
  const cluster = await Cluster.start({ size: 1, command: from });
  const ctl = kvorumctl(cluster.endpoints);
  try {
    const used = await ctl.out("member", "invite", "--name=early");
    const unused = await ctl.out("member", "invite", "--name=late");
    const [first, early, late] = [
      cluster.member(0),
      memberFromCommand(used),
      memberFromCommand(unused),
    ];
    cluster.members.push(early, late);
    const joinFlags = used.trim().split(" ").slice(1);
    early.command = [...from, ...joinFlags];
    early.spawn();
    await waitForPromotion(ctl, "early");
    // A clean stop writes a checkpoint, so the invitations are read from the store instead of the WAL.
    await early.stop();
    await first.stop();
    first.command = to;
    early.command = [...to, ...joinFlags];
    await Promise.all([first.start(), early.start()]);
    assert.match(await joinError(used), /the invitation (was used already|has already been used)/);
    late.spawn();
    await waitForPromotion(ctl, "late");
  } finally {
    await cluster.dispose();
  }
}
