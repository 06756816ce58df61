import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerCertificate } from "node:tls";
import { toServerName, verifyHost } from "./server-name.ts";

test("a server name has no final dot, and is never an IP address", () => {
  const hosts = ["m1.test", "m1.test.", "127.0.0.1", "127.0.0.1.", "::1", "fe80::1%eth0"];
  assert.deepEqual(hosts.map(toServerName), ["m1.test", "m1.test", "", "", "", ""]);
});

test("a certificate is verified for the intended host, with or without its final dot", () => {
  const certificate = { subjectaltname: "DNS:m1.test", subject: {} } as PeerCertificate;
  const isAccepted = (host: string): boolean => verifyHost(host, certificate) === undefined;
  const hosts = ["m1.test", "m1.test.", "m2.test.", "127.0.0.1"];
  assert.deepEqual(hosts.filter(isAccepted), ["m1.test", "m1.test."]);
});
