/** A member whose release does not support every request type in the log receives no entries until it is upgraded. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { KVORUM_VERSION } from "../../base/lib/version.ts";
import { createMessage } from "../../consensus/raft/messages.ts";
import { sendRaw, fastClock, startPeer, streamRequest } from "./testing/peer-fixture.ts";

const FUTURE_RELEASE = "999.0.0";

test("a member before 0.9.0 is rejected whatever the log holds, and so is one without a valid release", async () => {
  const { port } = await startPeer({ id: 1n });
  for (const fields of [[], ["x-kvorum-version: 0.8.0"], ['x-kvorum-version: x"} 1']]) {
    const response = await sendRaw(port, streamRequest(...fields));
    assert.match(response, /^HTTP\/1\.1 426 [^]*\r\nx-kvorum-needed-version: 0\.9\.0\r\n/);
  }
});

test("a member that is too old receives neither messages nor snapshots until it is upgraded", async () => {
  const leader = await startPeer({ id: 1n, clock: fastClock });
  const other = await startPeer({ id: 2n, clock: fastClock });
  leader.host.neededRelease = FUTURE_RELEASE;
  leader.transport.addPeer(2n, [other.url]);
  other.transport.addPeer(1n, [leader.url]);
  const send = (type: "MsgApp" | "MsgHeartbeat"): boolean => {
    const message = Object.assign(createMessage(type, 2n), { from: 1n, term: 1 });
    return leader.transport.send([message]).length === 0;
  };
  const waitUntil = async (isDone: () => boolean): Promise<void> => {
    while (!isDone()) await new Promise(setImmediate);
  };
  const snapshot = (): Promise<void> =>
    leader.transport.sendSnapshot(createMessage("MsgSnap", 2n), chunks());
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from("all of it"));
  }

  await waitUntil(() => leader.transport.rejectedMembers.length > 0);
  await waitUntil(() => leader.transport.links[0]!.canSend);
  assert.deepEqual([send("MsgApp"), send("MsgHeartbeat")], [false, false]);
  assert.deepEqual(leader.transport.rejectedMembers, [
    { id: "2", release: KVORUM_VERSION, needed: FUTURE_RELEASE },
  ]);
  await assert.rejects(snapshot(), /the peer's release is too old/);

  // To the leader, this looks the same as an upgrade of the other member.
  leader.host.neededRelease = KVORUM_VERSION;
  await waitUntil(() => send("MsgApp"));
  assert.deepEqual(leader.transport.rejectedMembers, []);
  await snapshot();
  assert.equal(await other.host.snapshots.next(), "all of it");
});

test("a member of the same release is rejected if it lacks a capability that the log needs", async () => {
  const { port, host } = await startPeer({ id: 1n });
  host.neededCapabilities = ["backup", "live-restore"];
  const build = [`x-kvorum-version: ${KVORUM_VERSION}`, "x-kvorum-capabilities: backup"];
  const response = await sendRaw(port, streamRequest(...build));
  assert.match(response, /^HTTP\/1\.1 426 [^]*\r\nx-kvorum-missing-capabilities: live-restore\r\n/);
});
