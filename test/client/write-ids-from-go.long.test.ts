/** Tests docs/reference/write-ids.md with an independent implementation: the Go interceptor in test/clients/go/writeid. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { test, type TestContext } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { startCommand } from "../harness/run-command.ts";
import type { ServerKind } from "../harness/server-kind.ts";

const tools = await goTools("resend", "etcd");
const { skip } = tools;

type Drop = (client: Socket) => void;

async function setUp(t: TestContext, kind: ServerKind, size: number) {
  assert(tools.skip === false);
  const cluster = await Cluster.start({ size, kind });
  t.after(() => cluster.dispose());
  let nextDrop: Drop | undefined;
  const endpoints = [];
  for (const { clientPort } of cluster.members) {
    const relay = createServer((client) => {
      const member = connect(clientPort, "127.0.0.1");
      client.on("error", () => member.destroy()).pipe(member);
      member.on("error", () => client.destroy());
      member.on("data", (bytes: Buffer) => {
        // Only the response to a put contains a previous value.
        if (nextDrop === undefined || !bytes.includes("value-")) return void client.write(bytes);
        member.removeAllListeners("data");
        nextDrop(client);
        nextDrop = undefined;
      });
    });
    t.after(() => void relay.close());
    await once(relay.listen(0, "127.0.0.1"), "listening");
    endpoints.push(`127.0.0.1:${(relay.address() as AddressInfo).port}`);
  }
  const child = startCommand(tools.path.resend, endpoints);
  t.after(() => void child.kill());
  const lines = createInterface({ input: child.stdout! })[Symbol.asyncIterator]();
  const put = async (value: string, drop?: Drop): Promise<string> => {
    nextDrop = drop;
    child.stdin!.write(`${value}\n`);
    const line = String((await lines.next()).value);
    assert.equal(nextDrop, undefined, `no response was dropped before: ${line}`);
    return line;
  };
  assert.equal(await put("value-1"), '2 ""');
  return put;
}

const disconnect: Drop = (client) => client.destroy();
const staySilent: Drop = () => undefined;

for (const [event, size, drop] of [
  ["its only connection closes", 1, disconnect],
  ["one of three connections closes", 3, disconnect],
  ["one of three connections hangs", 3, staySilent],
] as const) {
  test(`a put is applied once and gets its response when ${event}`, { skip }, async (t) => {
    const put = await setUp(t, "kvorum", size);
    assert.equal(await put("value-2", drop), '3 "value-1"');
    assert.equal(await put("value-3", drop), '4 "value-2"');
    assert.equal(await put("value-4"), '5 "value-3"');
  });
}

test("a put to etcd is not resent", { skip }, async (t) => {
  const put = await setUp(t, "etcd", 1);
  assert.match(await put("value-2", disconnect), /^error: .*Unavailable/);
  assert.equal(await put("value-3"), '4 "value-2"');
});
