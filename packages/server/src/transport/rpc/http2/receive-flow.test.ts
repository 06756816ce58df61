import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type IncomingHttpHeaders } from "node:http2";
import { test } from "node:test";
import { PREFIX_BYTES } from "../message-reader.ts";
import { serverStream, unary } from "../service.ts";
import { GRPC_HEADERS, grpcMessage } from "../testing/raw-client.ts";
import { startToyServer, Toy } from "../testing/toy-service.ts";
import { STREAM_WINDOW_BYTES } from "./limits.ts";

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
