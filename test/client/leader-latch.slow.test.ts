import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type EtcdError, EtcdErrors, toText } from "@kvorum/proto";
import { Election, LeaderLatch, type LeaderWork, prefixRange } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const client = connect({ after }, await startCluster({ after }, { size: 1 }));

describe("leader latches", () => {
  function waitForCandidates(name: string, count: number): Promise<boolean> {
    const condition = async (): Promise<boolean> =>
      (await client.kv.range({ ...prefixRange(`${name}/`), countOnly: true })).count === count;
    return waitFor(condition, `${count} candidates`);
  }

  test("latches and elections share one leader, and the next candidate succeeds it", async () => {
    const first = new LeaderLatch(client, "office", { value: "first" });
    const leadership = await first.lead();
    const election = new Election(await client.session(), "office");
    const campaign = election.campaign("second");
    await waitForCandidates("office", 2);
    const third = new LeaderLatch(client, "office", { value: "third" });
    await waitForCandidates("office", 3);
    const observed: boolean[] = [];
    third.onChange((isLeader) => observed.push(isLeader));
    const timedOut = third.lead({ timeoutMs: 50 });
    await assert.rejects(timedOut, (error: EtcdError) =>
      error.is(EtcdErrors.contextDeadlineExceeded),
    );
    assert.deepEqual([first.isLeader, third.isLeader, leadership.aborted], [true, false, false]);
    assert.equal(toText((await third.leader())?.value), "first");
    await first.close();
    await campaign;
    assert.deepEqual([first.isLeader, third.isLeader, leadership.aborted], [false, false, true]);
    await election.resign();
    await third.lead();
    await third.close();
    assert.deepEqual(observed, [true, false]);
    assert.equal(await third.done, undefined);
    await waitForCandidates("office", 0);
  });

  test("a leader whose session is lost or whose key is deleted is notified and campaigns again", async () => {
    const latch = new LeaderLatch(client, "loss");
    const losses = [
      async (): Promise<void> => {
        const leader = await latch.leader();
        await client.lease.revoke(leader?.lease ?? 0n);
      },
      async (): Promise<void> => {
        await client.kv.deleteRange(prefixRange("loss/"));
      },
    ];
    for (const lose of losses) {
      const leadership = await latch.lead();
      const other = new LeaderLatch(client, "loss");
      await waitForCandidates("loss", 2);
      await lose();
      await waitFor(() => leadership.aborted, "the leadership signal to abort");
      await other.close();
    }
    await latch.lead();
    await latch.close();
  });

  test("withLeadership reruns the work after losing leadership, and resigns when the work is done", async () => {
    let runs = 0;
    const result = await client.withLeadership(
      "work",
      async (leadership, election) => {
        if (++runs === 2) return toText((await election.leader())?.value);
        await client.kv.deleteRange({ key: election.key });
        await waitFor(() => leadership.aborted, "the leadership signal to abort");
        throw new Error("no longer the leader");
      },
      { value: "me", requeue: true },
    );
    assert.deepEqual([result, runs], ["me", 2]);
    await waitForCandidates("work", 0);
    const failing = client.withLeadership("work", () => Promise.reject(new Error("no")), {
      requeue: true,
    });
    await assert.rejects(failing, /^Error: no$/);
  });

  test("work that resigns is rerun only if it goes on afterward", async () => {
    let runs = 0;
    const work: LeaderWork<number> = async (_leadership, election) => {
      if (++runs < 5) await election.resign();
      if (runs === 1) await sleep(10);
      return runs;
    };
    assert.equal(await client.withLeadership("resigning", work, { requeue: true }), 2);
  });
});
