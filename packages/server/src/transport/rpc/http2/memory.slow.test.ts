/** Memory exhaustion attacks: clients that do not read, do not finish their requests, or open many connections. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { bidi, openEnded, type RequestReceiver, unary } from "../service.ts";
import {
  assertEnhanceYourCalm,
  attack,
  callsEnded,
  flood,
  openNonReadingClient,
  nextIteration,
} from "../testing/attack.ts";
import { GRPC_HEADERS, grpcMessage, RawClient } from "../testing/raw-client.ts";
import {
  callUnary,
  EXTRA_RETAINED_BYTES,
  LONG_ECHO,
  startToyServer,
  Toy,
} from "../testing/toy-service.ts";
import { Http2Code } from "./error-codes.ts";
import { encodeFrame, encodeSettings, encodeWindowUpdate, Flag, FrameType } from "./frames.ts";
import * as limits from "./limits.ts";
import { Setting } from "./settings.ts";

const KIB = 1024;
const CHAT_HEADERS = { ...GRPC_HEADERS, ":path": Toy.chat.path };
/** Headers of a call to an unknown method. The rejection is large because it quotes the method name. */
const UNKNOWN_METHOD_HEADERS = { ...GRPC_HEADERS, ":path": `/toy.Toy/${"Nope".repeat(500)}` };

/** A stream whose handler is busy with the first request until the call is canceled. */
const busyHandler = bidi(
  Toy.chat,
  (call): RequestReceiver<string> => ({
    onMessage: () => new Promise<void>((resolve) => call.onCancel(resolve)),
    onEnd: () => undefined,
  }),
);

test("slow read: unread rejections make the server stop reading, then close the connection", () =>
  attack(async ({ toy, clock, checkBystander }) => {
    const [attacker, serverSocket] = openNonReadingClient(toy);
    const block = attacker.block(UNKNOWN_METHOD_HEADERS);
    const before = toy.server.retainedBytes;
    for (let id = 1; !serverSocket.isPaused() && id < 200_000;) {
      const frames: Buffer[] = [];
      for (let count = 0; count < 10; count++, id += 2) {
        const flags = Flag.END_HEADERS | Flag.END_STREAM;
        frames.push(encodeFrame(FrameType.HEADERS, flags, id, block));
      }
      attacker.write(Buffer.concat(frames));
      await nextIteration();
    }
    assert.ok(serverSocket.isPaused(), "the server did not stop reading");
    assert.ok(toy.server.retainedBytes - before <= limits.BLOCKED_BYTES_MAX + 64 * KIB);
    await checkBystander();
    clock.advance(limits.STALLED_WRITE_TIMEOUT_MS);
    serverSocket.release();
    await assertEnhanceYourCalm(attacker, /responses are not being read/);
  }));

test("slow read: the server resumes once the client reads, and sends every response", () =>
  attack(async ({ toy }) => {
    const [client, serverSocket] = openNonReadingClient(toy);
    let id = 1;
    for (; !serverSocket.isPaused(); id += 2) {
      client.headers(id, UNKNOWN_METHOD_HEADERS, Flag.END_STREAM);
      if (id % 20 === 1) await nextIteration();
    }
    serverSocket.release();
    client.headers(id, UNKNOWN_METHOD_HEADERS, Flag.END_STREAM);
    assert.equal((await client.waitForTrailers(id))["grpc-status"], "12");
    const responses = client.frames.filter(({ type }) => type === FrameType.HEADERS);
    assert.equal(responses.length, (id + 1) / 2);
    assert.ok(!serverSocket.isPaused());
    await client.close();
  }));

for (const timing of ["at once", "one by one"] as const) {
  test(`slow read: unread resets, sent ${timing}, close the connection`, () =>
    attack(
      async ({ toy }) => {
        const [attacker, serverSocket] = openNonReadingClient(toy);
        const block = attacker.block(CHAT_HEADERS);
        const frames = Array.from({ length: 1 + limits.UNSENT_REPLIES_MAX }, (_, index) =>
          encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, 2 * index + 1, block),
        );
        const chunks = timing === "at once" ? [Buffer.concat(frames)] : frames;
        for (const chunk of chunks) {
          attacker.write(chunk);
          await nextIteration();
        }
        // One chunk of this size takes several turns.
        if (timing === "at once") while (!serverSocket.writableEnded) await nextIteration();
        serverSocket.release();
        await assertEnhanceYourCalm(attacker, /too many unread control frames/);
      },
      [busyHandler],
      { concurrentStreamsMax: 1 },
    ));
}

test("slow read: an unread response closes the connection, no matter how small it is", () =>
  attack(
    async ({ toy, clock }) => {
      const [client, serverSocket] = openNonReadingClient(toy);
      client.write(encodeWindowUpdate(0, 2 ** 20));
      client.write(encodeSettings([[Setting.INITIAL_WINDOW_SIZE, 2 ** 20]]));
      client.call(1, "more");
      while (!serverSocket.writableNeedDrain) await nextIteration();
      await nextIteration();
      clock.advance(limits.STALLED_WRITE_TIMEOUT_MS);
      clock.advance(limits.CLOSE_TIMEOUT_MS);
      await client.closed;
    },
    [unary(Toy.echo, () => "x".repeat(256 * KIB))],
  ));

/** Responds with the number of KiB given in the request. */
const sizedHandler = unary(Toy.echo, (request) => "x".repeat(Number(request) * KIB));

test("slow read: unread streams neither block nor close their connection", () =>
  attack(
    async ({ attacker: client, clock }) => {
      client.write(encodeWindowUpdate(0, 2 ** 30));
      for (let id = 1; id < 40; id += 2) client.call(id, "1024");
      client.call(41, "1");
      assert.equal((await client.waitForTrailers(41))["grpc-status"], "0");
      clock.advance(3 * limits.STALLED_WRITE_TIMEOUT_MS);
      client.write(encodeWindowUpdate(1, 2 ** 30));
      assert.equal((await client.waitForTrailers(1))["grpc-status"], "0");
    },
    [sizedHandler],
  ));

test("slow read: when memory runs out, unread streams are reset and their connection continues", () => {
  const reasons = new Set<string>();
  const memoryBytesMax = 8 * 1024 * KIB;
  return attack(
    async ({ attacker: client, toy }) => {
      client.write(encodeWindowUpdate(0, 2 ** 30));
      client.call(1, "7000");
      await client.roundTrip();
      client.call(3, "2000");
      assert.equal(await client.waitForReset(1), Http2Code.ENHANCE_YOUR_CALM);
      client.call(5, "1");
      client.write(encodeWindowUpdate(3, 2 ** 30));
      for (const id of [3, 5]) assert.equal((await client.waitForTrailers(id))["grpc-status"], "0");
      assert.ok(toy.server.retainedBytes < memoryBytesMax);
      assert.deepEqual([...reasons], ["unread_response"]);
    },
    [sizedHandler],
    { memoryBytesMax, onRejection: (reason) => void reasons.add(reason) },
  );
});

test("slow read: a message counts in full until its last byte is sent", () =>
  attack(
    async ({ attacker, toy }) => {
      attacker.call(1, "more");
      attacker.write(encodeWindowUpdate(0, 2 ** 30));
      attacker.write(encodeWindowUpdate(1, 1000 * KIB - 65_535));
      await attacker.roundTrip();
      const messageBytes = 1024 * KIB + EXTRA_RETAINED_BYTES;
      assert.ok(toy.server.retainedBytes > messageBytes, `${toy.server.retainedBytes} bytes`);
      attacker.call(3, "more");
      attacker.call(5, "more");
      attacker.write(encodeWindowUpdate(3, 10 * KIB));
      await attacker.roundTrip();
      assert.ok(toy.server.retainedBytes > 3 * messageBytes);
      for (const id of [3, 5]) attacker.send(FrameType.RST_STREAM, 0, id, Buffer.alloc(4));
      await attacker.roundTrip();
      const { retainedBytes } = toy.server;
      assert.ok(
        retainedBytes > messageBytes && retainedBytes < messageBytes + 64 * KIB,
        `${retainedBytes} bytes`,
      );
      attacker.write(encodeWindowUpdate(1, 100 * KIB));
      assert.equal((await attacker.waitForTrailers(1))["grpc-status"], "0");
    },
    [unary(LONG_ECHO, () => "x".repeat(1024 * KIB))],
  ));

test("slow read: the per-stream buffer limit drops when the connection is congested", () => {
  const STREAMS = 200;
  const MESSAGE_BYTES = 16 * KIB;
  const message = "m".repeat(MESSAGE_BYTES);
  let drained = 0;
  const floodingHandler = bidi(Toy.chat, (_call, sink) => ({
    onMessage: () => {
      while (sink.write(message));
      sink.onDrain(() => {
        drained += 1;
        sink.end();
      });
    },
    onEnd: () => undefined,
  }));
  return attack(
    async ({ toy, checkBystander }) => {
      const client = await RawClient.open(toy.port, [[Setting.INITIAL_WINDOW_SIZE, 0]]);
      for (let index = 0; index < STREAMS; index++) {
        client.headers(2 * index + 1, CHAT_HEADERS);
        client.data(2 * index + 1, grpcMessage("go"));
      }
      await client.roundTrip();
      assert.ok(toy.server.retainedBytes > limits.CONGESTED_BYTES);
      assert.ok(
        toy.server.retainedBytes < 24 * 1024 * KIB,
        "the per-stream buffer limit was not lowered",
      );
      await checkBystander();
      // All streams continue as soon as the client reads.
      client.write(encodeWindowUpdate(0, 2 ** 30));
      client.write(encodeWindowUpdate(1, 2 ** 30));
      client.send(
        FrameType.SETTINGS,
        0,
        0,
        Buffer.from([0, Setting.INITIAL_WINDOW_SIZE, 64, 0, 0, 0]),
      );
      for (let index = 0; index < STREAMS; index++) await client.waitForTrailers(2 * index + 1);
      assert.equal(drained, STREAMS);
      await client.close();
    },
    [floodingHandler],
  );
});

test("header list memory is bounded across open streams", () =>
  attack(
    async ({ attacker, toy }) => {
      const entry = Buffer.from(`\x40\x01a\x7f\xa1\x1d${"a".repeat(3872)}`, "latin1");
      const references = Buffer.alloc(15, 0x80 | 62);
      attacker.sendBlock(1, Buffer.concat([attacker.block(CHAT_HEADERS), entry]));
      const block = Buffer.concat([attacker.block(CHAT_HEADERS), references]);
      for (let id = 3; id < 2001; id += 2) {
        attacker.send(FrameType.HEADERS, Flag.END_HEADERS, id, block);
      }
      await attacker.roundTrip();
      assert.equal(await attacker.waitForReset(1999), Http2Code.REFUSED_STREAM);
      assert.ok(toy.server.retainedBytes < (32 * 1024 + 128) * KIB);
      assert.ok(toy.server.openCalls < 600);
    },
    [busyHandler],
    { memoryBytesMax: 64 * 1024 * KIB },
  ));

test("too much buffered request data closes the connection", () => {
  return attack(
    async ({ attacker, toy }) => {
      const part = grpcMessage(Buffer.alloc(16_000));
      const block = attacker.block(CHAT_HEADERS);
      await flood(attacker, (iteration) => {
        const id = 2 * iteration + 1;
        return Buffer.concat([
          encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, block),
          ...Array.from({ length: 4 }, () => encodeFrame(FrameType.DATA, 0, id, part)),
        ]);
      });
      await assertEnhanceYourCalm(attacker, /too much request data/);
      await callsEnded(toy);
    },
    [busyHandler],
  );
});

test("small DATA: queued empty messages are charged their overhead", () =>
  attack(
    async ({ attacker }) => {
      const block = attacker.block(CHAT_HEADERS);
      const emptyMessages = Buffer.alloc(5 * 3000);
      await flood(attacker, (iteration) => {
        const id = 2 * iteration + 1;
        const data = encodeFrame(FrameType.DATA, 0, id, emptyMessages);
        const headers = encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, block);
        return Buffer.concat([headers, data, data, data, data]);
      });
      await assertEnhanceYourCalm(attacker, /too much request data/);
    },
    [busyHandler],
  ));

test("concurrent large messages get extra window one after another, and all complete", async () => {
  const size = 4 * 1024 * 1024;
  const toy = await startToyServer([unary(Toy.echo, (request) => String(request.length))], {
    receiveBytesMax: size,
  });
  const replies = Array.from({ length: 8 }, () =>
    callUnary(toy.client, Toy.echo.path, Buffer.alloc(size, 97)),
  );
  for (const reply of await Promise.all(replies)) assert.equal(reply.response, String(size));
});

test("large requests whose handlers wait for each other do not count as incomplete", async () => {
  const CALLS = 60;
  const size = 1_200_000;
  assert.ok(CALLS * size > limits.BUFFERED_REQUEST_BYTES_MAX + size);
  const all = Promise.withResolvers<string>();
  let running = 0;
  const slow = unary(Toy.echo, () => {
    running += 1;
    if (running === CALLS) all.resolve("together");
    return all.promise;
  });
  const toy = await startToyServer([openEnded(slow)], { receiveBytesMax: size });
  const request = Buffer.alloc(size, 97);
  const responses = Array.from({ length: CALLS }, () =>
    callUnary(toy.client, Toy.echo.path, request),
  );
  for (const { response } of await Promise.all(responses)) assert.equal(response, "together");
  await toy.close();
  assert.equal(toy.server.retainedBytes, 0);
});

/** Fills each open stream with 60 KiB that its handler does not consume. */
function fillStreams(client: RawClient, from: number, to: number): void {
  const part = grpcMessage(Buffer.alloc(15 * KIB));
  for (let index = from; index < to; index++) {
    const id = 2 * index + 1;
    for (let sent = 0; sent < 4; sent++) client.data(id, part, false);
  }
}

test("under memory pressure, large connections get no new streams and the largest is closed", () =>
  attack(
    async ({ attacker: modest, toy, checkBystander }) => {
      const MIB = 1024 * KIB;
      const greedy = await RawClient.open(toy.port);
      for (let index = 0; index < 120; index++) {
        modest.headers(2 * index + 1, CHAT_HEADERS);
        greedy.headers(2 * index + 1, CHAT_HEADERS);
      }
      fillStreams(modest, 0, 50);
      fillStreams(greedy, 0, 60);
      await Promise.all([modest.roundTrip(), greedy.roundTrip()]);
      assert.ok(toy.server.retainedBytes > 6 * MIB);
      modest.headers(1001, CHAT_HEADERS);
      greedy.headers(1001, CHAT_HEADERS);
      assert.equal(await modest.waitForReset(1001), Http2Code.REFUSED_STREAM);
      assert.equal(await greedy.waitForReset(1001), Http2Code.REFUSED_STREAM);
      await checkBystander();
      fillStreams(greedy, 60, 100);
      await assertEnhanceYourCalm(greedy, /out of memory/);
      await modest.roundTrip();
      assert.ok(toy.server.retainedBytes < 6 * MIB);
      // The memory of the closed connection is available to the other.
      modest.headers(1003, CHAT_HEADERS);
      modest.headers(1005, UNKNOWN_METHOD_HEADERS);
      assert.equal((await modest.waitForTrailers(1005))["grpc-status"], "12");
    },
    [busyHandler],
    { memoryBytesMax: 8 * 1024 * KIB },
  ));

test("requests count until their handlers return, even after their connection has closed", async () => {
  const release = Promise.withResolvers<string>();
  let started = 0;
  const slow = unary(Toy.echo, () => {
    started += 1;
    return release.promise;
  });
  const toy = await startToyServer([slow]);
  const client = await RawClient.open(toy.port);
  for (let id = 1; id < 20; id += 2) client.call(id, "x".repeat(10_000));
  await client.roundTrip();
  assert.equal(started, 10);
  await client.close();
  while (toy.server.openCalls > 0) await nextIteration();
  assert.equal(toy.server.retainedBytes, 100_000);
  release.resolve("");
  await nextIteration();
  assert.equal(toy.server.retainedBytes, 0);
});
