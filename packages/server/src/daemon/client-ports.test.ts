import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import { connect as connectTls } from "node:tls";
import { DIAGNOSIS_PATH, STARTUP_DISK_FULL } from "@kvorum/proto";
import { nodeClock } from "../base/env/node-env.ts";
import { TestCa } from "../transport/tls/testing/test-ca.ts";
import { ClientPorts } from "./client-ports.ts";

test("a member that a full disk keeps from opening its data says so when asked for the diagnosis", async (t) => {
  const ports = new ClientPorts(() => true);
  t.after(() => ports.close());
  const { port } = await ports.listen({ url: "", hostname: "127.0.0.1", port: 0, socketPath: "" });
  const signal = AbortSignal.timeout(30_000);
  const response = await fetch(`http://127.0.0.1:${port}${DIAGNOSIS_PATH}`, { signal });
  assert.deepEqual([response.status, await response.text()], [503, STARTUP_DISK_FULL]);
});

test("connections that waited for the member are served over several iterations", async (t) => {
  const count = 100;
  const [allHeld, allServed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let [held, served] = [0, 0];
  // This is asked once for each connection that is held.
  const isDiskFull = (): boolean => {
    if (++held === count) allHeld.resolve();
    return false;
  };
  const ports = new ClientPorts(isDiskFull);
  t.after(() => ports.close());
  const { port } = await ports.listen({ url: "", hostname: "127.0.0.1", port: 0, socketPath: "" });
  const closed = Array.from({ length: count }, () =>
    once(connect(port, "127.0.0.1").resume(), "close"),
  );
  await allHeld.promise;
  ports.serve((socket) => {
    socket.destroy();
    if (++served === count) allServed.resolve();
  });
  assert.ok(served < count / 2, `${served} served at once`);
  await Promise.all([allServed.promise, ...closed]);
});

test("a suspended TLS port negotiates the protocol in which it serves health checks", async (t) => {
  const issuer = new TestCa();
  const { cert, key } = issuer.issue();
  const secure = { clock: nodeClock, options: () => ({ cert, key }) };
  const ports = new ClientPorts();
  t.after(() => ports.close());
  const address = { url: "", hostname: "127.0.0.1", port: 0, socketPath: "", secure };
  const { port } = await ports.listen(address);
  const negotiate = async (...ALPNProtocols: string[]) => {
    const socket = connectTls({ host: "127.0.0.1", port, ca: issuer.cert, ALPNProtocols });
    await once(socket, "secureConnect");
    socket.destroy();
    return socket.alpnProtocol;
  };
  assert.equal(await negotiate("h2", "http/1.1"), "h2");
  ports.suspend();
  assert.deepEqual([await negotiate("h2", "http/1.1"), await negotiate("h2")], ["http/1.1", "h2"]);
});
