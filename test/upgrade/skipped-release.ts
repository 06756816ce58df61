/** Tests a release that is too old to share a cluster with this one. */
import assert from "node:assert/strict";
import { memberFromCommand } from "../e2e/invitation-helpers.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";

type Command = readonly string[];

const REFUSAL = /runs a Kvorum release before 0\.9\.0.* or stop all members/;

async function waitForRefusal(member: Member): Promise<void> {
  const isLogged = (): boolean => member.log.some((line) => REFUSAL.test(line));
  await waitFor(isLogged, `${member.name} to log the refusal`);
}

/** Upgrades one member by mistake and rolls it back, and then upgrades the stopped cluster but for one member. */
export async function checkSkippedRelease(from: Command, to: Command): Promise<void> {
  const cluster = await Cluster.start({ size: 3, command: from });
  const put = (member: Member, key: string) => cluster.clientOf(member).put(key).value("v").exec();
  const has = async (member: Member, key: string): Promise<void> =>
    assert.equal(await cluster.clientOf(member).get(key).string(), "v");
  try {
    const leader = await cluster.leader();
    const [early, late] = cluster.members.filter((member) => member !== leader) as [Member, Member];
    const { header } = await put(leader, "before");
    await early.stop();
    early.command = to;
    early.spawn();
    await waitForRefusal(early);
    // A connection from before the refusal is held, like any other to a member that is starting.
    await waitFor(async () => {
      const health = await fetch(`${early.clientUrl}/health`, {
        signal: AbortSignal.timeout(2000),
      });
      return health.status === 503 && REFUSAL.test(await health.text());
    }, "the health check to give the reason");
    assert.equal((await put(leader, "during")).header.raft_term, header.raft_term);
    await early.stop();
    early.command = from;
    await early.start();
    await has(early, "during");

    await Promise.all(cluster.members.map((member) => member.kill()));
    early.command = leader.command = to;
    late.spawn();
    await Promise.all([early.start(), leader.start()]);
    await waitForRefusal(leader);
    await put(leader, "without");
    await kvorumctl(leader.endpoint).out("config", "set", "max-txn-ops", "200");
    await late.stop();
    late.command = to;
    await late.start();
    for (const key of ["before", "during", "without"]) await has(late, key);
    assert.equal(new Set((await cluster.hashes()).values()).size, 1);
  } catch (error) {
    console.error(cluster.logs(15));
    throw error;
  } finally {
    await cluster.dispose();
  }
}

/** A join in either direction ends with the refusal, and leaves no member behind. */
export async function checkOldJoiners(from: Command, to: Command): Promise<void> {
  for (const [inviter, joiner] of [
    [from, to],
    [to, from],
  ] as const) {
    const cluster = await Cluster.start({ size: 1, command: inviter });
    const ctl = kvorumctl(cluster.endpoints);
    try {
      const line = await ctl.out("member", "invite", "--name=joiner");
      const member = memberFromCommand(line);
      cluster.members.push(member);
      member.command = [...joiner, ...line.trim().split(" ").slice(1)];
      member.spawn();
      assert.notEqual((await member.exited(60_000)).code, 0);
      assert.match(member.log.join("\n"), REFUSAL);
      assert.equal((await ctl.out("member", "list")).trim().split("\n").length, 1);
    } finally {
      await cluster.dispose();
    }
  }
}
