import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type IncomingHttpHeaders } from "node:http2";
import { test } from "node:test";
import { PREFIX_BYTES } from "../message-reader.ts";
import { serverStream, unary } from "../service.ts";
import { attack } from "../testing/attack.ts";
import { GRPC_HEADERS, grpcMessage } from "../testing/raw-client.ts";
import { startToyServer, Toy } from "../testing/toy-service.ts";
import { Http2Code } from "./error-codes.ts";
import { encodeRstStream, FrameType } from "./frames.ts";
import {
  ABANDONED_HANDLERS_MAX,
  FRAME_BYTES_MAX,
  RAPID_RESET_MS,
  STREAM_WINDOW_BYTES,
} from "./limits.ts";

const METHODS = [
  unary(Toy.echo, () => ""),
  serverStream(Toy.count, (_request, _call, sink) => sink.end()),
];

for (const { path } of [Toy.echo, Toy.count]) {
  test(`Node.js can half-close ${path} after a message that used all of its window`, async (t) => {
    const toy = await startToyServer(METHODS, { receiveBytesMax: 2 ** 20 });
    const session = connect(`http://127.0.0.1:${toy.port}`);
    t.after(() => session.destroy());
    for (const bytes of [STREAM_WINDOW_BYTES - PREFIX_BYTES, 200_000]) {
      const stream = session.request({ ...GRPC_HEADERS, ":path": path });
      let status: unknown;
      const record = (headers: IncomingHttpHeaders): void => void (status = headers["grpc-status"]);
      stream.on("response", record).on("trailers", record).resume();
      await new Promise((resolve) => stream.write(grpcMessage(Buffer.alloc(bytes)), resolve));
      await once(stream.end(), "close");
      assert.equal(status, "0");
    }
  });
}

test("a delayed stream whose message has filled its window gets window for its half-close", () => {
  const release = Promise.withResolvers<string>();
  return attack(
    async ({ attacker: client, clock }) => {
      const lastId = 2 * ABANDONED_HANDLERS_MAX + 1;
      for (let id = 1; id < lastId; id += 2) {
        client.call(id, "canceled");
        client.write(encodeRstStream(id, Http2Code.CANCEL));
      }
      client.headers(lastId);
      const message = grpcMessage(Buffer.alloc(STREAM_WINDOW_BYTES - PREFIX_BYTES));
      for (let start = 0; start < message.length; start += FRAME_BYTES_MAX) {
        client.data(lastId, message.subarray(start, start + FRAME_BYTES_MAX), false);
      }
      await client.roundTrip();
      release.resolve("done");
      await client.roundTrip();
      clock.advance(RAPID_RESET_MS);
      await client.waitForFrame(
        ({ type, streamId }) => type === FrameType.WINDOW_UPDATE && streamId === lastId,
      );
      client.data(lastId, Buffer.alloc(0));
      assert.equal((await client.waitForTrailers(lastId))["grpc-status"], "0");
    },
    [unary(Toy.echo, () => release.promise)],
  );
});
