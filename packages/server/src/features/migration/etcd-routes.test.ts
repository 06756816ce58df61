import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage, request } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { createMessage } from "../../consensus/raft/messages.ts";
import { HEADERS, PATHS } from "../../member/peer/protocol.ts";
import { toFrame } from "./etcd-protocol/http.ts";
import { encodeEtcdMessage } from "./etcd-protocol/raftpb.ts";
import { EtcdRoutes, type EtcdRoutesOptions } from "./etcd-routes.ts";

test("a snapshot that is rejected before it has been read closes its connection, and other errors do not", async (t) => {
  const routes = new EtcdRoutes({
    identity: { memberId: 1n, clusterId: 9n },
    transport: { admit: (id: bigint) => ({ id }) },
    localVersion: () => "3.6.0",
    receiveSnapshot: () => Promise.reject(new Error("not now")),
  } as unknown as EtcdRoutesOptions);
  const server = createServer((incoming, response) => routes.serve(incoming, response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());

  const frame = Buffer.concat(
    toFrame(encodeEtcdMessage({ ...createMessage("MsgSnap", 1n), from: 2n })),
  );
  const send = async (method: string, path: string, bytes?: number): Promise<unknown[]> => {
    const headers = {
      [HEADERS.clusterId]: "9",
      [HEADERS.from]: "2",
      [HEADERS.etcdVersion]: "3.6.0",
      "content-length": bytes ?? 0,
    };
    const { port } = server.address() as AddressInfo;
    const call = request({ host: "127.0.0.1", port, method, path, headers });
    if (bytes === undefined) call.end();
    else call.write(frame);
    const [response] = (await once(call, "response")) as [IncomingMessage];
    call.destroy();
    return [response.statusCode, response.headers.connection];
  };
  assert.deepEqual(await send("POST", PATHS.snapshot, 1_000_000), [500, "close"]);
  assert.deepEqual(await send("GET", PATHS.hashKV), [503, "keep-alive"]);
});
