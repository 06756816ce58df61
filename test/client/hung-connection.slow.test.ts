/** One endpoint for many members, as with a Kubernetes Service, which can route a connection to a pod that is gone. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { after, describe, test, type TestContext } from "node:test";
import { createClient, toText } from "@kvorum/client";
import { splice } from "../deploy/kubelet/services.ts";
import { Cluster } from "../harness/cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { deploy, readTls } from "../soak/deployment.ts";

const [plain, secure] = await Promise.all([Cluster.start({ size: 1 }), deploy({})]);
after(async () => {
  for (const client of [secure.root, secure.app]) client.close();
  await Promise.all([plain.dispose(), secure.cluster.dispose()]);
});

type Scheme = "http" | "https";

/** Returns a client of a load balancer, which leaves the connections that `isHung` selects without a response. */
async function startBalancer(t: TestContext, scheme: Scheme, isHung: (index: number) => boolean) {
  const { endpoint } = (scheme === "http" ? plain : secure.cluster).member(0);
  const forward = (socket: Socket): void =>
    splice(socket, connect(Number(endpoint.split(":")[1]), "127.0.0.1"));
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    if (!isHung(sockets.length)) forward(socket);
    sockets.push(socket);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = createClient({
    endpoints: [`${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`],
    tls: scheme === "http" ? undefined : readTls(secure.caFile, secure.rootFiles),
    commandTimeoutMs: 60_000,
  });
  t.after(() => {
    client.close();
    server.close();
    for (const socket of sockets) socket.end().resume();
  });
  return { client, sockets, forward };
}

const waitUntilClosed = (sockets: readonly Socket[]) =>
  waitFor(() => sockets.every((socket) => socket.resume().closed), "the client to disconnect");

describe("a connection attempt that hangs", { concurrency: true }, () => {
  for (const scheme of ["http", "https"] as const) {
    test(`is hedged until another succeeds, over ${scheme}`, async (t) => {
      const { client, sockets } = await startBalancer(t, scheme, (index) => index < 2);
      await client.kv.put({ key: "hedged", value: "1" });
      assert.equal((await client.kv.get("hedged"))?.version, 1);
      await waitUntilClosed(sockets.slice(0, 2));
    });

    test(`does not keep a watch from resuming, over ${scheme}`, async (t) => {
      const { client, sockets } = await startBalancer(t, scheme, (index) => index === 1);
      const { header } = await client.kv.put({ key: "watched", value: "before" });
      const values: string[] = [];
      const watcher = client.watch({ key: "watched", startRevision: header!.revision });
      for await (const { kv } of watcher.events()) {
        if (values.push(toText(kv!.value)) === 2) break;
        sockets[0]!.resetAndDestroy();
        const direct = scheme === "http" ? plain.clientOf(plain.member(0)) : secure.root;
        await direct.kv.put({ key: Buffer.from("watched"), value: Buffer.from("after") });
      }
      assert.deepEqual(values, ["before", "after"]);
      assert.ok(sockets.length > 2);
    });

    test(`may still succeed, as on a slow link, over ${scheme}`, async (t) => {
      const { client, sockets, forward } = await startBalancer(t, scheme, () => true);
      const read = client.kv.get("missing");
      await waitFor(() => sockets.length > 1, "a second attempt");
      forward(sockets[0]!);
      assert.equal(await read, undefined);
      await waitUntilClosed(sockets.slice(1));
    });

    test(`ends when the client closes, over ${scheme}`, async (t) => {
      const { client, sockets } = await startBalancer(t, scheme, () => true);
      const rejected = assert.rejects(client.kv.get("missing"), /canceled/);
      await waitFor(() => sockets.length > 1, "a second attempt");
      client.close();
      await rejected;
      await waitUntilClosed(sockets);
    });
  }
});
