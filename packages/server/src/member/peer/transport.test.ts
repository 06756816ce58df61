import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { test } from "node:test";
import { GrpcCode } from "@kvorum/proto";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { formatFamilies } from "../../base/metrics/text-format.ts";
import { encodeMessage } from "../../consensus/raft/codec.ts";
import { createMessage, type Message } from "../../consensus/raft/messages.ts";
import { frameHeader } from "./framing.ts";
import { bodyOrThrow } from "./peer-error.ts";
import {
  HEADER_TIMEOUT_MS,
  HEADERS,
  LINK_HEARTBEAT_INTERVAL_MS,
  STATUS_MISMATCH,
  STREAM_PROTOCOL,
} from "./protocol.ts";
import {
  AsyncQueue,
  CLUSTER_ID,
  sendRaw,
  fastClock,
  type PeerFixture,
  startPeer,
  streamRequest,
} from "./testing/peer-fixture.ts";
import { closeAfterTest } from "../../testing/close-after-test.ts";

function heartbeat(from: bigint, to: bigint): Message {
  const message = createMessage("MsgHeartbeat", to);
  message.from = from;
  message.term = 1;
  return message;
}

/** Resends the message until a connection accepts it. */
async function sendWhenUp({ transport }: PeerFixture, message: Message): Promise<void> {
  while (transport.send([message]).length > 0) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Resends the message until one arrives, because a closing connection drops what is written to it. */
async function sendUntilReceived(
  one: PeerFixture,
  message: Message,
  receiver: PeerFixture,
): Promise<Message> {
  let received: Message | undefined;
  const arrival = receiver.host.messages.next().then((arrived) => (received = arrived));
  while (received === undefined) {
    one.transport.send([message]);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return arrival;
}

async function startPair(): Promise<[PeerFixture, PeerFixture]> {
  const [one, two] = [await startPeer({ id: 1n }), await startPeer({ id: 2n })];
  one.transport.addPeer(2n, [two.url]);
  return [one, two];
}

/** Opens a stream as member 2, because a peer receives no snapshot before it has reported its release. */
async function reportRelease({ port }: PeerFixture): Promise<void> {
  const socket = connect(port, "127.0.0.1").on("error", () => undefined);
  socket.write(streamRequest(`${HEADERS.version}: 0.9.0`));
  await once(socket, "data");
}

test("messages arrive in order, and an unknown member is reached at its advertised URLs", async () => {
  const [one, two] = await startPair();
  await sendWhenUp(one, heartbeat(1n, 2n));
  one.transport.send([{ ...heartbeat(1n, 2n), commit: 1 }]);
  assert.equal((await two.host.messages.next()).commit, 0);
  assert.equal((await two.host.messages.next()).commit, 1);
  assert.notEqual(two.transport.activeSince(1n), undefined);
  // `two` has not added `one` as a peer.
  await sendWhenUp(two, heartbeat(2n, 1n));
  assert.equal((await one.host.messages.next()).from, 2n);
  // Adding `one` as a peer does not reset its connection state.
  two.transport.addPeer(1n, [one.url]);
  assert.notEqual(two.transport.activeSince(1n), undefined);
});

test("an unknown member is dropped when it disconnects", async () => {
  const [one, two] = await startPair();
  await sendWhenUp(one, heartbeat(1n, 2n));
  await two.host.messages.next();
  await one.close();
  while (two.transport.activeSince(1n) !== undefined) {
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.equal(two.transport.peer(1n), undefined);
});

test("messages that claim to be from another member are dropped", async () => {
  const [one, two] = await startPair();
  await sendWhenUp(one, heartbeat(3n, 2n));
  one.transport.send([{ ...heartbeat(1n, 2n), commit: 7 }]);
  assert.equal((await two.host.messages.next()).commit, 7);
});

test("a removed member is notified of its removal when it dials", async () => {
  const [one, two] = await startPair();
  two.host.removed.add(1n);
  two.transport.removePeer(1n);
  assert.equal(await one.host.removals.next(), 2n);
});

test("a member is notified of each peer that belongs to a different cluster", async () => {
  const one = await startPeer({ id: 1n });
  const otherCluster = await startPeer({ id: 3n, clusterId: 0xfn });
  one.transport.addPeer(3n, [otherCluster.url]);
  assert.deepEqual(await one.host.mismatches.next(), { id: 3n, clusterId: 0xfn });
});

test("clusters with the same ID are told apart even if one gets its origin ID late", async () => {
  const one = await startPeer({ id: 1n, clock: fastClock });
  const two = await startPeer({ id: 2n });
  two.host.originId = 0xan;
  one.transport.addPeer(2n, [two.url]);
  await sendWhenUp(one, heartbeat(1n, 2n));
  one.host.originId = 0xbn;
  assert.deepEqual(await one.host.mismatches.next(), { id: 2n, clusterId: CLUSTER_ID });
  assert.equal(one.transport.send([heartbeat(1n, 2n)]).length, 1, "the stream must be closed");
  one.host.originId = 0xan;
  await sendWhenUp(one, heartbeat(1n, 2n));
});

test("a member without an origin ID receives the sender's", async () => {
  const [one, two] = [await startPeer({ id: 1n }), await startPeer({ id: 2n })];
  one.host.originId = 0xan;
  one.transport.addPeer(2n, [two.url]);
  await sendWhenUp(one, heartbeat(1n, 2n));
  await two.host.messages.next();
  assert.equal(two.host.senderOriginId, 0xan);
});

test("a server outside the cluster cannot tell a member that it was removed", async () => {
  const one = await startPeer({ id: 1n, clock: fastClock });
  const good = await startPeer({ id: 2n });
  const outsider = createServer((socket) => {
    socket.resume().end("HTTP/1.1 410 Gone\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
  });
  closeAfterTest(() => outsider.close());
  await new Promise<void>((resolve) => outsider.listen(0, "127.0.0.1", resolve));
  const { port } = outsider.address() as AddressInfo;
  let isRemoved = false;
  void one.host.removals.next().then(() => (isRemoved = true));
  // The second URL is tried after the first one rejects the stream.
  one.transport.addPeer(2n, [`http://127.0.0.1:${port}`, good.url]);
  await sendWhenUp(one, heartbeat(1n, 2n));
  assert.ok(!isRemoved);
});

test("a peer whose URL changes is dialed at the new URL", async () => {
  const [one, two] = await startPair();
  await sendWhenUp(one, heartbeat(1n, 2n));
  await two.host.messages.next();
  await two.close();
  const moved = await startPeer({ id: 2n });
  one.transport.addPeer(2n, [moved.url]);
  const received = await sendUntilReceived(one, { ...heartbeat(1n, 2n), commit: 5 }, moved);
  assert.equal(received.commit, 5);
});

test("an unresponsive connection is closed and redialed", async () => {
  const dials = new AsyncQueue<true>();
  const sockets: Socket[] = [];
  // Accepts the stream and then never responds, like a network that drops every packet.
  const dead = createServer((socket) => {
    sockets.push(socket);
    socket.on("error", () => undefined);
    socket.once("data", () => {
      dials.add(true);
      socket.write(
        `HTTP/1.1 101 Switching\r\nConnection: Upgrade\r\nUpgrade: ${STREAM_PROTOCOL}\r\n\r\n`,
      );
    });
  });
  closeAfterTest(() => {
    for (const socket of sockets) socket.destroy();
    dead.close();
  });
  await new Promise<void>((resolve) => dead.listen(0, "127.0.0.1", resolve));
  const address = dead.address();
  const port = typeof address === "object" ? address?.port : 0;
  const one = await startPeer({ id: 1n, clock: fastClock });
  one.transport.addPeer(2n, [`http://127.0.0.1:${port}`]);
  await dials.next();
  await dials.next();
});

test("a stream that is idle for too long is closed", async () => {
  const clock = new ManualClock();
  const open = async (streamIdleTimeoutMs: number) => {
    const { port, transport } = await startPeer({ id: 1n, clock, streamIdleTimeoutMs });
    const response = sendRaw(port, streamRequest(`${HEADERS.version}: 0.9.0`));
    while (transport.activeSince(2n) === undefined) await new Promise(setImmediate);
    return { transport, response };
  };
  const [longTimeout, other] = [await open(1e9), await open(5_000)];
  while (other.transport.activeSince(2n) !== undefined) {
    clock.advance(LINK_HEARTBEAT_INTERVAL_MS);
    await new Promise(setImmediate);
  }
  assert.notEqual(longTimeout.transport.activeSince(2n), undefined);
  await longTimeout.transport.close();
  for (const { response } of [longTimeout, other]) assert.match(await response, /^HTTP\/1\.1 101 /);
});

test("metrics report each peer's traffic and round-trip time", async () => {
  const [one, two] = [
    await startPeer({ id: 1n, clock: fastClock }),
    await startPeer({ id: 2n, clock: fastClock }),
  ];
  const samples = ({ transport }: PeerFixture): string[] =>
    formatFamilies(transport.metrics()).split("\n");
  one.transport.addPeer(2n, ["http://127.0.0.1:1"]);
  one.transport.send([heartbeat(1n, 2n)]);
  assert.ok(samples(one).includes('etcd_network_active_peers{Local="1",Remote="2"} 0'));
  assert.ok(samples(one).includes('etcd_network_peer_sent_failures_total{To="2"} 1'));
  one.transport.addPeer(2n, [two.url]);
  await sendWhenUp(one, heartbeat(1n, 2n));
  await two.host.messages.next();
  const bytes = encodeMessage(heartbeat(1n, 2n)).length;
  assert.ok(samples(one).includes('etcd_network_active_peers{Local="1",Remote="2"} 1'));
  assert.ok(samples(one).includes(`etcd_network_peer_sent_bytes_total{To="2"} ${bytes}`));
  const received = samples(two).find((line) => line.includes('received_bytes_total{From="1"}'));
  assert.ok(Number(received?.split(" ")[1]) > bytes, received);
  const roundTrips = /^etcd_network_peer_round_trip_time_seconds_count\{To="2"\} [1-9]/;
  while (!samples(one).some((line) => roundTrips.test(line))) {
    await new Promise((resolve) => setImmediate(resolve));
  }
});

test("snapshots are sent to any reachable URL, and only to the intended member", async () => {
  const [one, two] = await startPair();
  one.transport.addPeer(2n, ["http://127.0.0.1:1", two.url]);
  await sendWhenUp(one, heartbeat(1n, 2n));
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield Buffer.from("all ");
    yield await Promise.resolve(Buffer.from("of it"));
  }
  const send = (): Promise<void> =>
    one.transport.sendSnapshot(createMessage("MsgSnap", 2n), chunks());
  await reportRelease(one);
  await send();
  assert.equal(await two.host.snapshots.next(), "all of it");
  const three = await startPeer({ id: 3n });
  one.transport.removePeer(2n);
  one.transport.addPeer(2n, [three.url]);
  await reportRelease(one);
  await assert.rejects(send(), /412/);
});

test("a snapshot chunk is fully sent before the next one is requested", async () => {
  const [one, two] = await startPair();
  await reportRelease(one);
  const chunk = Buffer.alloc(256 * 1024);
  const letters = Array.from({ length: 78 }, (_none, i) => String.fromCharCode(65 + (i % 26)));
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (const letter of letters) yield await Promise.resolve(chunk.fill(letter));
  }
  await one.transport.sendSnapshot(createMessage("MsgSnap", 2n), chunks());
  const snapshot = await two.host.snapshots.next();
  assert.ok(snapshot === letters.map((letter) => letter.repeat(chunk.length)).join(""));
});

test("a snapshot that fails at its source or is rejected is aborted on both sides", async () => {
  const [one, two] = await startPair();
  await reportRelease(one);
  let cleanups = 0;
  async function* failing(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from("some of it"));
    throw new Error("the store is corrupt");
  }
  async function* endless(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) yield await Promise.resolve(Buffer.alloc(64 * 1024));
    } finally {
      cleanups += 1;
    }
  }
  const message = createMessage("MsgSnap", 2n);
  await assert.rejects(one.transport.sendSnapshot(message, failing()), /the store is corrupt/);
  assert.equal(await two.host.snapshots.next(), "cut off");
  two.host.removed.add(1n);
  await assert.rejects(one.transport.sendSnapshot(message, endless()));
  assert.equal(cleanups, 1);
});

test("the receiver aborts a snapshot whose sender becomes unresponsive", async () => {
  const two = await startPeer({ id: 2n, idleTimeoutMs: 50 });
  const message = "\x01\0\0\0";
  const head =
    `POST /raft/snapshot HTTP/1.1\r\nHost: x\r\nx-etcd-cluster-id: ${CLUSTER_ID.toString(16)}\r\n` +
    `Content-Length: 100\r\n\r\n${message}`;
  await sendRaw(two.port, head).catch(() => "reset");
});

test("a connection without a complete request is closed", async () => {
  const two = await startPeer({ id: 2n, clock: fastClock });
  assert.ok(HEADER_TIMEOUT_MS <= 10_000);
  for (const bytes of ["", "GET /members HTTP/1.1\r\nHost:"]) {
    await sendRaw(two.port, bytes).catch(() => "reset");
  }
  // A connection whose request body never completes is closed too.
  await sendRaw(two.port, "POST /leases HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nabc").catch(
    () => "reset",
  );
});

test("malformed data closes only its own connection", async () => {
  const [one, two] = await startPair();
  await sendWhenUp(one, heartbeat(1n, 2n));
  const upgrade =
    `GET /raft/stream HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: ${STREAM_PROTOCOL}\r\n` +
    `${HEADERS.version}: 0.9.0\r\nx-server-from: 1\r\nx-etcd-cluster-id: ${CLUSTER_ID.toString(16)}\r\n\r\n`;
  const frame = (bytes: string): string =>
    Buffer.from(frameHeader(bytes.length)).toString("latin1") + bytes;
  for (const garbage of ["\xff\xff\xff\xff", frame("\xff\xff\xff"), frame("\0\0")]) {
    assert.match(await sendRaw(two.port, upgrade + garbage), /^HTTP\/1.1 101/);
  }
  assert.match(await sendRaw(two.port, "GET / HTTP/9\r\n\r\n"), /^HTTP\/1.1 400/);
  assert.match(await sendRaw(two.port, upgrade.replace("x-server-from: 1", "")), / 412 /);
  assert.match(await sendRaw(two.port, upgrade.replace(/x-etcd.*\r\n/, "")), / 412 /);
  one.transport.send([{ ...heartbeat(1n, 2n), commit: 9 }]);
  assert.equal((await two.host.messages.next()).commit, 0);
  assert.equal((await two.host.messages.next()).commit, 9);
});

test("peers serve each other's requests, and errors keep their message", async () => {
  const [one, two] = await startPair();
  const peer = one.transport.peer(2n);
  assert.equal(await peer?.leaseRenew(17n), 17);
  assert.equal(await peer?.hasFreeSpace(), true);
  two.host.isSpaceAvailable = false;
  assert.equal(await peer?.hasFreeSpace(), false);
  await assert.rejects(
    async () => peer?.hashKV({ revision: 0 }),
    /not implemented by the test host/,
  );
});

test("a peer's hash is aborted when the peer stops waiting for it", async () => {
  const two = await startPeer({ id: 2n });
  const started = new Promise<AbortSignal>((resolve) => {
    const hashKV = (_: unknown, signal: AbortSignal) => new Promise(() => resolve(signal));
    Object.assign(two.host, { hashKV });
  });
  const socket = connect(two.port, "127.0.0.1");
  socket.write("POST /members/hashkv HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n");
  const signal = await started;
  assert.equal(signal.aborted, false);
  socket.destroy();
  await once(signal, "abort");
});

test("a request that offers an upgrade and has a body gets an ordinary response", async () => {
  const two = await startPeer({ id: 2n });
  for (const framing of ["Content-Length: 2", "Transfer-Encoding: chunked"]) {
    const socket = connect(two.port, "127.0.0.1");
    const offer = "Connection: Upgrade\r\nUpgrade: h2c";
    socket.write(`POST /unknown HTTP/1.1\r\nHost: x\r\n${offer}\r\n${framing}\r\n\r\n`);
    assert.match(String((await once(socket, "data"))[0]), /^HTTP\/1\.1 404 /);
    socket.destroy();
  }
});

test("a request that cannot reach the leader's handler fails as Unavailable, so that its client moves on", async () => {
  const [one, two] = await startPair();
  const peer = one.transport.peer(2n)!;
  two.host.removed.add(1n);
  const removed = { code: GrpcCode.Unavailable, message: /permanently removed/ };
  await assert.rejects(peer.leaseRenew(17n), removed);
  await assert.rejects(peer.promoteMember(3n), removed);
  for (const status of [STATUS_MISMATCH, 503]) {
    assert.throws(() => bodyOrThrow({ status, headers: {}, body: Buffer.alloc(0) }), {
      code: GrpcCode.Unavailable,
    });
  }
  await two.close();
  await assert.rejects(peer.promoteMember(3n), { code: GrpcCode.Unavailable });
});

test("only members can fetch or erase history", async () => {
  const [one, two] = await startPair();
  const peer = one.transport.peer(2n)!;
  const step = { phase: "erase", index: 1, compactRevision: 0, force: true } as const;
  two.host.members = () => [];
  await assert.rejects(peer.historySegments(1), /not a known member/);
  await assert.rejects(peer.erase(step), /not a known member/);
  two.host.members = () => [{ id: 1n, name: "", peerURLs: [], clientURLs: [], isLearner: false }];
  assert.deepEqual(await peer.historySegments(1), []);
  assert.equal(await peer.erase(step), true);
});

test("a joining member gives its peers its diagnosis, but not its history", async () => {
  const [one, two] = await startPair();
  const peer = one.transport.peer(2n)!;
  Object.assign(two.host, {
    members: () => [],
    diagnose: () => Promise.resolve({ isReady: false }),
  });
  await assert.rejects(peer.diagnose(), /not a known member/);
  two.host.isPeer = (id) => id === 1n;
  assert.deepEqual(await peer.diagnose(), { isReady: false });
  await assert.rejects(peer.historySegments(1), /not a known member/);
});

test("a connected peer's release is tracked", async () => {
  const one = await startPeer({ id: 1n });
  const connectWithRelease = async (...version: string[]): Promise<string | undefined> => {
    const socket = connect(one.port, "127.0.0.1");
    socket.write(streamRequest(...version.map((text) => `${HEADERS.version}: ${text}`)));
    assert.match(String((await once(socket, "data"))[0]), /^HTTP\/1\.1 101 /);
    const release = one.transport.build(2n)?.release;
    socket.destroy();
    while (one.transport.build(2n) !== undefined) await new Promise(setImmediate);
    return release;
  };
  assert.equal(await connectWithRelease("999.0.0"), "999.0.0");
  await one.close();
});
