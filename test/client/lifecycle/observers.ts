/** Runs everything that follows a prefix through outages and restores. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type Client,
  Election,
  EventType,
  Group,
  prefixRange,
  toText,
  WatchCompactedError,
} from "@kvorum/client";
import { waitFor } from "../../harness/wait-for.ts";
import type { RestoreKind, Site } from "./site.ts";

const KEY = "seen/a";
const SETTLE = { timeoutMs: 60_000 };

/** Starts all observers. `values` has the value of `KEY` that each has reported last. */
async function observeAll(client: Client) {
  const values: Record<string, string> = {};
  const relists: WatchCompactedError[] = [];
  const cache = await client.cache("seen/", { staleAfterMs: 3000 });
  values["cache"] = toText(cache.get(KEY)?.value);
  cache.onChange(
    ({ events }) =>
      (values["cache"] =
        events[0]?.type === EventType.PUT ? toText(events[0].kv.value) : "deleted"),
  );
  const members = new Group(client, "seen").watch();
  const leaders = new Election(await client.session(), "seen").observe();
  const stop = new AbortController();
  const loops = {
    async group() {
      for await (const change of members) values["group"] = toText(change.members[0]?.value);
    },
    async election() {
      for await (const { value } of leaders) values["election"] = toText(value);
    },
    async watch() {
      while (!stop.signal.aborted) {
        const { kvs, header } = await client.kv.range({ key: KEY });
        values["watch"] = toText(kvs[0]?.value);
        try {
          const watcher = client.watch({
            ...prefixRange("seen/"),
            startRevision: header!.revision + 1,
            signal: stop.signal,
          });
          for await (const { kv } of watcher.events()) values["watch"] = toText(kv?.value);
        } catch (error) {
          if (!(error instanceof WatchCompactedError)) throw error;
          relists.push(error);
        }
      }
    },
  };
  const running = Promise.allSettled(Object.values(loops).map((loop) => loop()));
  const matches = (value: string) => {
    assert.deepEqual(values, { cache: value, group: value, election: value, watch: value });
    return true;
  };
  return {
    cache,
    relists,
    expect: (value: string) =>
      waitFor(() => matches(value), `all observers to report ${value}`, SETTLE),
    close: async () => {
      cache.close();
      stop.abort();
      await Promise.all([members.return(), leaders[Symbol.asyncDispose]()]);
      assert.deepEqual(
        (await running).filter(({ status }) => status === "rejected"),
        [],
      );
    },
  };
}

export function testObservers(site: Site, restores: readonly RestoreKind[]): void {
  async function prepare() {
    const writer = site.connect();
    const { ID: lease } = await writer.lease.grant({ TTL: 3600 });
    const put = (value: string) =>
      writer.kv.put({ key: KEY, value, lease }, { retry: "repeatable" });
    await put("first");
    const observers = await observeAll(site.connect());
    await observers.expect("first");
    return { put, ...observers };
  }

  test("observers continue after an outage without a new list, and the cache is stale during it", async () => {
    const { put, cache, relists, expect, close } = await prepare();
    const reports: unknown[] = [];
    cache.onStale((isStale, error) => reports.push([isStale, error?.name]));
    cache.onChange(({ isRelist }) => reports.push({ isRelist }));
    await site.loseQuorum();
    await waitFor(() => cache.isStale && reports.length > 0, "the cache to become stale");
    assert.equal(toText(cache.get(KEY)?.value), "first");
    await site.cluster.startAll();
    await waitFor(() => !cache.isStale, "the cache to recover", SETTLE);
    await put("second");
    await expect("second");
    assert.deepEqual(reports, [[true, "EtcdError"], [false, undefined], { isRelist: false }]);
    assert.deepEqual(relists, []);
    await close();
    await waitFor(async () => (await site.countWatchers()) === 0, "the watchers to end");
  });

  for (const kind of restores) {
    test(`observers follow two restores (${kind}) of one snapshot`, async () => {
      const { put, relists, expect, close } = await prepare();
      await site.save();
      for (const round of [1, 2]) {
        await put(`lost ${round}`);
        await expect(`lost ${round}`);
        await site.restore(kind);
        await expect("first");
      }
      await put("last");
      await expect("last");
      assert.deepEqual(
        relists.map(({ isRestored }) => isRestored),
        [true, true],
      );
      await close();
    });
  }
}
