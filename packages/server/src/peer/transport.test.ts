import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { test } from "node:test";
import { ManualClock } from "../env/testing/manual-clock.ts";
import { FIRST_VERSION } from "../lib/version.ts";
import { formatFamilies } from "../metrics/text-format.ts";
import { encodeMessage } from "../raft/codec.ts";
import { createMessage, type Message } from "../raft/messages.ts";
import { frameHeader } from "./framing.ts";
import {
  HEAD_TIMEOUT_MS,
  HEADERS,
  LINK_HEARTBEAT_INTERVAL_MS,
  STREAM_PROTOCOL,
} from "./protocol.ts";
import {
  Arrivals,
  CLUSTER,
  converse,
  hasty,
  type PeerFixture,
  startPeer,
  streamRequest,
} from "./testing/peer-fixture.ts";
import { closeAfterTest } from "../testing/close-after-test.ts";

function heartbeat(from: bigint, to: bigint): Message {
  const message = createMessage("MsgHeartbeat", to);
  message.from = from;
  message.term = 1;
  return message;
}

/** Repeats the message until there is a connection that takes it. */
async function sendWhenUp({ transport }: PeerFixture, message: Message): Promise<void> {
  while (transport.send([message]).length > 0) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Repeats the message until one arrives, because a closing connection loses what it is given. */
async function sendUntilHeard(
  one: PeerFixture,
  message: Message,
  at: PeerFixture,
): Promise<Message> {
  let heard: Message | undefined;
  const arrival = at.host.messages.next().then((arrived) => (heard = arrived));
  while (heard === undefined) {
    one.transport.send([message]);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return arrival;
}

async function pair(): Promise<[PeerFixture, PeerFixture]> {
  const [one, two] = [await startPeer({ id: 1n }), await startPeer({ id: 2n })];
  one.transport.addPeer(2n, [two.url]);
  return [one, two];
}

test("messages arrive in order, and an unknown member is answered at the URLs that it names", async () => {
  const [one, two] = await pair();
  await sendWhenUp(one, heartbeat(1n, 2n));
  one.transport.send([{ ...heartbeat(1n, 2n), commit: 1 }]);
  assert.equal((await two.host.messages.next()).commit, 0);
  assert.equal((await two.host.messages.next()).commit, 1);
  assert.notEqual(two.transport.activeSince(1n), undefined);
  // Nobody has told `two` about `one`.
  await sendWhenUp(two, heartbeat(2n, 1n));
  assert.equal((await one.host.messages.next()).from, 2n);
  // After `one` is added, `two` still knows since when it has been connected.
  two.transport.addPeer(1n, [one.url]);
  assert.notEqual(two.transport.activeSince(1n), undefined);
});

test("an unknown member is forgotten when it disconnects", async () => {
  const [one, two] = await pair();
  await sendWhenUp(one, heartbeat(1n, 2n));
  await two.host.messages.next();
  await one.close();
  while (two.transport.activeSince(1n) !== undefined) {
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.equal(two.transport.peer(1n), undefined);
});

test("messages in another member's name are dropped", async () => {
  const [one, two] = await pair();
  await sendWhenUp(one, heartbeat(3n, 2n));
  one.transport.send([{ ...heartbeat(1n, 2n), commit: 7 }]);
  assert.equal((await two.host.messages.next()).commit, 7);
});

test("a removed member is told so when it dials", async () => {
  const [one, two] = await pair();
  two.host.removed.add(1n);
  two.transport.removePeer(1n);
  assert.equal(await one.host.removals.next(), 2n);
});

test("a member is told of each peer that belongs to another cluster", async () => {
  const one = await startPeer({ id: 1n });
  const foreign = await startPeer({ id: 3n, clusterId: 0xfn });
  one.transport.addPeer(3n, [foreign.url]);
  assert.deepEqual(await one.host.foreign.next(), { id: 3n, clusterId: 0xfn });
});

test("clusters of the same members and token are told apart, even if one learns its origin late", async () => {
  const one = await startPeer({ id: 1n, clock: hasty });
  const two = await startPeer({ id: 2n });
  two.host.originId = 0xan;
  one.transport.addPeer(2n, [two.url]);
  await sendWhenUp(one, heartbeat(1n, 2n));
  one.host.originId = 0xbn;
  assert.deepEqual(await one.host.foreign.next(), { id: 2n, clusterId: CLUSTER });
  assert.equal(one.transport.send([heartbeat(1n, 2n)]).length, 1, "they are still connected");
  one.host.originId = 0xan;
  await sendWhenUp(one, heartbeat(1n, 2n));
});

test("a member that does not know its origin yet learns the origin of each sender", async () => {
  const [one, two] = [await startPeer({ id: 1n }), await startPeer({ id: 2n })];
  one.host.originId = 0xan;
  one.transport.addPeer(2n, [two.url]);
  await sendWhenUp(one, heartbeat(1n, 2n));
  await two.host.messages.next();
  assert.equal(two.host.senderOriginId, 0xan);
});

test("a server outside the cluster cannot tell a member that it was removed", async () => {
  const one = await startPeer({ id: 1n, clock: hasty });
  const good = await startPeer({ id: 2n });
  const stranger = createServer((socket) => {
    socket.resume().end("HTTP/1.1 410 Gone\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
  });
  closeAfterTest(() => stranger.close());
  await new Promise<void>((resolve) => stranger.listen(0, "127.0.0.1", resolve));
  const { port } = stranger.address() as AddressInfo;
  let isRemoved = false;
  void one.host.removals.next().then(() => (isRemoved = true));
  // The second URL is tried when the first has refused.
  one.transport.addPeer(2n, [`http://127.0.0.1:${port}`, good.url]);
  await sendWhenUp(one, heartbeat(1n, 2n));
  assert.ok(!isRemoved);
});

test("a peer that moves is dialled at its new URL", async () => {
  const [one, two] = await pair();
  await sendWhenUp(one, heartbeat(1n, 2n));
  await two.host.messages.next();
  await two.close();
  const moved = await startPeer({ id: 2n });
  one.transport.updatePeer(2n, [moved.url]);
  const heard = await sendUntilHeard(one, { ...heartbeat(1n, 2n), commit: 5 }, moved);
  assert.equal(heard.commit, 5);
});

test("a connection without any answer is closed and dialled again", async () => {
  const dials = new Arrivals<true>();
  const sockets: Socket[] = [];
  // Accepts the stream and then never answers, like a network that loses everything.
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
  const one = await startPeer({ id: 1n, clock: hasty });
  one.transport.addPeer(2n, [`http://127.0.0.1:${port}`]);
  await dials.next();
  await dials.next();
});

test("a stream that stays silent for too long is closed", async () => {
  const clock = new ManualClock();
  const open = async (streamSilenceMs: number) => {
    const { port, transport } = await startPeer({ id: 1n, clock, streamSilenceMs });
    const answer = converse(port, streamRequest());
    while (transport.activeSince(2n) === undefined) await new Promise(setImmediate);
    return { transport, answer };
  };
  const [patient, other] = [await open(1e9), await open(5_000)];
  while (other.transport.activeSince(2n) !== undefined) {
    clock.advance(LINK_HEARTBEAT_INTERVAL_MS);
    await new Promise(setImmediate);
  }
  assert.notEqual(patient.transport.activeSince(2n), undefined);
  await patient.transport.close();
  for (const { answer } of [patient, other]) assert.match(await answer, /^HTTP\/1\.1 101 /);
});

test("metrics show each peer's traffic and how fast it answers", async () => {
  const [one, two] = [
    await startPeer({ id: 1n, clock: hasty }),
    await startPeer({ id: 2n, clock: hasty }),
  ];
  const samples = ({ transport }: PeerFixture): string[] =>
    formatFamilies(transport.metrics()).split("\n");
  one.transport.addPeer(2n, ["http://127.0.0.1:1"]);
  one.transport.send([heartbeat(1n, 2n)]);
  assert.ok(samples(one).includes('etcd_network_active_peers{Local="1",Remote="2"} 0'));
  assert.ok(samples(one).includes('etcd_network_peer_sent_failures_total{To="2"} 1'));
  one.transport.updatePeer(2n, [two.url]);
  await sendWhenUp(one, heartbeat(1n, 2n));
  await two.host.messages.next();
  const bytes = encodeMessage(heartbeat(1n, 2n)).length;
  assert.ok(samples(one).includes('etcd_network_active_peers{Local="1",Remote="2"} 1'));
  assert.ok(samples(one).includes(`etcd_network_peer_sent_bytes_total{To="2"} ${bytes}`));
  const received = samples(two).find((line) => line.includes('received_bytes_total{From="1"}'));
  assert.ok(Number(received?.split(" ")[1]) > bytes, received);
  const answered = /^etcd_network_peer_round_trip_time_seconds_count\{To="2"\} [1-9]/;
  while (!samples(one).some((line) => answered.test(line))) {
    await new Promise((resolve) => setImmediate(resolve));
  }
});

test("snapshots go to any URL that answers, and only to the intended member", async () => {
  const [one, two] = await pair();
  one.transport.updatePeer(2n, ["http://127.0.0.1:1", two.url]);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield Buffer.from("all ");
    yield await Promise.resolve(Buffer.from("of it"));
  }
  const send = (): Promise<void> =>
    one.transport.sendSnapshot(createMessage("MsgSnap", 2n), chunks());
  await assert.rejects(send());
  await send();
  assert.equal(await two.host.snapshots.next(), "all of it");
  const three = await startPeer({ id: 3n });
  one.transport.updatePeer(2n, [three.url]);
  await assert.rejects(send(), /412/);
});

test("a chunk of a snapshot has been sent when the next one is requested", async () => {
  const [one, two] = await pair();
  const chunk = Buffer.alloc(256 * 1024);
  const letters = Array.from({ length: 78 }, (_none, i) => String.fromCharCode(65 + (i % 26)));
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (const letter of letters) yield await Promise.resolve(chunk.fill(letter));
  }
  await one.transport.sendSnapshot(createMessage("MsgSnap", 2n), chunks());
  const whole = await two.host.snapshots.next();
  assert.ok(whole === letters.map((letter) => letter.repeat(chunk.length)).join(""));
});

test("a snapshot that fails at its source, or is refused, ends on both sides", async () => {
  const [one, two] = await pair();
  let ended = 0;
  async function* failing(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from("some of it"));
    throw new Error("the store is damaged");
  }
  async function* endless(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) yield await Promise.resolve(Buffer.alloc(64 * 1024));
    } finally {
      ended += 1;
    }
  }
  const message = createMessage("MsgSnap", 2n);
  await assert.rejects(one.transport.sendSnapshot(message, failing()), /the store is damaged/);
  assert.equal(await two.host.snapshots.next(), "cut off");
  two.host.removed.add(1n);
  await assert.rejects(one.transport.sendSnapshot(message, endless()));
  assert.equal(ended, 1);
});

test("a snapshot whose sender falls silent ends for the receiver too", async () => {
  const two = await startPeer({ id: 2n, silenceMs: 50 });
  const message = "\x01\0\0\0";
  const head =
    `POST /raft/snapshot HTTP/1.1\r\nHost: x\r\nx-etcd-cluster-id: ${CLUSTER.toString(16)}\r\n` +
    `Content-Length: 100\r\n\r\n${message}`;
  await converse(two.port, head).catch(() => "reset");
});

test("a connection without a complete request is closed", async () => {
  const two = await startPeer({ id: 2n, clock: hasty });
  assert.ok(HEAD_TIMEOUT_MS <= 10_000);
  for (const bytes of ["", "GET /members HTTP/1.1\r\nHost:"]) {
    await converse(two.port, bytes).catch(() => "reset");
  }
  // A connection whose small request never ends is closed too.
  await converse(
    two.port,
    "POST /leases HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nabc",
  ).catch(() => "reset");
});

test("malformed data ends its own connection and nothing else", async () => {
  const [one, two] = await pair();
  await sendWhenUp(one, heartbeat(1n, 2n));
  const upgrade =
    `GET /raft/stream HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: ${STREAM_PROTOCOL}\r\n` +
    `x-server-from: 1\r\nx-etcd-cluster-id: ${CLUSTER.toString(16)}\r\n\r\n`;
  const frame = (bytes: string): string =>
    Buffer.from(frameHeader(bytes.length)).toString("latin1") + bytes;
  for (const garbage of ["\xff\xff\xff\xff", frame("\xff\xff\xff"), frame("\0\0")]) {
    assert.match(await converse(two.port, upgrade + garbage), /^HTTP\/1.1 101/);
  }
  assert.match(await converse(two.port, "GET / HTTP/9\r\n\r\n"), /^HTTP\/1.1 400/);
  assert.match(await converse(two.port, upgrade.replace("x-server-from: 1", "")), / 412 /);
  assert.match(await converse(two.port, upgrade.replace(/x-etcd.*\r\n/, "")), / 412 /);
  one.transport.send([{ ...heartbeat(1n, 2n), commit: 9 }]);
  assert.equal((await two.host.messages.next()).commit, 0);
  assert.equal((await two.host.messages.next()).commit, 9);
});

test("peers answer each other's requests, and refusals keep their text", async () => {
  const [one, two] = await pair();
  const peer = one.transport.peer(2n);
  assert.equal(await peer?.leaseRenew(17n), 17);
  assert.equal(await peer?.hasRoom(), true);
  two.host.isRoomy = false;
  assert.equal(await peer?.hasRoom(), false);
  await assert.rejects(async () => peer?.hashKV({ revision: 0 }), /not asked for here/);
});

test("only members get history, or have it erased", async () => {
  const [one, two] = await pair();
  const peer = one.transport.peer(2n)!;
  const step = { phase: "erase", index: 1, compactRevision: 0, force: true } as const;
  two.host.members = () => [];
  await assert.rejects(peer.historySegments(1), /not known as a member/);
  await assert.rejects(peer.erase(step), /not known as a member/);
  two.host.members = () => [{ id: 1n, name: "", peerURLs: [], clientURLs: [], isLearner: false }];
  assert.deepEqual(await peer.historySegments(1), []);
  assert.equal(await peer.erase(step), true);
});

test("the release of a connected peer is known; one that names none is of the first", async () => {
  const one = await startPeer({ id: 1n });
  const releaseOf = async (...version: string[]): Promise<string | undefined> => {
    const socket = connect(one.port, "127.0.0.1");
    socket.write(streamRequest(...version.map((text) => `${HEADERS.version}: ${text}`)));
    assert.match(String((await once(socket, "data"))[0]), /^HTTP\/1\.1 101 /);
    const release = one.transport.release(2n);
    socket.destroy();
    while (one.transport.release(2n) !== undefined) await new Promise(setImmediate);
    return release;
  };
  assert.equal(await releaseOf("999.0.0"), "999.0.0");
  assert.equal(await releaseOf(), FIRST_VERSION);
  assert.equal(await releaseOf('x"} 1'), FIRST_VERSION);
  await one.close();
});
