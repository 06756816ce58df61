import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { test } from "node:test";
import { GrpcCode, KV, Watch } from "@kvorum/proto";
import { nodeClock } from "../../base/env/node-env.ts";
import { bidi, unary } from "../../transport/rpc/service.ts";
import { RpcError } from "../../transport/rpc/status.ts";
import { closeAfterTest } from "../../testing/close-after-test.ts";
import { Gateway } from "./gateway.ts";

test("a client that disconnects mid-request cancels the call without causing an error", async () => {
  const errors: unknown[] = [];
  const ended = Promise.withResolvers<number>();
  let { promise, resolve } = ended;
  const gateway = new Gateway({
    methods: [
      unary(KV.range, () => assert.fail("the request is not complete")),
      bidi(Watch.watch, () => ({ onMessage: () => undefined, onEnd: () => undefined })),
    ],
    interceptors: [{ end: (_call, code) => resolve(code) }],
    errorToStatus: (error) => {
      errors.push(error);
      return RpcError.from(error);
    },
    stopStatus: new RpcError(GrpcCode.Unavailable, "stopped"),
    clock: nodeClock,
    receiveBytesMax: 1024,
    usesCertificates: () => false,
  });
  let client: Socket | undefined;
  const server = createServer((request, response) => {
    gateway.serve(request.url!, request, response);
    client?.destroy();
  });
  closeAfterTest(() => server.close());
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  for (const path of ["/v3/kv/range", "/v3/watch"]) {
    client = connect(port, "127.0.0.1");
    client.write(`POST ${path} HTTP/1.1\r\nhost: a\r\ncontent-length: 100\r\n\r\n{"key":`);
    assert.equal(await promise, GrpcCode.Canceled, path);
    ({ promise, resolve } = Promise.withResolvers<number>());
  }
  await new Promise((next) => setImmediate(next));
  assert.deepEqual(errors, []);
});
