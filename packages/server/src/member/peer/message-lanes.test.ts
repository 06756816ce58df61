import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextIteration } from "node:timers/promises";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { createMessage, type Message, type MessageType } from "../../consensus/raft/messages.ts";
import { startPeer } from "./testing/peer-fixture.ts";
import { Relay } from "./testing/relay.ts";

function message(type: MessageType, bytes = 0): Message {
  const entry = { term: 1, index: 1, type: "EntryNormal", data: Buffer.alloc(bytes) } as const;
  return { ...createMessage(type, 2n), from: 1n, entries: bytes === 0 ? [] : [entry] };
}

async function startRelayedPeers() {
  const options = { streamIdleTimeoutMs: Infinity };
  const [one, two] = [
    await startPeer({ id: 1n, ...options }),
    await startPeer({ id: 2n, ...options }),
  ];
  const relay = await Relay.to(two.port);
  one.transport.addPeer(2n, [relay.url]);
  return { one, two, relay };
}

test("heartbeats, votes, reads and renewals overtake entries, which stay in order", async () => {
  const { one, two, relay } = await startRelayedPeers();
  const large = message("MsgApp", 1_500_000);
  while (one.transport.send([large]).length > 0) await nextIteration();
  await two.host.messages.next();
  const assertReceived = async (expected: Message[]): Promise<void> => {
    for (const { type } of expected) assert.equal((await two.host.messages.next()).type, type);
  };

  const resume = relay.stall(1);
  const bulk = [large, message("MsgProp", 1_500_000), message("MsgApp"), message("MsgTimeoutNow")];
  const urgent = (["MsgHeartbeat", "MsgVote", "MsgReadIndex", "MsgAppResp"] as const).map((type) =>
    message(type),
  );
  assert.deepEqual(one.transport.send([...bulk, ...urgent]), []);
  await assertReceived(urgent);
  assert.equal(await one.transport.peer(2n)!.leaseRenew(7n), 7);
  resume();
  await assertReceived(bulk);
  assert.equal(relay.accepted, 2);
});

test("appends count as queued until the peer reads them", async () => {
  const { one, two, relay } = await startRelayedPeers();
  while (one.transport.send([message("MsgApp", 100_000)]).length > 0) await nextIteration();
  await two.host.messages.next();
  const resume = relay.stall(1);
  const bytes = 32_000_000;
  one.transport.send([message("MsgApp", bytes)]);
  assert.ok(one.transport.queuedBytes(2n) >= bytes);
  resume();
  await two.host.messages.next();
  while (one.transport.queuedBytes(2n) > 0) await nextIteration();
});

test("both ends report a link that loses large packets, until a probe gets through", async () => {
  const clock = new ManualClock();
  const [one, two] = [await startPeer({ id: 1n, clock }), await startPeer({ id: 2n, clock })];
  const relay = await Relay.to(two.port);
  const advanceUntil = async (condition: () => boolean): Promise<void> => {
    for (; !condition(); await nextIteration()) clock.advance(5);
  };
  const bothReport = (fault: string | undefined): boolean =>
    one.transport.linkFault(2n) === fault && two.transport.linkFault(1n) === fault;
  const large = message("MsgApp", 20_000);
  relay.chunkBytesMax = 1400;
  one.transport.addPeer(2n, [relay.url]);
  await advanceUntil(() => one.transport.send([large]).length === 0);
  await advanceUntil(() => bothReport("stalled"));
  const { accepted } = relay;
  await advanceUntil(() => {
    assert.ok(bothReport("stalled"), "a new connection proves nothing");
    return relay.accepted > accepted + 1;
  });
  assert.equal(one.transport.links[0]?.canSend, false);
  assert.equal(one.transport.send([large]).length, 1);
  one.transport.send([message("MsgProp", 10)]);
  assert.equal((await two.host.messages.next()).type, "MsgProp");

  relay.chunkBytesMax = Infinity;
  await advanceUntil(() => bothReport(undefined));
  one.transport.send([large]);
  assert.equal((await two.host.messages.next()).type, "MsgApp");
});
