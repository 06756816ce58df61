/** JavaScript callers, and values from `JSON.parse` or the environment, bypass the types. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import {
  compare,
  Group,
  keyMissing,
  KvService,
  Mutex,
  Queue,
  toText,
  UnreachableError,
} from "@kvorum/client";
import { freePorts } from "../harness/free-ports.ts";
import { connect, startCluster } from "./connect.ts";

const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster);
const untyped = (value: unknown) => value as never;

test("a value that is not bytes fails its own call, and no later one", async () => {
  await client.call(KvService.put, untyped({ key: "k", value: "kept" }));
  for (const value of [5, true, {}, new ArrayBuffer(1), { length: 1.5 }]) {
    await assert.rejects(client.kv.put(untyped({ key: "k", value })), TypeError);
    await assert.rejects(
      client.call(KvService.put, untyped({ key: "k", value })),
      /must be a string or/,
    );
    await assert.rejects(
      client
        .txn()
        .if(compare("k", "value", "=", untyped(value)))
        .commit(),
      /must be a string or/,
    );
    assert.equal((await client.txn().if(keyMissing("k")).commit()).succeeded, false);
  }
  await assert.rejects(client.kv.put(untyped({ key: "k", value: ["a"] })), TypeError);
  assert.equal(toText((await client.kv.get("k"))?.value), "kept");
});

test("a grace period never shortens the lease", async () => {
  for (const [graceSeconds, expected] of [
    [2, 12],
    [-5, 10],
    [0.9, 11],
  ]) {
    const session = await client.session(untyped({ ttlSeconds: 10, graceSeconds }));
    assert.equal(session.ttlSeconds, expected);
  }
});

test("other mistakes name their remedy", async () => {
  assert.throws(() => compare("k", "version", untyped(">="), 1), /compare takes =, !=, > or </);
  assert.throws(() => compare("k", untyped("mod"), "=", untyped(1)), /modRevision/);
  for (const Recipe of [Mutex, Queue])
    assert.throws(() => new Recipe(untyped(client), "a"), /client.session/);
  await assert.rejects(
    client.kv.get("k", { signal: untyped(new AbortController()) }),
    /controller.signal/,
  );
});

test("a join that times out says why the cluster is unreachable", async (t) => {
  const lost = connect(t, cluster, { endpoints: [`127.0.0.1:${(await freePorts(1))[0]}`] });
  await assert.rejects(
    new Group(lost, "g").join("a", { timeoutMs: 200 }),
    ({ cause }: Error) => cause instanceof UnreachableError,
  );
});
