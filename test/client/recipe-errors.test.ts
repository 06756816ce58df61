import assert from "node:assert/strict";
import { after, test } from "node:test";
import * as lib from "@kvorum/client";
import { connect, startCluster } from "./connect.ts";

const client = connect({ after }, await startCluster({ after }, { size: 1 }));
const expired = { message: "session is expired", status: lib.EtcdErrors.sessionExpired };

test("only a mutex names a mutex when its session has ended", async () => {
  const session = await client.session();
  await session.close();
  const calls = [
    () => new lib.Queue(session, "q").take(),
    () => new lib.Election(session, "e").campaign("v"),
    () => new lib.Semaphore(session, "s", 2).lock(),
    () => new lib.RwLock(session, "r").read.lock(),
    () => new lib.DoubleBarrier(session, "d", 2).enter(),
    async () => session.signal.throwIfAborted(),
  ];
  for (const call of calls) await assert.rejects(call, expired);
  await assert.rejects(new lib.Mutex(session, "m").lock(), lib.EtcdErrors.sessionExpired);
  await assert.rejects(new lib.Mutex(session, "m").unlock(), lib.EtcdErrors.lockReleased);
});

test("a queue worker that loses its session is told so", async () => {
  const session = await client.session();
  const queue = new lib.Queue(session, "jobs");
  await queue.add("job");
  const working = queue.process(async () => void (await client.lease.revoke(session.leaseId)));
  await assert.rejects(working, expired);
  await assert.rejects(working, lib.isSessionLost);
});
