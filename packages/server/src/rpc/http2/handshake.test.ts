/** Clients that connect and do not send their preface or SETTINGS. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { test } from "node:test";
import { attack } from "../testing/attack.ts";
import { RawClient } from "../testing/raw-client.ts";
import { Http2Code } from "./error-codes.ts";
import { FrameType, PREFACE } from "./frames.ts";
import { PENDING_CONNECTIONS_MAX, PREFACE_TIMEOUT_MS } from "./limits.ts";

test("an unresponsive client times out after ten seconds, both before and after the preface", () =>
  attack(async ({ toy, clock }) => {
    const mute = connect(toy.port, "127.0.0.1");
    await once(mute, "connect");
    const half = connect(toy.port, "127.0.0.1");
    half.write(PREFACE);
    const client = new RawClient(half);
    await client.waitForFrame(({ type }) => type === FrameType.SETTINGS);
    const closed = Promise.all([once(mute.resume(), "close"), client.goaway()]);
    clock.advance(PREFACE_TIMEOUT_MS);
    const [, goaway] = await closed;
    assert.equal(goaway.code, Http2Code.SETTINGS_TIMEOUT);
  }));

test("with too many connections awaiting a preface, a new client evicts the oldest", () =>
  attack(async ({ toy, checkBystander }) => {
    const mute: Socket[] = [];
    // Connect in batches: the accept backlog holds only a few hundred connections, and the rest are dropped
    // or reordered.
    while (mute.length < PENDING_CONNECTIONS_MAX) {
      const socket = connect(toy.port, "127.0.0.1");
      mute.push(socket);
      if (mute.length % 100 === 0) await once(socket, "connect");
    }
    const last = mute.filter((socket) => socket.connecting);
    await Promise.all(last.map((socket) => once(socket, "connect")));
    const oldestClosed = once(mute[0]!.resume(), "close");
    const late = await RawClient.open(toy.port);
    late.call(1, "x");
    assert.equal((await late.trailers(1))["grpc-status"], "0");
    await Promise.all([oldestClosed, late.close(), checkBystander()]);
    for (const socket of mute) socket.destroy();
  }));
