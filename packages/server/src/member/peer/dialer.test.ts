import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { createSecureContext } from "node:tls";
import { replaceFile } from "../../base/env/file-io.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { FlagSet } from "../../config/flags/flag-set.ts";
import { FLAGS, readFlagValues } from "../../config/flags/flags.ts";
import { peerTlsSettings } from "../../config/tls-settings.ts";
import { TestCa } from "../../transport/tls/testing/test-ca.ts";
import { TlsConfig } from "../../transport/tls/tls-config.ts";
import { Dialer, SecureAgent } from "./dialer.ts";
import { PeerConnections } from "./peer-connections.ts";

const ca = new TestCa();
const peer = ca.issue();

test("pooled requests share a connection until the TLS options change", async (t) => {
  const server = createServer(peer, (_, response) => response.end());
  let connections = 0;
  server.on("connection", () => connections++);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const pool = new PeerConnections(nodeClock);
  t.after(() => [pool.close(), server.close()]);
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const checkServerIdentity = t.mock.fn(() => undefined);
  for (const expected of [1, 2]) {
    const options = { ca: ca.cert, secureContext: createSecureContext(), checkServerIdentity };
    const dialer = new Dialer(() => options);
    const call = { dialer, method: "GET", path: "/", timeoutMs: 30_000 } as const;
    for (let i = 0; i < 5; i++) await pool.call(url, call);
    assert.deepEqual([connections, checkServerIdentity.mock.callCount()], [expected, expected]);
  }
});

for (const [file, rejecting] of [
  ["crl", ca.revoke([peer.serial])],
  ["ca", new TestCa("other").cert],
] as const) {
  test(`a peer that the reloaded ${file} file rejects loses its connection and its session`, async (t) => {
    const server = createServer(peer, (_, response) => response.write("stream"));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const fs = new MemoryFileSystem({ clock: nodeClock });
    const write = (name: string, text: string) => replaceFile(fs, "", name, Buffer.from(text));
    await write("ca", ca.cert);
    await write("crl", ca.revoke([]));
    const defaults = peerTlsSettings(readFlagValues(new FlagSet(FLAGS)));
    const settings = { ...defaults, trustedCaFile: "/ca", crlFile: "/crl" };
    const tls = await TlsConfig.open(settings, { clock: nodeClock, fs, log: silentLog });
    const agent = new SecureAgent();
    t.after(() => {
      tls.close();
      agent.destroy();
      server.close();
    });
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const dial = () =>
      once(new Dialer(tls.dialOptions).request(url, "/", { agent }).end(), "response");
    const [response] = (await dial()) as [IncomingMessage];
    const aborted = once(response.resume(), "error");
    await tls.replaceFiles(() => write(file, rejecting));
    await aborted;
    await assert.rejects(dial(), /revoked|untrusted CA/);
  });
}
