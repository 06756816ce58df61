import assert from "node:assert/strict";
import { test } from "node:test";
import { payloadsSize } from "../../consensus/raft/log/entry-size.ts";
import { createConfState, type Message } from "../../consensus/raft/messages.ts";
import { drain, exchange, messageFrom } from "../../consensus/raft/testing/direct.ts";
import { startMember } from "../../consensus/raft/testing/test-cluster.ts";
import { NO_BACKLOG } from "../../consensus/raft/log/log.ts";
import { AppendPacer } from "./append-pacer.ts";

const MIB = 1024 * 1024;
const ENTRY = Buffer.alloc(MIB / 4);

/** Returns a leader whose follower lacks 1 GiB. */
function startLeader() {
  const limits = { maxInflightBytes: 4 * MIB, maxSizePerMsg: MIB / 4 };
  const leader = startMember(1n, { ...createConfState(), voters: [1n, 2n] }, limits);
  const node = leader.raw;
  const deferred: (() => void)[] = [];
  const clock = { defer: (action: () => void) => void deferred.push(action) };
  const socket = { queuedBytes: 0 };
  const pacer = new AppendPacer({
    clock,
    electionTicks: 10,
    node,
    run: (action) => action(node),
    queuedBytes: () => socket.queuedBytes,
  });
  node.raft.log.backlog = {
    ...NO_BACKLOG,
    spend: (bytes) => pacer.spend(bytes),
    resume: () => pacer.resume(),
  };
  node.campaign();
  drain(leader);
  exchange(leader, messageFrom(2, "MsgVoteResp", 1));
  exchange(leader, messageFrom(2, "MsgAppResp", 1, { index: 2 }));
  node.propose(Array.from({ length: 4096 }, () => ENTRY));
  const inFlight = drain(leader).filter(({ entries }) => entries.length > 0);
  deferred.shift()!();
  inFlight.push(...drain(leader));
  /** Acknowledges the oldest appends, and returns the MiB that each following event-loop iteration sends. */
  const acknowledge = (count: number): number[] => {
    const index = inFlight.splice(0, count).at(-1)!.entries.at(-1)!.index;
    const batches: Message[][] = [exchange(leader, messageFrom(2, "MsgAppResp", 1, { index }))];
    for (let action; (action = deferred.shift()); batches.push(drain(leader))) action();
    inFlight.push(...batches.flat().filter(({ entries }) => entries.length > 0));
    return batches.map((batch) => payloadsSize(batch.flatMap(({ entries }) => entries)) / MIB);
  };
  return { leader, pacer, inFlight, acknowledge, socket };
}

test("a batch of several messages is sent without waiting for an acknowledgment", () => {
  assert.equal(startLeader().inFlight.length, 16);
});

test("the window grows on a long link, but one iteration sends a bounded amount", () => {
  const { pacer, inFlight, acknowledge } = startLeader();
  const bursts: number[] = [];
  for (let round = 0; round < 12; round++) {
    bursts.push(...acknowledge(Infinity));
    for (let tick = 0; tick < 4; tick++) pacer.tick();
  }
  assert.ok(inFlight.length / 4 > 32, `${inFlight.length / 4} MiB in flight`);
  assert.ok(Math.max(...bursts) <= 4.5, `bursts of ${bursts.join()} MiB`);
});

test("the window shrinks while appends wait for the socket, and grows again afterwards", () => {
  const { pacer, inFlight, acknowledge, socket } = startLeader();
  const [before, queued, after] = [4, 16, 0].map((queuedMib) => {
    socket.queuedBytes = queuedMib * MIB;
    for (let round = 0; round < 8; round++) {
      acknowledge(Infinity);
      for (let tick = 0; tick < 4; tick++) pacer.tick();
    }
    return inFlight.length / 4;
  });
  assert.deepEqual([before! > 16, queued! < 8, after! > 16], [true, true, true]);
});

test("the window stays small on a thin link", () => {
  const { pacer, inFlight, acknowledge } = startLeader();
  for (let round = 0; round < 100; round++) {
    acknowledge(1);
    for (let tick = 0; tick < 3; tick++) pacer.tick();
  }
  assert.ok(inFlight.length / 4 <= 5.5, `${inFlight.length / 4} MiB in flight`);
});

test("a large probe is repeated without its entries", () => {
  const { leader } = startLeader();
  leader.raw.reportUnreachable(2n);
  const probe = (): number[] =>
    exchange(leader, messageFrom(2, "MsgHeartbeatResp", 1)).map(({ entries }) => entries.length);
  assert.deepEqual([probe(), probe(), probe()], [[1], [0], [0]]);
});
