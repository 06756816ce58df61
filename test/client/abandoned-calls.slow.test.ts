/** A call that is aborted while its write is in flight leaves no watcher and no key, whenever the write is applied. */
import assert from "node:assert/strict";
import { after, test, type TestContext } from "node:test";
import { type Client, EtcdError, EtcdErrors, Mutex, prefixRange, Queue } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { connect, startCluster } from "./connect.ts";

const cluster = await startCluster({ after }, { size: 1 });
const admin = connect({ after }, cluster);

/** Aborts the call at its first transaction. Resolves to a function that applies the transaction. */
async function abandon(
  t: TestContext,
  { kv }: Client,
  call: (options: { signal: AbortSignal }) => Promise<unknown>,
): Promise<() => Promise<unknown>> {
  const controller = new AbortController();
  const stall: typeof kv.txn = (_request, options) => {
    controller.abort();
    options?.onOutcomeUnknown?.();
    return Promise.reject(EtcdError.from(EtcdErrors.contextCanceled));
  };
  const { mock } = t.mock.method(kv, "txn", stall, { times: 1 });
  await assert.rejects(call({ signal: controller.signal }));
  return () => admin.kv.txn(mock.calls[0]!.arguments[0]!);
}

async function waitForNoKeys(prefix: string): Promise<void> {
  const isEmpty = async () => (await admin.kv.range(prefixRange(prefix))).count === 0;
  await waitFor(isEmpty, `the deletion of the keys in ${prefix}`);
}

test("an abandoned lock stops watching, and still deletes a key that is put later", async (t) => {
  const client = connect(t, cluster);
  const session = await client.session({ ttlSeconds: 6 });
  const watch = t.mock.method(client, "watch");
  const apply = await abandon(t, client, (options) => new Mutex(session, "lock").lock(options));
  await waitFor(() => watch.mock.callCount() > 0, "the watch for the late put");
  const cancel = t.mock.method(watch.mock.calls[0]!.result!, "cancel");
  await waitFor(() => cancel.mock.callCount() > 0, "the end of the watch");
  await apply();
  await waitForNoKeys("lock/");
  assert.deepEqual([watch.mock.callCount(), session.isAlive], [1, true]);
});

test("an abandoned add leaves only its item", async (t) => {
  const client = connect(t, cluster);
  const session = await client.session({ ttlSeconds: 6 });
  const queue = new Queue(session, "jobs");
  const apply = await abandon(t, client, (options) => queue.add("wash", options));
  await apply();
  await waitForNoKeys("__jobs/");
  assert.notEqual(await queue.tryTake(), undefined);
});
