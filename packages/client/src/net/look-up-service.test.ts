import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { test, type TestContext } from "node:test";
import { lookUpService } from "./look-up-service.ts";

const HEADER_BYTES = 12;
const PORT = 2380;

function encodeName(name: string): Buffer {
  const labels = name.split(".").filter((label) => label !== "");
  const parts = labels.map((label) => Buffer.from([label.length, ...Buffer.from(label)]));
  return Buffer.concat([...parts, Buffer.alloc(1)]);
}

/** Builds a response to `query` (RFC 1035) that lists the targets in order of preference. */
function buildResponse(query: Buffer, targets: readonly string[]): Buffer {
  const questionEnd = query.indexOf(0, HEADER_BYTES) + 5;
  const header = Buffer.from(query.subarray(0, HEADER_BYTES));
  header.writeUInt16BE(0x8180, 2);
  header.writeUInt16BE(targets.length, 6);
  header.fill(0, 8);
  const records = targets.map((target, priority) => {
    const name = encodeName(target);
    const fields = [0xc00c, 33, 1, 0, 60, 6 + name.length, priority, 0, PORT];
    const head = Buffer.alloc(2 * fields.length);
    for (const [i, field] of fields.entries()) head.writeUInt16BE(field, 2 * i);
    return Buffer.concat([head, name]);
  });
  return Buffer.concat([header, query.subarray(HEADER_BYTES, questionEnd), ...records]);
}

/** Returns a resolver that queries a local DNS server private to this test. */
async function startResolver(t: TestContext, targets: readonly string[]): Promise<Resolver> {
  const server = createSocket("udp4");
  t.after(() => server.close());
  server.on("message", (query, { port }) => {
    server.send(buildResponse(query, targets), port, "127.0.0.1");
  });
  server.bind(0, "127.0.0.1");
  await once(server, "listening");
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${server.address().port}`]);
  return resolver;
}

test('SRV records are sorted by priority, and the target "." is skipped', async (t) => {
  const resolver = await startResolver(t, ["a.example", ".", "b.example"]);
  const found = await lookUpService("etcd-server", "example", resolver);
  assert.deepEqual(found, [
    { host: "a.example", port: PORT },
    { host: "b.example", port: PORT },
  ]);
});

test('a lookup fails if the only target is "."', async (t) => {
  const resolver = await startResolver(t, ["."]);
  await assert.rejects(lookUpService("etcd-server", "example", resolver), {
    message: "lookup _etcd-server._tcp.example: the domain does not offer this service",
  });
});
