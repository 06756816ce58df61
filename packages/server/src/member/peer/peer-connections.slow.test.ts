import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import type { PeerRequests } from "../interfaces.ts";
import { Dialer } from "./dialer.ts";
import type { PeerCall } from "./peer-client.ts";
import { PeerConnections } from "./peer-connections.ts";
import { createPeerRequests } from "./peer-requests.ts";
import { HEADER_TIMEOUT_MS, PATHS } from "./protocol.ts";
import { sendRaw, type PeerFixture, startPeer } from "./testing/peer-fixture.ts";
import { Relay } from "./testing/relay.ts";
import { closeAfterTest } from "../../testing/close-after-test.ts";

const dialer = new Dialer();
const call: PeerCall = { dialer, method: "GET", path: PATHS.version, timeoutMs: 5_000 };
const IN_FLIGHT_INITIAL = 64;

interface PeerPair {
  readonly one: PeerFixture;
  readonly two: PeerFixture;
  /** Proxies the peer port of `two`. */
  readonly relay: Relay;
}

/** Starts two members. Requests from the first to the second go through the relay. */
async function pair(): Promise<PeerPair> {
  const [one, two] = [await startPeer({ id: 1n }), await startPeer({ id: 2n })];
  const relay = await Relay.to(two.port);
  one.transport.addPeer(2n, [relay.url]);
  return { one, two, relay };
}

function getPeer({ one }: PeerPair): PeerRequests {
  const peer = one.transport.peer(2n);
  assert.ok(peer !== undefined);
  return peer;
}

/** Renews as with a leader that serves no calls on its stream. */
function renewMany({ one, relay }: PeerPair, count: number, connections: PeerConnections) {
  const target = { dialer, identity: one.identity, to: 2n, timeoutMs: 30_000 };
  const getRoutes = () => [{ url: relay.url, connections }];
  const peer = createPeerRequests({ ...target, getRoutes, getCalls: () => undefined });
  return Array.from({ length: count }, (_none, i) => peer.leaseRenew(BigInt(i)));
}

function createPool(inFlightMax?: number): PeerConnections {
  const connections = new PeerConnections(nodeClock, inFlightMax);
  closeAfterTest(() => connections.close());
  return connections;
}

test("sequential requests share a connection", async () => {
  const two = await pair();
  for (let i = 0; i < 50; i++) assert.equal(await getPeer(two).hasFreeSpace(), true);
  // The others carry Raft messages.
  assert.ok(two.relay.accepted <= 3, `${two.relay.accepted} connections`);
});

test("the pool grows while requests are queued, and each request gets its own response", async () => {
  const two = await pair();
  const count = 3 * IN_FLIGHT_INITIAL;
  const allArrived = Promise.withResolvers<void>();
  let arrived = 0;
  // The later requests complete only if they are all in flight together.
  two.two.host.leaseRenew = async (id) => {
    if (++arrived === count) allArrived.resolve();
    if (arrived > IN_FLIGHT_INITIAL) await allArrived.promise;
    return Number(id);
  };
  assert.deepEqual(await Promise.all(renewMany(two, count, createPool())), [
    ...Array(count).keys(),
  ]);
});

test("the pool stays within its share of the file descriptors", async () => {
  const two = await pair();
  await Promise.all(renewMany(two, 200, createPool(8)));
  // Two connections carry Raft messages.
  assert.ok(two.relay.accepted <= 8 + 2, `${two.relay.accepted} connections`);
});

test("no request fails because an idle connection was closed", async () => {
  const [two, pool] = [await pair(), createPool()];
  await Promise.all(renewMany(two, IN_FLIGHT_INITIAL, pool));
  two.relay.dropConnections();
  // These requests are sent before this side can notice that the connections were closed.
  const responses = await Promise.all(renewMany(two, IN_FLIGHT_INITIAL, pool));
  assert.equal(responses.length, IN_FLIGHT_INITIAL);
});

test("a non-idempotent request uses a dedicated connection", async () => {
  const two = await pair();
  const target = { dialer, identity: two.one.identity, to: 2n, timeoutMs: 30_000 };
  const relay = await Relay.to(two.two.port);
  const routes = [{ url: relay.url, connections: createPool() }];
  const pool = { getRoutes: () => routes, getCalls: () => undefined };
  const peer = createPeerRequests({ ...target, ...pool });
  await peer.leaseRenew(1n);
  await peer.promoteMember(7n);
  assert.equal(relay.accepted, 2);
});

async function collectFailures(requests: readonly Promise<unknown>[]): Promise<string[]> {
  const settled = await Promise.allSettled(requests);
  return settled.map((item) => (item.status === "rejected" ? String(item.reason) : "responded"));
}

const removals: Record<string, (pair: PeerPair) => unknown> = {
  "a member stops": ({ one }) => one.transport.close(),
  "a peer is removed": ({ one }) => one.transport.removePeer(2n),
};

for (const [name, disconnect] of Object.entries(removals)) {
  test(`when ${name}, requests to its old URL fail immediately`, async () => {
    const two = await pair();
    await getPeer(two).leaseRenew(1n);
    two.relay.isBlackholed = true;
    const requests = Array.from({ length: IN_FLIGHT_INITIAL + 10 }, () =>
      getPeer(two).hasFreeSpace(),
    );
    await disconnect(two);
    for (const reason of await collectFailures(requests)) {
      assert.doesNotMatch(reason, /responded|no response|became free/);
    }
  });
}

test("a queued request times out, and requests fail after close", async () => {
  const two = await startPeer({ id: 2n });
  const relay = await Relay.to(two.port);
  relay.isBlackholed = true;
  const clock = new ManualClock();
  const connections = new PeerConnections(clock);
  closeAfterTest(() => connections.close());
  const inFlight = Array.from({ length: IN_FLIGHT_INITIAL }, () =>
    connections.call(relay.url, call),
  );
  const queued = connections.call(relay.url, call);
  clock.advance(call.timeoutMs);
  await assert.rejects(queued, /became free within 5000 ms/);
  connections.close();
  await collectFailures(inFlight);
  await assert.rejects(connections.call(two.url, call), /closed/);
});

test("a keep-alive connection that does not complete its next request is closed", async () => {
  const clock = new ManualClock();
  const two = await startPeer({ id: 2n, clock });
  const socket = connect(two.port, "127.0.0.1");
  socket.on("error", () => undefined);
  socket.write(`GET ${PATHS.version} HTTP/1.1\r\nHost: x\r\n\r\n`);
  await once(socket, "data");
  let response = "";
  socket.on("data", (bytes) => (response += bytes.toString()));
  socket.write(`GET ${PATHS.version} HTTP/1.1\r\nx: `);
  // Send a header that never ends.
  while (!socket.destroyed) {
    socket.write("x");
    clock.advance(HEADER_TIMEOUT_MS / 10);
    await new Promise(setImmediate);
  }
  assert.equal(
    response,
    "",
    "the connection is closed by the timeout, not by the header size limit",
  );
});

test("a connection serves one request at a time", async () => {
  const two = await startPeer({ id: 2n });
  const request = `GET ${PATHS.version} HTTP/1.1\r\nHost: x\r\n\r\n`;
  const responses = await sendRaw(two.port, request + request).catch(() => "reset");
  assert.doesNotMatch(responses, /200 OK[^]*200 OK/);
});
