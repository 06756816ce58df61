import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { setImmediate as nextIteration } from "node:timers/promises";
import { EtcdError, EtcdErrors, LeaseTimeToLiveResponse, ResponseHeader } from "@kvorum/proto";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { StreamCalls } from "./stream-calls.ts";
import { startPeer } from "./testing/peer-fixture.ts";
import { Relay } from "./testing/relay.ts";

async function connect() {
  const [one, two] = [await startPeer({ id: 1n }), await startPeer({ id: 2n })];
  const relay = await Relay.to(two.port);
  one.transport.addPeer(2n, [relay.url]);
  const peer = one.transport.peer(2n)!;
  while (peer.needsConnectionPerLease!()) await nextIteration();
  return { peer, relay, host: two.host };
}

test("thousands of renewals are in flight on the stream, and a slow one delays no other", async () => {
  const { peer, relay, host } = await connect();
  const ids = [...Array(5_000).keys()];
  const allArrived = Promise.withResolvers<void>();
  let arrived = 0;
  host.leaseRenew = async (id) => {
    if (id < 0n) return new Promise(() => undefined);
    if (++arrived === ids.length) allArrived.resolve();
    await allArrived.promise;
    return Number(id);
  };
  const slow = peer.leaseRenew(-1n);
  assert.deepEqual(await Promise.all(ids.map((id) => peer.leaseRenew(BigInt(id)))), ids);
  assert.ok(relay.accepted <= 2, `${relay.accepted} connections`);
  relay.dropConnections();
  await assert.rejects(slow, /stream to the peer was closed/);
});

test("a call returns the leader's response or error, and a removed member gets neither", async () => {
  const { peer, host } = await connect();
  const ID = -(2n ** 63n);
  const fields = { header: ResponseHeader.create({ revision: 9 }), TTL: 3, grantedTTL: 5 };
  host.leaseTimeToLive = async (request) =>
    LeaseTimeToLiveResponse.create({ ...fields, TTL: request.ID === ID ? 3 : -1 });
  host.leaseRenew = () => Promise.reject(EtcdError.from(EtcdErrors.leaseNotFound));
  const response = await peer.leaseTimeToLive({ ID, keys: false });
  assert.deepEqual(response, LeaseTimeToLiveResponse.create({ ...fields, ID }));
  await assert.rejects(peer.leaseRenew(1n), EtcdErrors.leaseNotFound);
  host.removed.add(1n);
  await assert.rejects(peer.leaseRenew(1n), /closed/);
  await assert.rejects(peer.leaseRenew(1n), /permanently removed/);
});

test("results are read from any chunks, and each call has its own timeout", async () => {
  const clock = new ManualClock();
  const calls = new StreamCalls(new PassThrough(), clock, 1_000);
  const expired = calls.renew(1n);
  clock.advance(600);
  const [renewed, failed, unanswered] = [calls.renew(2n), calls.renew(3n), calls.renew(4n)];
  clock.advance(600);
  await assert.rejects(expired, /no response/);
  const bytes = '\0\0\0\0[[0,[1]],[1,[7]]]\n\x01[[2,{"code":2,"message":"é"}]]\n\x01';
  for (const byte of Buffer.from(bytes)) calls.receive(Buffer.of(byte));
  assert.equal(await renewed, 7);
  await assert.rejects(failed, { message: "é" });
  clock.advance(600);
  await assert.rejects(unanswered, /no response/);
});
