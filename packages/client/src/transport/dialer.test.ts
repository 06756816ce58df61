import assert from "node:assert/strict";
import dns from "node:dns";
import { once } from "node:events";
import net, { type AddressInfo, type Socket } from "node:net";
import { test, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { CertificateStore } from "./certificate-store.ts";
import { ConnectionPool } from "./connection-pool.ts";
import type { TransportOptions } from "./options.ts";

const RECORDS = [{ address: "127.0.0.1", family: 4 }];

/** Starts a server that accepts connections and sends nothing, and a pool whose timers the test controls. */
async function setUp(t: TestContext, options: Partial<TransportOptions> = {}) {
  const server = net.createServer((socket) => socket.on("error", () => undefined).resume());
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const pool = new ConnectionPool({ endpoints: [], ...options });
  await pool.load();
  const dials = t.mock.method(net.Socket.prototype, "connect").mock;
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const assertFinal = async (resume?: () => void): Promise<void> => {
    const count = dials.callCount();
    pool.close();
    resume?.();
    pool.get(`127.0.0.1:${port}`).connect();
    for (let i = 0; i < 5; i++) {
      t.mock.timers.tick(60_000);
      await nextTurn();
    }
    assert.equal(dials.callCount(), count);
    assert.ok(dials.calls.every((call) => (call.this as Socket).destroyed));
  };
  const received = async (): Promise<string> => {
    const [socket] = (await once(server, "connection")) as [Socket];
    return String((await once(socket, "data"))[0]);
  };
  return { server, port, pool, dials, assertFinal, received };
}

test("closing is final during a DNS lookup", async (t) => {
  const { pool, port, assertFinal } = await setUp(t);
  let respond: ((records: object) => void) | undefined;
  t.mock.method(dns.promises, "lookup", () => new Promise((resolve) => (respond = resolve)));
  pool.open(`localhost:${port}`).connect();
  await assertFinal(() => respond!(RECORDS));
});

test("closing is final while the certificates load", async (t) => {
  const closed = new AbortController().signal;
  const certificates = new CertificateStore({}, { closed, onChange: () => undefined });
  let finish: (() => void) | undefined;
  t.mock.method(certificates, "load", () => new Promise<void>((resolve) => (finish = resolve)));
  const { pool, port, assertFinal } = await setUp(t, { certificates });
  pool.open(`https://127.0.0.1:${port}`).connect();
  await assertFinal(() => finish!());
});

test("closing is final during the TCP handshake", async (t) => {
  const { pool, port, dials, assertFinal } = await setUp(t);
  pool.open(`127.0.0.1:${port}`).connect();
  while (dials.callCount() === 0) await Promise.resolve();
  await assertFinal();
});

for (const [step, scheme] of [
  ["the TLS handshake", "https"],
  ["the wait for SETTINGS", "http"],
]) {
  test(`closing is final during ${step}, also for a hedge`, async (t) => {
    const { pool, port, assertFinal, received } = await setUp(t);
    pool.open(`${scheme}://127.0.0.1:${port}`).connect();
    await received();
    t.mock.timers.tick(1000);
    await received();
    await assertFinal();
  });
}

test("closing is final during a proxy's CONNECT", async (t) => {
  const { pool, port, assertFinal, received } = await setUp(t);
  const { env } = process;
  process.env = { HTTPS_PROXY: `127.0.0.1:${port}` };
  t.after(() => (process.env = env));
  pool.open("member.invalid:2379").connect();
  assert.match(await received(), /^CONNECT member\.invalid:2379 /);
  await assertFinal();
});

test("closing is final during a backoff", async (t) => {
  const { server, pool, port, assertFinal } = await setUp(t);
  server.on("connection", (socket) => socket.destroy());
  const connection = pool.open(`127.0.0.1:${port}`);
  connection.connect();
  while (!connection.hasFailed) await nextTurn();
  await assertFinal();
});

test("closing is final during a diagnosis", async (t) => {
  const { pool, port, assertFinal, received } = await setUp(t);
  const failure = pool.open(`127.0.0.1:${port}`).failure(1000);
  await received();
  await assertFinal();
  await failure;
});
