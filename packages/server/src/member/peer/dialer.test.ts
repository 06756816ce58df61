import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import dns from "node:dns";
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import type { TLSSocket } from "node:tls";
import { isValidFor } from "../../transport/tls/certificate-names.ts";
import { TestCa } from "../../transport/tls/testing/test-ca.ts";
import { Dialer } from "./dialer.ts";
import { callPeer } from "./peer-client.ts";

const ca = new TestCa();
const { cert, key } = ca.issue({ hosts: ["m1.test"] });

test("concurrent dials share a lookup, and leave a final dot out of the server name", async (t) => {
  const server = createServer({ cert, key }, ({ socket }, response) =>
    response.end((socket as TLSSocket).servername),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const records = [{ address: "127.0.0.1", family: 4 }];
  const { mock } = t.mock.method(dns.promises, "lookup", () => Promise.resolve(records));
  const url = `https://m1.test.:${(server.address() as AddressInfo).port}`;
  const dialer = new Dialer(() => ({ ca: ca.cert }));
  const call = async (): Promise<string> =>
    String((await callPeer(url, { dialer, method: "GET", path: "/", timeoutMs: 30_000 })).body);
  assert.deepEqual(await Promise.all([call(), call()]), ["m1.test", "m1.test"]);
  assert.equal(mock.callCount(), 1);
});

test("a certificate covers its host with a final dot", () => {
  const hosts = ["m1.test.", "m2.test.", "."];
  const covered = hosts.filter((host) => isValidFor(new X509Certificate(cert), host));
  assert.deepEqual(covered, ["m1.test."]);
});
