/** The Traffic service on three members with mTLS and auth. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { putOp } from "@kvorum/client";
import {
  Auth,
  Lease,
  Lock,
  prefixRange,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RequestOp,
  toText,
} from "@kvorum/proto";
import { waitFor } from "../harness/wait-for.ts";
import { connect, deploy } from "../soak/deployment.ts";

const deployment = await deploy({}, { appPrefix: "/app/" });
const { cluster, ctl, endpoints, caFile, appFiles, rootFiles } = deployment;
const first = endpoints.slice(0, 1);
const root = connect(first, caFile, rootFiles);
const app = connect(first, caFile, appFiles);
after(async () => {
  for (const client of [root, app, deployment.root, deployment.app]) client.close();
  await cluster.dispose();
});

const ALL = prefixRange("/app/data/");

async function fill(): Promise<void> {
  for (let start = 0; start < 5000; start += 125) {
    const puts = Array.from({ length: 125 }, (_, i) => putOp(`/app/data/${start + i}`, "v"));
    await app.kv.txn({ success: puts });
  }
}

async function watchFromStart(): Promise<void> {
  for await (const { events } of app.watch({ ...ALL, startRevision: 1 })) {
    if (events.length > 0) return;
  }
}

const range = RequestOp.create({ requestRange: RangeRequest.create({ ...ALL, limit: 500 }) });
const byValue = {
  sortTarget: RangeRequest_SortTarget.VALUE,
  sortOrder: RangeRequest_SortOrder.DESCEND,
};
const NOISE: Readonly<Record<string, readonly [concurrency: number, () => Promise<unknown>]>> = {
  transactions: [2, () => app.kv.txn({ success: Array.from({ length: 64 }, () => range) })],
  puts: [500, () => app.kv.put({ key: "/app/data/0", value: "v" })],
  lists: [2, () => app.kv.range(ALL)],
  "sorted ranges": [2, () => app.kv.range({ ...ALL, ...byValue, limit: 1 })],
  counts: [2, () => app.kv.range({ ...ALL, countOnly: true })],
  "old watches": [2, watchFromStart],
  "failed logins": [2, () => app.call(Auth.authenticate, { name: "guest", password: "wrong" })],
  "lease grants": [8, () => app.call(Lease.leaseGrant, { TTL: 600 })],
  deletes: [1, () => app.kv.deleteRange({ ...ALL, prevKv: true }).then(fill)],
};

test("top lists each kind of noisy client above one that makes small requests", async (t) => {
  await fill();
  await ctl.out("user", "add", "guest:secret");
  for (const [name, [concurrency, request]] of Object.entries(NOISE)) {
    const offender = name === "failed logins" ? "guest" : "app";
    await waitFor(async () => {
      const { clients } = await root.traffic.top();
      return clients.every(({ user }) => user !== offender);
    }, "earlier load to be forgotten");
    const stop = new AbortController();
    const loop = async (run: () => Promise<unknown>): Promise<void> => {
      while (!stop.signal.aborted) await run().catch(() => undefined);
    };
    const victim = loop(() => root.kv.put({ key: "/victim", value: "v" }).then(() => sleep(50)));
    const loops = [victim, ...Array.from({ length: concurrency }, () => loop(request))];
    try {
      const clients = await waitFor(async () => {
        await sleep(500);
        const top = await root.traffic.top();
        return top.clients[0]?.user === offender ? top.clients : undefined;
      }, `the client behind ${name} to be first`);
      t.diagnostic(
        `${name}: ${clients.map((row) => `${row.user} ${row.usage?.serverMicros} µs`).join(", ")}`,
      );
    } finally {
      stop.abort();
      await Promise.all(loops);
    }
  }
});

test("kill ends a waiting lock call", async () => {
  const name = Buffer.from("/app/lock");
  const grant = async (): Promise<bigint> => (await root.call(Lease.leaseGrant, { TTL: 60 })).ID;
  await root.call(Lock.lock, { name, lease: await grant() });
  const ended = assert.rejects(app.call(Lock.lock, { name, lease: await grant() }));
  const waiters = async (): Promise<number> => (await root.kv.range(prefixRange(name))).count;
  await waitFor(async () => (await waiters()) === 2, "the lock call to wait");
  assert.equal((await root.traffic.clientKill({ user: "app" })).count, 1);
  await ended;
  await waitFor(async () => (await waiters()) === 1, "the waiter's key to be deleted");
});

test("rules need the root role, reach every member, and survive a restart", async () => {
  const limit = { target: { user: "app" }, requestsPerSecond: 1 };
  await assert.rejects(app.traffic.limitSet(limit), /permission denied/);
  await root.traffic.limitSet(limit);
  await root.traffic.protectionSet({ prefix: Buffer.from("/app/"), keysMax: 5 });
  await root.traffic.protectionSet({ prefix: Buffer.from("/other/"), keysMax: 5 });
  await cluster.member(2).kill();
  await cluster.member(2).start();
  const other = connect(endpoints.slice(2), caFile, appFiles);
  try {
    const { protections } = await other.traffic.protectionList();
    assert.deepEqual(
      protections.map(({ prefix }) => toText(prefix)),
      ["/app/"],
    );
    const grants = Array.from({ length: 10 }, () => other.call(Lease.leaseGrant, { TTL: 60 }));
    await assert.rejects(Promise.all(grants), /too many requests/);
    await Promise.allSettled(grants);
  } finally {
    other.close();
  }
});
