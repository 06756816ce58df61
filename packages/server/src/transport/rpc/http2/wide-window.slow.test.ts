import assert from "node:assert/strict";
import { test } from "node:test";
import { getUint32 } from "../../../base/lib/bytes.ts";
import { bidi, unary } from "../service.ts";
import { type Attack, attack } from "../testing/attack.ts";
import { GRPC_HEADERS, grpcMessage, RawClient } from "../testing/raw-client.ts";
import { Toy } from "../testing/toy-service.ts";
import { Http2Code } from "./error-codes.ts";
import { Flag, FrameType } from "./frames.ts";
import { FRAME_BYTES_MAX, STREAM_WINDOW_BYTES, WIDE_WINDOW_BYTES } from "./limits.ts";
import { Setting } from "./settings.ts";

const MIB = 1024 * 1024;
const LARGE = grpcMessage(Buffer.alloc(MIB));
const METHODS = [
  unary(Toy.echo, () => ""),
  bidi(Toy.chat, () => ({ onMessage: () => undefined, onEnd: () => undefined })),
];

function withServer(body: (attack: Attack) => Promise<void>, memoryMiB = 1024): Promise<void> {
  return attack(body, METHODS, {
    receiveBytesMax: 2 * MIB,
    memoryBytesMax: memoryMiB * MIB,
    keepaliveMinIntervalMs: 0,
  });
}

function acknowledge(client: RawClient): Promise<void> {
  client.send(FrameType.SETTINGS, Flag.ACK, 0);
  return client.roundTrip();
}

async function connect({ toy, clock }: Attack, roundTripMs: number): Promise<RawClient> {
  const client = await RawClient.open(toy.port);
  await client.roundTrip();
  clock.advance(roundTripMs);
  await acknowledge(client);
  return client;
}

function sendData(client: RawClient, id: number, bytes: Buffer): void {
  for (let start = 0; start < bytes.length; start += FRAME_BYTES_MAX) {
    client.data(id, bytes.subarray(start, start + FRAME_BYTES_MAX), false);
  }
}

/** Sends the rest of `LARGE`, and resolves to the call's status. */
async function finish(client: RawClient, id: number, start: number): Promise<string | undefined> {
  sendData(client, id, LARGE.subarray(start));
  client.data(id, Buffer.alloc(0));
  return (await client.waitForTrailers(id))["grpc-status"];
}

function waitForWindow(client: RawClient, id: number): Promise<unknown> {
  return client.waitForFrame(
    ({ type, streamId }) => type === FrameType.WINDOW_UPDATE && streamId === id,
  );
}

async function callWithinDefaultWindow(client: RawClient, id: number): Promise<void> {
  client.headers(id);
  sendData(client, id, LARGE.subarray(0, STREAM_WINDOW_BYTES));
  await waitForWindow(client, id);
  assert.equal(await finish(client, id, STREAM_WINDOW_BYTES), "0");
}

/** The initial windows that the server has announced. */
async function getWindows(client: RawClient): Promise<number[]> {
  await client.roundTrip();
  return client.frames
    .filter(({ type, payload }) => type === FrameType.SETTINGS && payload.length > 0)
    .filter(({ payload }) => payload[1] === Setting.INITIAL_WINDOW_SIZE)
    .map(({ payload }) => getUint32(payload, 2));
}

test("after one large message, a distant client needs no round trip for the next", () =>
  withServer(async (server) => {
    const [near, distant] = [await connect(server, 1), await connect(server, 400)];
    for (const client of [near, distant]) await callWithinDefaultWindow(client, 1);
    assert.deepEqual(await getWindows(near), []);
    assert.deepEqual(await getWindows(distant), [WIDE_WINDOW_BYTES]);
    distant.headers(3);
    assert.equal(await finish(distant, 3, 0), "0");
    await Promise.all([near.close(), distant.close()]);
  }));

test("a distant client's stream of small messages gets a wide window", () =>
  withServer(async (server) => {
    const client = await connect(server, 400);
    client.headers(1, { ...GRPC_HEADERS, ":path": Toy.chat.path });
    const burst = Buffer.concat(Array<Buffer>(40).fill(grpcMessage(Buffer.alloc(1000))));
    for (let round = 0; round < 2; round++) {
      sendData(client, 1, burst);
      await client.roundTrip();
      server.clock.advance(400);
    }
    assert.deepEqual(await getWindows(client), [WIDE_WINDOW_BYTES]);
    await client.close();
  }));

const SENT_BYTES = 150_000;

/** Starts so many messages in a wide window that the server restores the default one, and acknowledges that. */
async function exhaustWideWindow(server: Attack): Promise<{ client: RawClient; ids: number[] }> {
  const client = await connect(server, 400);
  await callWithinDefaultWindow(client, 1);
  await acknowledge(client);
  const ids = Array.from({ length: 100 }, (_, index) => 3 + 2 * index);
  for (const id of ids) {
    client.headers(id);
    sendData(client, id, LARGE.subarray(0, SENT_BYTES));
  }
  assert.deepEqual(await getWindows(client), [WIDE_WINDOW_BYTES, STREAM_WINDOW_BYTES]);
  await acknowledge(client);
  return { client, ids };
}

test("many incomplete messages restore the default window, and all of them complete", () =>
  withServer(async (server) => {
    const { client, ids } = await exhaustWideWindow(server);
    for (const id of ids) {
      await waitForWindow(client, id);
      assert.equal(await finish(client, id, SENT_BYTES), "0");
    }
    await client.close();
  }));

test("a message that began in a wide window may end without waiting, but a later one may not", () =>
  withServer(async (server) => {
    const { client, ids } = await exhaustWideWindow(server);
    const lastId = ids.at(-1)!;
    assert.equal(await finish(client, lastId, SENT_BYTES), "0");
    client.headers(lastId + 2);
    sendData(client, lastId + 2, LARGE.subarray(0, STREAM_WINDOW_BYTES + 1));
    assert.equal(await client.waitForReset(lastId + 2), Http2Code.FLOW_CONTROL_ERROR);
    await client.close();
  }));

test("a message that ends beyond the restored window gets window for its half-close", () =>
  withServer(async (server) => {
    const { client, ids } = await exhaustWideWindow(server);
    const lastId = ids.at(-1)!;
    sendData(client, lastId, LARGE.subarray(SENT_BYTES));
    await client.roundTrip();
    const granted = client.frames
      .filter(({ type, streamId }) => type === FrameType.WINDOW_UPDATE && streamId === lastId)
      .reduce((sum, { payload }) => sum + getUint32(payload, 0), STREAM_WINDOW_BYTES);
    assert.equal(granted, LARGE.length + 1);
    await client.close();
  }));

test("the memory budget limits wide windows, and an idle connection gives up its own", () =>
  withServer(async (server) => {
    const [first, second] = [await connect(server, 400), await connect(server, 400)];
    for (const client of [first, second]) await callWithinDefaultWindow(client, 1);
    assert.deepEqual(await getWindows(second), []);
    await acknowledge(first);
    server.clock.advance(60_000);
    assert.deepEqual(await getWindows(first), [WIDE_WINDOW_BYTES, STREAM_WINDOW_BYTES]);
    await acknowledge(first);
    await callWithinDefaultWindow(second, 3);
    assert.deepEqual(await getWindows(second), [WIDE_WINDOW_BYTES]);
    await Promise.all([first.close(), second.close()]);
  }, 32));
