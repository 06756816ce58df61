/** TLS to an IP address: no server name (SNI) is sent, and the certificate is verified against the address. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createSecureServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { networkInterfaces } from "node:os";
import { test } from "node:test";
import { createClient } from "@kvorum/client";
import { readPage } from "../../packages/ctl/src/diagnosis/member-http.ts";
import { TestCa } from "../../packages/server/src/transport/tls/testing/test-ca.ts";

const ca = new TestCa();
const EMPTY_GRPC_MESSAGE = Buffer.alloc(5);
const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((item) => item?.address === "::1");

// An application may set this for another service. It must not affect a client.
process.env["NODE_TLS_REJECT_UNAUTHORIZED"] = "0";

const CASES = [
  { host: "127.0.0.1", san: "127.0.0.1", isValid: true },
  { host: "::1", san: "::1", isValid: true },
  { host: "127.0.0.1", serverName: "127.0.0.2", san: "127.0.0.2", isValid: true },
  { host: "127.0.0.1", serverName: "m1.test", san: "m1.test", isValid: true, sni: "m1.test" },
  { host: "127.0.0.1", serverName: "m1.test.", san: "m1.test", isValid: true, sni: "m1.test" },
  { host: "::1", san: "::2", isValid: false },
  { host: "127.0.0.1", san: "localhost", isValid: false },
  { host: "127.0.0.1", serverName: "127.0.0.2", san: "127.0.0.1", isValid: false },
];

for (const { host, serverName, san, isValid, sni = false } of CASES) {
  const outcome = isValid ? "accept" : "reject";
  const skip = host === "::1" && !hasIpv6 && "no IPv6 loopback address";
  test(`clients that expect ${serverName ?? host} ${outcome} a certificate for ${san}`, {
    skip,
  }, async (t) => {
    const options = { ...ca.issue({ hosts: [san] }), allowHTTP1: true };
    const server = createSecureServer(options, (request, response) => {
      request.resume();
      response.setHeader("content-type", "application/grpc");
      response.addTrailers({ "grpc-status": "0" });
      response.end(EMPTY_GRPC_MESSAGE);
    });
    const received = new Set<unknown>();
    server.on("secureConnection", (socket) => {
      received.add(socket.servername);
      t.after(() => socket.destroy());
    });
    t.after(() => server.close());
    await once(server.listen(0, host), "listening");
    const { port } = server.address() as AddressInfo;
    const endpoint = `https://${host === "::1" ? "[::1]" : host}:${port}`;
    const tls = { ca: Buffer.from(ca.cert), serverName };
    const client = createClient({
      endpoints: [endpoint],
      tls,
      failFast: true,
      commandTimeoutMs: 30_000,
    });
    t.after(() => client.close());

    const page = await readPage(endpoint, "/metrics", { tls, timeoutMs: 30_000 });
    assert.equal("value" in page, isValid);
    if (!isValid) {
      return assert.rejects(client.kv.get("key"), (error: Error) =>
        /certificate/.test(String(error.cause)),
      );
    }
    await client.kv.get("key");
    assert.deepEqual([...received], [sni]);
  });
}
