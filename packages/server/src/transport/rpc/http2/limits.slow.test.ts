/**
 * Exercises every limit in limits.ts over a real socket. The attacker's connection must end as specified, and
 * a concurrent well-behaved connection must be unaffected.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { bidi, type Call, unary } from "../service.ts";
import { assertEnhanceYourCalm, attack, flood } from "../testing/attack.ts";
import { GRPC_HEADERS, grpcMessage, type ReceivedFrame, RawClient } from "../testing/raw-client.ts";
import { startToyServer, Toy } from "../testing/toy-service.ts";
import { Http2Code } from "./error-codes.ts";
import {
  encodeFrame,
  encodeRstStream,
  encodeSettings,
  encodeWindowUpdate,
  Flag,
  FrameType,
} from "./frames.ts";
import * as limits from "./limits.ts";
import { Setting } from "./settings.ts";

const echo = unary(Toy.echo, (request) => request);
const FLOOD_RESETS = 2 * limits.RESET_FLOOD_BURST;
const hang = new Promise<void>(() => undefined);

test("rapid reset: abandoned handlers are bounded", () => {
  const canceled: Call[] = [];
  let running = 0;
  const hangingHandler = unary(Toy.echo, (_request, call) => {
    running += 1;
    call.onCancel(() => canceled.push(call));
    return new Promise<string>(() => undefined);
  });
  return attack(
    async ({ attacker }) => {
      const block = attacker.block(GRPC_HEADERS);
      await flood(attacker, (iteration) => {
        const id = 2 * iteration + 1;
        return Buffer.concat([
          encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, block),
          encodeFrame(FrameType.DATA, Flag.END_STREAM, id, grpcMessage("x")),
          encodeRstStream(id, Http2Code.CANCEL),
        ]);
      });
      await attacker.roundTrip();
      assert.equal(running, limits.ABANDONED_HANDLERS_MAX);
      assert.equal(canceled.length, running);
    },
    [hangingHandler],
    { hungBytes: limits.ABANDONED_HANDLERS_MAX },
  );
});

test("a call waits for the handlers that its connection has abandoned, and then succeeds", () => {
  const release = Promise.withResolvers<string>();
  let started = 0;
  const slow = unary(Toy.echo, () => {
    started += 1;
    return release.promise;
  });
  return attack(
    async ({ attacker: client, clock }) => {
      const lastId = 2 * limits.ABANDONED_HANDLERS_MAX + 1;
      for (let id = 1; id < lastId; id += 2) {
        client.call(id, "canceled");
        client.write(encodeRstStream(id, Http2Code.CANCEL));
      }
      client.call(lastId, "wanted");
      await client.roundTrip();
      clock.advance(limits.RAPID_RESET_MS);
      await client.roundTrip();
      assert.equal(started, limits.ABANDONED_HANDLERS_MAX);
      release.resolve("done");
      await client.roundTrip();
      clock.advance(limits.RAPID_RESET_MS);
      assert.equal((await client.waitForTrailers(lastId))["grpc-status"], "0");
    },
    [slow],
  );
});

test("frames that were in flight when their calls were rejected keep the connection", () =>
  attack(async ({ attacker: client }) => {
    const block = client.block({ ...GRPC_HEADERS, ":path": "/toy.Toy/Nope" });
    const batch = 500;
    let nextId = 1;
    for (let calls = 0; calls <= limits.GLITCHES_BURST; calls += batch) {
      const ids = Array.from({ length: batch }, () => (nextId += 2));
      const frames = [
        ...ids.map((id) => encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, block)),
        ...ids.map((id) => encodeFrame(FrameType.DATA, 0, id, grpcMessage("x"))),
        ...ids.map((id) => encodeRstStream(id, Http2Code.CANCEL)),
      ];
      client.write(Buffer.concat(frames));
      await client.roundTrip();
      client.frames.length = 0;
    }
    client.call(nextId + 2, "x");
    assert.equal((await client.waitForTrailers(nextId + 2))["grpc-status"], "0");
  }));

test("resetting streams before sending their request closes the connection", () =>
  attack(async ({ attacker }) => {
    const block = attacker.block(GRPC_HEADERS);
    await flood(
      attacker,
      (iteration) => {
        const id = 2 * iteration + 1;
        return Buffer.concat([
          encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, block),
          encodeRstStream(id, Http2Code.CANCEL),
        ]);
      },
      FLOOD_RESETS,
    );
    await assertEnhanceYourCalm(attacker, /too many resets/);
  }));

test("resetting calls whose response is blocked on flow control closes the connection", () =>
  attack(async ({ attacker }) => {
    attacker.write(encodeSettings([[Setting.INITIAL_WINDOW_SIZE, 0]]));
    const block = attacker.block(GRPC_HEADERS);
    await flood(
      attacker,
      (iteration) => {
        const id = 2 * iteration + 1;
        return Buffer.concat([
          encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, block),
          encodeFrame(FrameType.DATA, Flag.END_STREAM, id, grpcMessage("x")),
          encodeRstStream(id, Http2Code.CANCEL),
        ]);
      },
      FLOOD_RESETS,
    );
    await assertEnhanceYourCalm(attacker, /too many resets/);
  }));

/** Responds to each message immediately. */
const chat = bidi(Toy.chat, (_call, sink) => ({
  onMessage: (request) => void sink.write(request),
  onEnd: () => sink.end(),
}));
const CHAT_HEADERS = { ...GRPC_HEADERS, ":path": Toy.chat.path };

test("resetting streams without waiting for their response closes the connection", () =>
  attack(
    async ({ attacker }) => {
      const block = attacker.block(CHAT_HEADERS);
      await flood(
        attacker,
        (iteration) => {
          const id = 2 * iteration + 1;
          return Buffer.concat([
            encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, block),
            encodeFrame(FrameType.DATA, 0, id, grpcMessage("x")),
            encodeRstStream(id, Http2Code.CANCEL),
          ]);
        },
        FLOOD_RESETS,
      );
      await assertEnhanceYourCalm(attacker, /too many resets/);
    },
    [echo, chat],
  ));

test("a client that cancels many calls is slowed down for a while, and keeps its connection", () => {
  const handled: string[] = [];
  const reasons: string[] = [];
  const recordingEcho = unary(Toy.echo, (request) => {
    handled.push(request);
    return request;
  });
  return attack(
    async ({ attacker: client, clock, checkBystander }) => {
      let lastId = -1;
      const call = (text: string, headers = {}): number => {
        client.call((lastId += 2), text, { ...GRPC_HEADERS, ...headers });
        return lastId;
      };
      const statusOf = async (id: number) => (await client.waitForTrailers(id))["grpc-status"];
      for (let count = 0; count <= limits.RESETS_BURST; count++) {
        client.send(FrameType.HEADERS, Flag.END_HEADERS, (lastId += 2), client.block(GRPC_HEADERS));
        client.write(encodeRstStream(lastId, Http2Code.CANCEL));
      }
      client.write(encodeRstStream(call("canceled"), Http2Code.CANCEL));
      const delayed = [
        call("delayed"),
        call("streamed", CHAT_HEADERS),
        call("expired", { "grpc-timeout": "50m" }),
      ];
      await client.roundTrip();
      await checkBystander();
      assert.equal(handled.length, 0);
      clock.advance(limits.RAPID_RESET_MS);
      for (const [index, id] of delayed.entries()) {
        assert.equal(await statusOf(id), ["0", "0", "4"][index]);
      }
      for (let count = 0; count < 100; count++) {
        client.write(encodeRstStream(call("canceled"), Http2Code.CANCEL));
      }
      await client.roundTrip();
      clock.advance(limits.SLOWDOWN_MS - limits.RAPID_RESET_MS);
      assert.equal(await statusOf(call("prompt")), "0");
      assert.deepEqual(handled, ["delayed", "prompt"]);
      assert.deepEqual(reasons, ["cancellations"]);
    },
    [recordingEcho, chat],
    { onRejection: (reason) => reasons.push(reason) },
  );
});

test("a thousand cancellations per second that arrive after the response keep the connection", () =>
  attack(async ({ attacker: client, clock }) => {
    for (let id = 1; id < 40; id += 2) {
      client.call(id, "x");
      assert.equal((await client.waitForTrailers(id))["grpc-status"], "0");
      clock.advance(1000);
      client.write(Buffer.concat(Array<Buffer>(1000).fill(encodeRstStream(id, Http2Code.CANCEL))));
    }
  }));

/** The ways in which a client can end a stream once it has its response. */
const STREAM_ENDINGS: [what: string, frames: (id: number) => Uint8Array[]][] = [
  ["cancel a stream", (id) => [encodeRstStream(id, Http2Code.CANCEL)]],
  [
    "end their request and cancel",
    (id) => [
      encodeFrame(FrameType.DATA, Flag.END_STREAM, id, Buffer.alloc(0)),
      encodeRstStream(id, Http2Code.CANCEL),
    ],
  ],
];

for (const [what, ending] of STREAM_ENDINGS) {
  test(`rapid reset: clients may ${what} once they have their response`, () =>
    attack(
      async ({ attacker }) => {
        const block = attacker.block(CHAT_HEADERS);
        const count = limits.RESETS_BURST * 2;
        for (let id = 1; id < 2 * count; id += 2) {
          attacker.write(
            Buffer.concat([
              ...(id > 1 ? ending(id - 2) : []),
              encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, block),
              encodeFrame(FrameType.DATA, 0, id, grpcMessage("x")),
            ]),
          );
          // Drop earlier frames, so that they are not searched again.
          attacker.frames.length = 0;
          await attacker.waitForFrame(
            ({ type, streamId }) => type === FrameType.DATA && streamId === id,
          );
          const ends = attacker.frames.filter(({ flags }) => (flags & Flag.END_STREAM) !== 0);
          assert.deepEqual(ends, [], "the server sent trailers on a reset stream");
        }
      },
      [echo, chat],
    ));
}

test("rapid reset: clients may cancel calls that took too long", () => {
  const count = limits.RESETS_BURST * 2;
  const hangingHandler = unary(Toy.echo, () => new Promise<string>(() => undefined));
  return attack(
    async ({ attacker, clock, checkBystander }) => {
      const ids = Array.from({ length: count }, (_none, iteration) => 2 * iteration + 1);
      for (const id of ids) attacker.call(id, "x");
      await attacker.roundTrip();
      clock.advance(limits.RAPID_RESET_MS);
      for (const id of ids) attacker.write(encodeRstStream(id, Http2Code.CANCEL));
      await attacker.roundTrip();
      attacker.call(2 * count + 1, "x", { ...GRPC_HEADERS, ":path": "/toy.Toy/Nope" });
      assert.equal((await attacker.waitForTrailers(2 * count + 1))["grpc-status"], "12");
      await checkBystander();
    },
    [hangingHandler],
    { hungBytes: count },
  );
});

/**
 * Client errors that make the server reset an open stream. `body` says whether the request has ended before the frame
 * is sent.
 */
const RESET_TRIGGERS: [what: string, body: "open" | "ended", frame: (id: number) => Buffer][] = [
  ["a window update of nothing", "open", (id) => encodeWindowUpdate(id, 0)],
  ["a window that overflows", "open", (id) => encodeWindowUpdate(id, 0x7fff_ffff)],
  [
    "more data than content-length announced",
    "open",
    (id) => encodeFrame(FrameType.DATA, 0, id, Buffer.from("xx")),
  ],
  [
    "a second header block that does not end the stream",
    "open",
    (id) => encodeFrame(FrameType.HEADERS, Flag.END_HEADERS, id, Buffer.alloc(0)),
  ],
  [
    "trailers with a pseudo-header",
    "open",
    (id) =>
      encodeFrame(FrameType.HEADERS, Flag.END_HEADERS | Flag.END_STREAM, id, Buffer.from([0x83])),
  ],
  [
    "data after the end",
    "ended",
    (id) => encodeFrame(FrameType.DATA, Flag.END_STREAM, id, Buffer.from("x")),
  ],
];

for (const [what, body, frame] of RESET_TRIGGERS) {
  test(`MadeYouReset: repeating ${what} closes the connection`, () =>
    attack(async ({ attacker }) => {
      const isEnded = body === "ended";
      const block = attacker.block({
        ...GRPC_HEADERS,
        ...(isEnded ? {} : { "content-length": "1" }),
      });
      await flood(attacker, (iteration) => {
        const id = 2 * iteration + 1;
        const flags = Flag.END_HEADERS | (isEnded ? Flag.END_STREAM : 0);
        return Buffer.concat([encodeFrame(FrameType.HEADERS, flags, id, block), frame(id)]);
      });
      await assertEnhanceYourCalm(attacker, /too many resets/);
    }));
}

test("MadeYouReset: running handlers are counted regardless of which side reset their stream", () => {
  let running = 0;
  const hangingHandler = unary(Toy.echo, () => {
    running += 1;
    return new Promise<string>(() => undefined);
  });
  return attack(
    async ({ attacker }) => {
      const block = attacker.block(GRPC_HEADERS);
      for (let iteration = 0; iteration < 500; iteration++) {
        const id = 2 * iteration + 1;
        attacker.send(FrameType.HEADERS, Flag.END_HEADERS, id, block);
        attacker.data(id, grpcMessage("x"));
        attacker.write(encodeWindowUpdate(id, 0));
      }
      await attacker.roundTrip();
      assert.equal(running, limits.ABANDONED_HANDLERS_MAX);
    },
    [hangingHandler],
    { hungBytes: limits.ABANDONED_HANDLERS_MAX },
  );
});

test("too many CONTINUATION frames close the connection", () =>
  attack(async ({ attacker }) => {
    attacker.send(FrameType.HEADERS, 0, 1, attacker.block(GRPC_HEADERS));
    await flood(attacker, () => encodeFrame(FrameType.CONTINUATION, 0, 1, Buffer.alloc(0)));
    await assertEnhanceYourCalm(attacker, /too many CONTINUATION/);
  }));

test("an oversized header block closes the connection", () =>
  attack(async ({ attacker }) => {
    attacker.send(FrameType.HEADERS, 0, 1, Buffer.alloc(16_384));
    await flood(attacker, () => encodeFrame(FrameType.CONTINUATION, 0, 1, Buffer.alloc(16_384)));
    await assertEnhanceYourCalm(attacker, /header block too large/);
  }));

test("an unfinished header block closes the connection after the timeout", () =>
  attack(async ({ attacker, clock }) => {
    attacker.send(FrameType.SETTINGS, 0, 0);
    attacker.send(FrameType.HEADERS, 0, 1, attacker.block(GRPC_HEADERS));
    const isAck = ({ type, flags }: ReceivedFrame): boolean =>
      type === FrameType.SETTINGS && flags === Flag.ACK;
    // The other ack is for the SETTINGS sent with the preface.
    await attacker.waitForFrame(() => attacker.frames.filter(isAck).length === 2);
    clock.advance(limits.HEADER_BLOCK_TIMEOUT_MS);
    await assertEnhanceYourCalm(attacker, /takes too long/);
  }));

test("metadata over the limit is rejected without closing the connection", () =>
  attack(
    async ({ attacker }) => {
      attacker.call(1, "long", { ...GRPC_HEADERS, "x-long": "v".repeat(60_000) });
      assert.equal((await attacker.waitForTrailers(1))["grpc-status"], "0");
      const tooLong = { "x-long": "v".repeat(limits.HEADER_LIST_BYTES_MAX) };
      const many = Array.from({ length: limits.HEADER_FIELDS_MAX }, (_, index) => [
        `x-${index}`,
        "",
      ]);
      attacker.headers(3, { ...GRPC_HEADERS, ...tooLong }, Flag.END_STREAM);
      attacker.headers(5, { ...GRPC_HEADERS, ...Object.fromEntries(many) }, Flag.END_STREAM);
      for (const id of [3, 5]) {
        const fields = await attacker.waitForTrailers(id);
        assert.deepEqual([fields[":status"], fields["grpc-status"]], ["200", "8"]);
        assert.match(fields["grpc-message"] ?? "", /^received metadata larger than max/);
      }
      attacker.headers(7, { ":method": "GET", ":scheme": "http", ":path": "/", ...tooLong });
      assert.equal((await attacker.waitForTrailers(7))[":status"], "431");
    },
    [echo],
  ));

test("large metadata: fields beyond the limit still enter the dynamic table", () => {
  let seen: string | undefined;
  const inspectingHandler = unary(Toy.echo, (request, call) => {
    seen = call.get("x-after");
    return request;
  });
  return attack(
    async ({ attacker }) => {
      const long = { ...GRPC_HEADERS, "x-long": "v".repeat(limits.HEADER_LIST_BYTES_MAX) };
      const indexed = Buffer.from("\x40\x07x-after\x04kept", "latin1");
      const newest = Buffer.from([0x80 | 62]);
      attacker.sendBlock(1, Buffer.concat([attacker.block(long), indexed]), Flag.END_STREAM);
      attacker.sendBlock(3, Buffer.concat([attacker.block(GRPC_HEADERS), newest]));
      attacker.data(3, grpcMessage("x"));
      assert.equal((await attacker.waitForTrailers(1))["grpc-status"], "8");
      assert.equal((await attacker.waitForTrailers(3))["grpc-status"], "0");
      assert.equal(seen, "kept");
    },
    [inspectingHandler],
  );
});

test("an HPACK bomb of references to a large entry closes the connection", () =>
  attack(async ({ attacker }) => {
    const name = Buffer.concat([Buffer.from([0x40, 1]), Buffer.from("a")]);
    const value = Buffer.concat([Buffer.from([0x7f, 0xa1, 0x1d]), Buffer.alloc(3872, 0x61)]);
    const bomb = Buffer.concat([name, value, Buffer.alloc(12_000, 0xbe)]);
    attacker.send(FrameType.HEADERS, Flag.END_HEADERS, 1, bomb);
    await assertEnhanceYourCalm(attacker, /header list too large/);
  }));

test("an HPACK bomb of many references to a small entry closes the connection", () =>
  attack(async ({ attacker }) => {
    attacker.send(FrameType.HEADERS, Flag.END_HEADERS, 1, Buffer.alloc(16_000, 0x82));
    await assertEnhanceYourCalm(attacker, /header list too large/);
  }));

test("streams over the concurrency limit are refused, and accepted again once others close", async () => {
  const toy = await startToyServer(
    [
      bidi(Toy.chat, (call) => {
        call.sendInitialMetadata();
        return { onMessage: () => undefined, onEnd: () => undefined };
      }),
      echo,
    ],
    { concurrentStreamsMax: 2 },
  );
  const client = await RawClient.open(toy.port);
  const chat = { ...GRPC_HEADERS, ":path": Toy.chat.path };
  for (const id of [1, 3, 5]) client.headers(id, chat);
  assert.equal(await client.waitForReset(5), Http2Code.REFUSED_STREAM);
  client.write(encodeRstStream(1, Http2Code.CANCEL));
  client.call(7, "accepted");
  assert.equal((await client.waitForTrailers(7))["grpc-status"], "0");
});

test("a SETTINGS flood closes the connection", () =>
  attack(async ({ attacker }) => {
    const settings = encodeFrame(FrameType.SETTINGS, 0, 0, Buffer.alloc(0));
    await flood(attacker, () => settings);
    await assertEnhanceYourCalm(attacker, /too many settings/);
  }));

test("a SETTINGS frame with too many entries closes the connection", () =>
  attack(async ({ attacker }) => {
    const payload = Buffer.alloc(6 * (limits.SETTINGS_ENTRIES_MAX + 1));
    attacker.send(FrameType.SETTINGS, 0, 0, payload);
    await assertEnhanceYourCalm(attacker, /too many settings/);
  }));

test("a PRIORITY flood closes the connection", () =>
  attack(async ({ attacker }) => {
    const batch = Buffer.concat(
      Array.from({ length: 100 }, () => encodeFrame(FrameType.PRIORITY, 0, 1, Buffer.alloc(5))),
    );
    await flood(attacker, () => batch);
    await assertEnhanceYourCalm(attacker, /useless/);
  }));

test("a PING flood closes the connection", () =>
  attack(async ({ attacker }) => {
    await flood(attacker, () => encodeFrame(FrameType.PING, 0, 0, Buffer.alloc(8)));
    await assertEnhanceYourCalm(attacker, /^too_many_pings$/);
  }));

test("pings at the permitted rate with a stream open are not a flood", () =>
  attack(
    async ({ attacker, clock }) => {
      attacker.headers(1, { ...GRPC_HEADERS, ":path": Toy.chat.path });
      for (let iteration = 0; iteration < 10; iteration++) {
        clock.advance(5_000);
        await attacker.roundTrip();
      }
      for (let iteration = 0; iteration < 2; iteration++) await attacker.roundTrip();
      attacker.send(FrameType.PING, 0, 0, Buffer.alloc(8));
      await assertEnhanceYourCalm(attacker, /^too_many_pings$/);
    },
    [bidi(Toy.chat, () => ({ onMessage: () => undefined, onEnd: () => undefined }))],
  ));

test("a PING flood closes the connection without a minimum interval", () =>
  attack(
    async ({ attacker }) => {
      await flood(attacker, () => encodeFrame(FrameType.PING, 0, 0, Buffer.alloc(8)));
      await assertEnhanceYourCalm(attacker, /^too_many_pings$/);
    },
    [echo],
    { keepaliveMinIntervalMs: 0 },
  ));

test("pings without a stream, of which a stall delays some, keep the connection", () =>
  attack(async ({ attacker: client, clock }) => {
    for (let iteration = 0; iteration < 10; iteration++) {
      clock.advance(iteration % 2 === 0 ? 9_000 : 3_000);
      client.frames.length = 0;
      await client.roundTrip();
    }
    client.call(1, "x");
    assert.equal((await client.waitForTrailers(1))["grpc-status"], "0");
  }));

test("an empty DATA frame after each piece of a request keeps the connection", () =>
  attack(async ({ attacker: client }) => {
    client.headers(1);
    for (const byte of grpcMessage("x".repeat(2 * limits.EMPTY_DATA_MAX))) {
      client.data(1, Buffer.of(byte), false);
      client.data(1, Buffer.alloc(0), false);
    }
    client.data(1, Buffer.alloc(0));
    assert.equal((await client.waitForTrailers(1))["grpc-status"], "0");
  }));

test("a flood of empty DATA frames closes the connection", () =>
  attack(async ({ attacker }) => {
    attacker.headers(1);
    await flood(attacker, () => encodeFrame(FrameType.DATA, 0, 1, Buffer.alloc(0)));
    await assertEnhanceYourCalm(attacker, /empty frames/);
  }));

test("a flood of padding-only DATA frames closes the connection", () =>
  attack(async ({ attacker }) => {
    attacker.headers(1);
    const padding = Buffer.alloc(101);
    padding[0] = 100;
    await flood(attacker, () => encodeFrame(FrameType.DATA, Flag.PADDED, 1, padding));
    await assertEnhanceYourCalm(attacker, /empty frames/);
  }));

test("a WINDOW_UPDATE flood closes the connection", () =>
  attack(async ({ attacker }) => {
    await flood(attacker, () => encodeWindowUpdate(0, 1));
    await assertEnhanceYourCalm(attacker, /window updates/);
  }));

test("a body that exceeds the stream's window resets the stream", () =>
  attack(
    async ({ attacker }) => {
      attacker.headers(1, { ...GRPC_HEADERS, ":path": Toy.chat.path });
      const message = grpcMessage(Buffer.alloc(16_000));
      for (let sent = 0; sent <= limits.STREAM_WINDOW_BYTES; sent += message.length) {
        attacker.data(1, message, false);
      }
      assert.equal(await attacker.waitForReset(1), Http2Code.FLOW_CONTROL_ERROR);
    },
    [bidi(Toy.chat, () => ({ onMessage: () => hang, onEnd: () => undefined }))],
    { hungBytes: 16_000 },
  ));

test("the peer's small window and header table are respected", async () => {
  const toy = await startToyServer([unary(Toy.echo, () => "y".repeat(100))]);
  const client = await RawClient.open(toy.port, [
    [Setting.INITIAL_WINDOW_SIZE, 10],
    [Setting.HEADER_TABLE_SIZE, 0],
  ]);
  client.call(1, "x");
  await client.roundTrip();
  const data = client.frames.filter(({ type }) => type === FrameType.DATA);
  assert.deepEqual(
    data.map(({ payload }) => payload.length),
    [10],
  );
  client.send(FrameType.SETTINGS, 0, 0, Buffer.from([0, Setting.INITIAL_WINDOW_SIZE, 0, 0, 0, 20]));
  client.write(encodeWindowUpdate(1, 1000));
  assert.equal((await client.waitForTrailers(1))["grpc-status"], "0");
  const total = client.frames.filter(({ type }) => type === FrameType.DATA);
  assert.equal(Buffer.concat(total.map(({ payload }) => payload)).length, 105);
});
