/**
 * Nothing long-lived keeps a slab of Node's shared buffer pool alive. The member runs in this process, so one figure
 * covers it and the library.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { after, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { createClient, Mutex, prefixRange } from "@kvorum/client";
import { startMember } from "../../packages/server/src/daemon/embed/index.ts";

const COUNT = 100;
const EMPTY_MESSAGE = Buffer.alloc(5);

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

const member = await startMember();
const client = createClient({ endpoints: [member.endpoint] });
const url = new URL(member.endpoint.includes("//") ? member.endpoint : `http://${member.endpoint}`);
const closers: (() => unknown)[] = [];
after(async () => {
  for (const close of closers) await close();
  client.close();
  await member.stop();
});

/** Uses up the current slab, as other traffic would. */
function startNewSlab(): void {
  for (let i = 0; i < 4; i++) Buffer.allocUnsafe(Buffer.poolSize / 4);
}

async function measureBuffers(): Promise<number> {
  for (let round = 0; round < 3; round++) {
    collectGarbage();
    await nextTurn();
  }
  return process.memoryUsage().arrayBuffers;
}

function post(path: string, body: unknown, signal: AbortSignal | null = null): Promise<Response> {
  return fetch(new URL(`/v3/${path}`, url), { method: "POST", body: JSON.stringify(body), signal });
}

const KINDS: Record<string, (name: string) => Promise<unknown>> = {
  // The library is not used here, because the test runner's record of its timers would retain its requests.
  async "an idle connection"() {
    const session = connect(url);
    closers.push(() => session.destroy());
    for (const method of ["Cluster/MemberList", "Lease/LeaseLeases", "Cluster/MemberList"]) {
      const headers = { ":method": "POST", "content-type": "application/grpc", te: "trailers" };
      const stream = session.request({ ...headers, ":path": `/etcdserverpb.${method}` });
      await once(stream.resume().end(EMPTY_MESSAGE), "close");
      startNewSlab();
    }
  },
  async "a value that was read"(name) {
    await client.kv.put({ key: name, value: name });
    return client.kv.get(name);
  },
  async "a watch"(name) {
    const { header } = await client.kv.put({ key: name, value: name });
    const events = client.watch({ ...prefixRange(name), startRevision: header!.revision }).events();
    return [events, await events.next()];
  },
  "a cache in a namespace": (name) => client.namespace(name).cache("prefix/"),
  async "a held lock"(name) {
    const mutex = new Mutex(await client.session(), name);
    await mutex.lock();
    return mutex;
  },
  async "a lock request that waits in the member"(name) {
    const { ID } = await client.lease.grant({ TTL: 600 });
    const canceler = new AbortController();
    closers.push(() => canceler.abort());
    post("lock/lock", { name: btoa("lock"), lease: String(ID) }, canceler.signal).catch(() => name);
    while ((await client.kv.get(`lock/${ID.toString(16)}`)) === undefined);
  },
  async "a watch over a WebSocket"(name) {
    const socket = new WebSocket(`ws://${url.host}/v3/watch`);
    closers.push(() => socket.close());
    await once(socket, "open");
    socket.send(JSON.stringify({ create_request: { key: btoa(name) } }));
    await once(socket, "message");
  },
};

for (const [kind, create] of Object.entries(KINDS)) {
  test(`${kind} keeps no slab alive`, async (t) => {
    const kept = [await create(`${kind}/first`)];
    const before = await measureBuffers();
    for (let i = 0; i < COUNT; i++) {
      kept.push(await create(`${kind}/${i}/`));
      startNewSlab();
    }
    const each = ((await measureBuffers()) - before) / kept.length;
    t.diagnostic(`${Math.round(each)} bytes`);
    assert.ok(each < Buffer.poolSize / 4, `${Math.round(each)} bytes of buffers each`);
  });
}
