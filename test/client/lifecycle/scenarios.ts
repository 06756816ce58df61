/** Runs all recipes at once through each fault, so that they share one outage or restore. */
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import {
  allKeys,
  type Client,
  type EtcdError,
  EtcdErrors,
  type EtcdStatus,
  isSessionLost,
  toText,
} from "@kvorum/client";
import { waitFor } from "../../harness/wait-for.ts";
import { testObservers } from "./observers.ts";
import { createActor, EXCLUSIVE, HOLDERS, type Recipe, WAITERS } from "./recipes.ts";
import { blockEventLoop, type RestoreKind, Site, type SiteOptions } from "./site.ts";

/** No lease with this TTL expires during a test, so a call or a cleanup that waits for one never ends. */
const LONG_TTL = 3600;
const SETTLE = { timeoutMs: 60_000 };

export interface LifecycleOptions extends SiteOptions {
  readonly restores: readonly RestoreKind[];
  /** The TTL of the sessions that an outage or a stall must end. */
  readonly shortTtl: number;
}

const is = (status: EtcdStatus) => (error: EtcdError) => error.is(status);

/** Runs a step for all rows concurrently, and names the recipes for which it fails or does not end. */
async function each<Row extends Recipe, Added>(
  rows: readonly Row[],
  step: (row: Row) => Added | Promise<Added>,
): Promise<(Row & Added)[]> {
  const pending = new Set(rows.map(({ title }) => title));
  const failures: string[] = [];
  const results = rows.map(async (row) => {
    try {
      return { ...row, ...(await step(row)) };
    } catch (error) {
      return void failures.push(`${row.title}: ${(error as Error).stack}`);
    } finally {
      pending.delete(row.title);
    }
  });
  await waitFor(() => pending.size === 0, "the recipes", {
    timeoutMs: 90_000,
    intervalMs: 10,
  }).catch(() => undefined);
  assert.deepEqual({ failures, pending: [...pending] }, { failures: [], pending: [] });
  return (await Promise.all(results)) as (Row & Added)[];
}

function holdAll(client: Client, ttl: number, recipes = HOLDERS) {
  return each(recipes, async (recipe) => {
    const actor = await createActor(client, recipe, ttl);
    return { actor, hold: await recipe.acquire(actor) };
  });
}

function blockAll(client: Client, recipes = WAITERS) {
  return each(recipes, async (recipe) => ({
    blocker: await (recipe.block ?? recipe.acquire)(await createActor(client, recipe, LONG_TTL)),
  }));
}

/** Keeps a rejection from counting as unhandled before the test looks at it. */
function track<T>(promise: Promise<T>) {
  promise.catch(() => undefined);
  return { promise };
}

async function listLeasedKeys(client: Client): Promise<string[]> {
  const { kvs } = await client.kv.range(allKeys());
  // The idempotency key of a retried write stays until its session ends.
  return kvs.flatMap(({ key, lease }) =>
    lease === 0n || toText(key).includes("/done/") ? [] : toText(key),
  );
}

/** etcd lists a member's leases without a read index, so that member first serves a linearizable read. */
async function listLeases(client: Client) {
  const options = { endpoint: client.endpoints[0]! };
  await client.kv.range(allKeys(), options);
  return (await client.lease.leases(options)).leases;
}

function waitForLeasedKeys(client: Client, expected: readonly string[]): Promise<boolean> {
  const matches = async () => {
    assert.deepEqual(await listLeasedKeys(client), expected);
    return true;
  };
  return waitFor(matches, "the cleanup", SETTLE);
}

/** Each holder and each waiter has one watcher, and the two consumers of a queue have a second. */
function waitForWaiters(site: Site): Promise<boolean> {
  return waitFor(
    async () => (await site.countWatchers()) === EXCLUSIVE.length + WAITERS.length + 2,
    "all waiters to watch",
    SETTLE,
  );
}

export function testLifecycle(options: LifecycleOptions): Site {
  const site = new Site();
  before(() => site.start(options));
  afterEach(() => site.reset());
  after(() => site.dispose());
  testHealthyCluster(site);
  testLosses(site, options);
  testOutages(site, options);
  for (const kind of options.restores) testRestores(site, kind);
  testObservers(site, options.restores);
  return site;
}

function testHealthyCluster(site: Site): void {
  test("each holder has a higher fencing token, and disposal frees its key, watcher and lease", async () => {
    const client = site.connect();
    const rows = await holdAll(client, LONG_TTL);
    await waitFor(async () => (await site.countWatchers()) === rows.length, "a watcher per holder");
    await each(rows, async ({ actor, hold, acquire, title }) => {
      const conditions = hold.fence?.isOwner() ?? [];
      const isOwner = async () => (await actor.client.txn().if(conditions).commit()).succeeded;
      assert.equal(hold.fence === undefined, ["Group.join", "DoubleBarrier"].includes(title));
      if (hold.fence) assert.equal(await isOwner(), true);
      assert.equal(hold.isHeld(), true);
      await hold.release();
      assert.deepEqual([hold.isHeld(), hold.signal?.aborted], [false, true]);
      const next = await acquire(actor);
      if (hold.fence)
        assert.deepEqual([await isOwner(), next.fence!.token > hold.fence.token], [false, true]);
      await (next.disposable?.[Symbol.asyncDispose]() ?? next.release());
    });
    await waitForLeasedKeys(client, []);
    await waitFor(async () => (await site.countWatchers()) === 0, "the watchers to end");
    await each(rows, ({ actor }) => actor.session[Symbol.asyncDispose]());
    assert.deepEqual(await listLeases(client), []);
  });

  test("closing the client ends every wait", async () => {
    const client = site.connect();
    const rows = await each(await blockAll(site.connect()), async (row) =>
      track(row.acquire(await createActor(client, row, LONG_TTL))),
    );
    await waitForWaiters(site);
    client.close();
    await each(rows, ({ promise }) =>
      assert.rejects(promise, /context canceled|session is expired/),
    );
  });
}

function testLosses(site: Site, { shortTtl }: LifecycleOptions): void {
  const expectLoss = (rows: Awaited<ReturnType<typeof holdAll>>) =>
    each(rows, async ({ hold, runsWork, reacquires }) => {
      await waitFor(() => hold.signal?.aborted, "the signal to abort");
      if (runsWork) await assert.rejects(hold.release(), is(EtcdErrors.sessionExpired));
      else if (reacquires) await waitFor(hold.isHeld, "a new session to acquire the key", SETTLE);
      else assert.equal(hold.isHeld(), false);
    });

  test("every holder notices the deletion of its key", async () => {
    const rows = await holdAll(site.connect(), LONG_TTL);
    await site.connect().kv.deleteRange(allKeys());
    await expectLoss(rows);
  });

  test("every holder notices the revocation of its lease", async () => {
    const client = site.connect();
    const rows = await holdAll(client, LONG_TTL);
    await Promise.all((await listLeases(client)).map(({ ID }) => client.lease.revoke(ID)));
    await expectLoss(rows);
  });

  test("work that returns before any watch reports the deletion of its key does not succeed", async (t) => {
    const client = site.connect();
    await each(
      HOLDERS.filter(({ runsWork }) => runsWork),
      async (recipe) => {
        const actor = await createActor(client, recipe, LONG_TTL);
        t.mock.method(actor.client, "watch", () => client.watch({ key: "unused" }));
        const hold = await recipe.acquire(actor);
        await actor.client.kv.deleteRange(allKeys());
        await assert.rejects(hold.release(), is(EtcdErrors.sessionExpired));
      },
    );
  });

  test("the error of work that has lost its key is recognized, and no other", async () => {
    const client = site.connect();
    const lost = client.withLock("a", async (signal) => {
      await client.kv.deleteRange(allKeys());
      await sleep(LONG_TTL * 1000, undefined, { signal });
    });
    await assert.rejects(
      lost,
      (error: Error) => error.name === "AbortError" && isSessionLost(error),
    );
    await assert.rejects(
      client.withLock("a", () => Promise.reject(new Error("no"))),
      (error) => !isSessionLost(error),
    );
  });

  test("directly after a stall of a full TTL, no holder claims its key", async () => {
    const rows = await holdAll(site.connect(), shortTtl);
    assert.ok(rows.every(({ hold }) => hold.isHeld()));
    blockEventLoop(shortTtl * 1000 + 1);
    assert.deepEqual(
      rows
        .filter(({ hold, actor }) => hold.isHeld() || actor.session.isAlive)
        .map(({ title }) => title),
      [],
    );
    assert.throws(() => rows[0]!.hold.signal!.throwIfAborted(), is(EtcdErrors.leaseNotFound));
    await expectLoss(rows);
  });
}

export function testBusyApplication(site: Site): void {
  test("every holder survives repeated stalls of more than a third of its TTL", async () => {
    const warnings: string[] = [];
    const rows = await holdAll(
      site.connect({ log: (level, message) => level === "warn" && warnings.push(message) }),
      10,
    );
    warnings.length = 0;
    for (let count = 0; count < 8; count++) {
      await sleep(20);
      blockEventLoop(3500);
    }
    await each(rows, ({ hold, actor }) =>
      assert.ok(!hold.signal?.aborted && actor.session.isAlive),
    );
    assert.deepEqual(warnings, []);
  });
}

function testOutages(site: Site, { shortTtl }: LifecycleOptions): void {
  test("without a quorum, a wait ends when its caller says so, and leaves no key", async () => {
    const client = site.connect();
    const blocked = await blockAll(client);
    const blockers = await listLeasedKeys(client);
    const stop = new AbortController();
    const rows = await each(blocked, async (row) => {
      const [actor, late] = await Promise.all([1, 2].map(() => createActor(client, row, LONG_TTL)));
      return { late: late!, ...track(row.acquire(actor!, { signal: stop.signal })) };
    });
    await waitForWaiters(site);
    await site.loseQuorum();
    stop.abort();
    await each(rows, async ({ promise, acquire, late }) => {
      await assert.rejects(
        acquire(late, { timeoutMs: 300 }),
        is(EtcdErrors.contextDeadlineExceeded),
      );
      await assert.rejects(promise, is(EtcdErrors.contextCanceled));
    });
    await site.cluster.startAll();
    await waitForLeasedKeys(client, blockers);
  });

  test("without a quorum, a release ends, and its cleanup continues in the background", async () => {
    const client = site.connect();
    const rows = await holdAll(
      client,
      LONG_TTL,
      HOLDERS.filter(({ title }) => title !== "Queue.process"),
    );
    await site.loseQuorum();
    await each(rows, async ({ hold, runsWork }) => {
      if (runsWork) await hold.release();
      else
        await assert.rejects(
          hold.release({ timeoutMs: 300 }),
          is(EtcdErrors.contextDeadlineExceeded),
        );
      assert.equal(hold.isHeld(), false);
    });
    await site.cluster.startAll();
    await waitForLeasedKeys(client, []);
    await each(rows, ({ hold }) => hold.release());
  });

  test("an unlimited wait survives an outage that is longer than the client's timeout and its own TTL", async () => {
    const client = site.connect({ commandTimeoutMs: 1000 * shortTtl });
    const rows = await each(await blockAll(site.connect()), async (row) => {
      const actor = { ...(await createActor(client, row, LONG_TTL)), ttlSeconds: shortTtl };
      const late = await createActor(client, { ...row, title: `late ${row.title}` }, LONG_TTL);
      return { late, ...track(row.acquire(actor)) };
    });
    const witness = await client.session({ ttlSeconds: shortTtl });
    await waitForWaiters(site);
    await site.loseQuorum();
    const started = rows
      .slice(0, EXCLUSIVE.length)
      .map((row) => ({ ...row, ...track(row.acquire(row.late)) }));
    await Promise.all([assert.rejects(client.kv.get("any")), witness.done]);
    await site.cluster.startAll();
    await each(started, ({ promise }) => promise);
    assert.deepEqual(
      (await Promise.all(rows.map((row) => Promise.race([row.promise, Promise.resolve()])))).filter(
        Boolean,
      ),
      [],
    );
    await each(rows, ({ blocker, promise }) => Promise.all([blocker.release(), promise]));
  });
}

function testRestores(site: Site, kind: RestoreKind): void {
  test(`after a restore (${kind}), holders in the backup keep their keys, and later waiters get their turn`, async () => {
    const client = site.connect();
    const blocked = await each(await blockAll(client), async (row) => ({
      actor: await createActor(client, row, LONG_TTL),
    }));
    await site.save();
    await Promise.all(Array.from({ length: 300 }, () => client.kv.put({ key: "lost" })));
    const rows = await each(blocked, ({ acquire, actor }) => track(acquire(actor)));
    const later = await holdAll(
      client,
      LONG_TTL,
      HOLDERS.map((recipe) => ({ ...recipe, title: `later ${recipe.title}` })),
    );
    await site.restore(kind);
    await each(later, ({ hold }) =>
      waitFor(() => hold.signal?.aborted, "a holder that the backup lacks to notice", SETTLE),
    );
    await each(rows, async ({ blocker, promise }) => {
      assert.equal(await Promise.race([promise, Promise.resolve("waiting")]), "waiting");
      assert.notEqual(blocker.signal?.aborted, true);
      await Promise.all([blocker.release(), promise]);
    });
  });

  test(`a key that a restore (${kind}) brings back is deleted by the session that had released it`, async () => {
    const client = site.connect();
    // A live restore shows in the next renewal.
    const rows = await holdAll(
      client,
      kind === "live" ? 30 : LONG_TTL,
      HOLDERS.filter(({ isSessionless }) => !isSessionless),
    );
    await client.kv.put({ key: "own", lease: rows[0]!.actor.session.leaseId });
    await site.save();
    await each(rows, ({ hold }) => hold.release());
    await waitForLeasedKeys(client, ["own"]);
    await site.restore(kind);
    await waitForLeasedKeys(client, ["own"]);
    assert.ok(rows.every(({ actor }) => actor.session.isAlive));
  });

  test(`a holder that a restore (${kind}) puts back in the wait queue has lost its key`, async () => {
    const [client, other] = [site.connect(), site.connect()];
    const rows = await each(await blockAll(other), async (row) =>
      track(row.acquire(await createActor(client, row, LONG_TTL))),
    );
    await waitForWaiters(site);
    await site.save();
    const holders = await each(rows.slice(0, EXCLUSIVE.length), async ({ blocker, promise }) => ({
      hold: await blocker.release().then(() => promise),
    }));
    const fenced = holders.flatMap(({ hold: { fence }, ...row }) =>
      fence && !row.block ? { ...row, conditions: fence.isOwner() } : [],
    );
    other.close();
    await site.restore(kind);
    await each(fenced, async ({ title, conditions }) => {
      // The holder may have deleted its key already, so this leaves out the condition on that.
      const { succeeded } = await client
        .namespace(`${title}:`)
        .kv.txn({ compare: conditions.slice(1) });
      assert.equal(succeeded, false);
    });
    await each(holders, ({ hold }) =>
      waitFor(() => !hold.isHeld(), "the holder to notice", SETTLE),
    );
  });
}
