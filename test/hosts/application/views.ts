/** Follows the cluster with caches, a group and a plain watch. Each function returns a check that passes once it has converged. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import {
  type Client,
  EventType,
  Group,
  type GroupChange,
  type KeyValue,
  prefixRange,
  toText,
  WatchCompactedError,
} from "@kvorum/client";
import { type Context, ignoreRequestError } from "./context.ts";
import { count, type Counter, PREFIX, report, TTL_SECONDS } from "./messages.ts";

const COMPARE_INTERVAL_MS = 3000;
/** Large views are compared less often, so that the reads do not overload a member on a busy host. */
const COMPARE_MS_PER_KEY = 20;

export type Check = () => void | Promise<void>;

interface Contents {
  readonly revision: number;
  readonly lines: readonly string[];
}

function describe(kv: Omit<KeyValue, "version">): string {
  return [toText(kv.key), kv.createRevision, kv.modRevision, kv.lease, toText(kv.value)].join(" ");
}

async function list({ kv }: Client, prefix: string, revision = 0): Promise<Contents> {
  const { kvs, header } = await kv.range({ ...prefixRange(prefix), revision });
  return { revision: revision || header!.revision, lines: kvs.map(describe) };
}

function findDifference(
  actual: readonly string[],
  expected: readonly string[],
): string | undefined {
  const missing = new Set(expected);
  const extra = actual.find((line) => !missing.delete(line));
  if (extra !== undefined) return `wrongly has "${extra}"`;
  return missing.size > 0 ? `lacks "${[...missing][0]}"` : undefined;
}

/** Periodically compares a view with the cluster at the view's revision. */
function compareView(
  context: Context,
  prefix: string,
  counter: Counter,
  read: () => Contents,
): Check {
  const { client, signal } = context;
  const compare = async ({ revision, lines }: Contents): Promise<string | undefined> => {
    const difference = findDifference(lines, (await list(client, prefix, revision)).lines);
    count(counter);
    return difference && `the view of ${prefix} at revision ${revision} ${difference}`;
  };
  context.repeat(COMPARE_INTERVAL_MS, async () => {
    const view = read();
    const text = await compare(view).catch(ignoreRequestError);
    if (text !== undefined) report({ type: "anomaly", text });
    await pause(view.lines.length * COMPARE_MS_PER_KEY, undefined, { signal });
  });
  let target: Contents | undefined;
  return async () => {
    // A busy view may always lag a little, so it has until the next attempt to reach the revision of this one.
    const previous = target;
    target = await list(client, prefix);
    const view = read();
    const difference = findDifference(view.lines, target.lines);
    if (difference !== undefined) {
      assert.ok(
        view.revision >= (previous ?? target).revision,
        `the view of ${prefix} is at revision ${view.revision} of ${target.revision}, and ${difference}`,
      );
      assert.ifError(await compare(view));
    }
    target = undefined;
  };
}

export async function followCache(context: Context, prefix: string): Promise<Check> {
  const cache = await context.client.cache(prefix);
  const replayed = new Map(cache.values().map((kv) => [toText(kv.key), describe(kv)]));
  cache.onChange(({ events }) => {
    for (const { type, kv, prevKv } of events) {
      const key = toText(kv.key);
      assert.equal(prevKv && describe(prevKv), replayed.get(key));
      if (type === EventType.PUT) replayed.set(key, describe(kv));
      else replayed.delete(key);
    }
  });
  let staleness = "";
  cache.onStale((isStale, error) => {
    staleness = `the cache of ${prefix} is stale (${error?.message})`;
    if (isStale) count("stale caches");
  });
  context.repeat(500, () => cache.isStale && context.requireOutage(staleness));
  const check = compareView(context, prefix, "cache comparisons", () => ({
    revision: cache.revision,
    lines: cache.values().map(describe),
  }));
  return async () => {
    assert.ok(!cache.isStale, staleness);
    const difference = findDifference([...replayed.values()], cache.values().map(describe));
    assert.ok(difference === undefined, `a replay of the changes of ${prefix} ${difference}`);
    await check();
  };
}

export async function followGroup(context: Context): Promise<Check> {
  const { client, signal, settings } = context;
  const name = `${PREFIX}group`;
  const group = new Group(client, name);
  const member = await group.join(settings.name, { ttlSeconds: TTL_SECONDS });
  member.onChange((isMember) => {
    if (isMember || signal.aborted) return;
    count("losses");
    context.requireOutage("the membership was lost");
  });
  context.repeat(4000, () => member.update(randomUUID(), { signal }).catch(ignoreRequestError));
  const changes = group.watch({ signal });
  let latest = (await changes.next()).value as GroupChange;
  context.repeat(0, async () => {
    for await (latest of changes);
    assert.fail("the group's watch has ended");
  });
  const check = compareView(context, `${name}/`, "group comparisons", () => ({
    revision: latest.revision,
    lines: latest.members.map((each) =>
      describe({ ...each, key: Buffer.from(`${name}/${each.name}`), lease: each.leaseId }),
    ),
  }));
  return async () => {
    assert.ok(member.isMember, "the process has not rejoined the group");
    assert.deepEqual(latest.members.map((each) => each.name).sort(), settings.names);
    await check();
  };
}

/** Watches a key that changes only in the check, so the watch is idle during the faults. */
export function followKey(context: Context): Check {
  const { client, signal, settings } = context;
  const key = `${PREFIX}watched/${settings.name}`;
  const written = new Set<string>();
  let seen = "";
  context.repeat(500, async () => {
    const response = await client.kv.range({ key }).catch(ignoreRequestError);
    if (response === undefined) return;
    try {
      const watcher = client.watch({ key, after: response.header, signal });
      for await (const { kv } of watcher.events()) seen = toText(kv!.value);
      assert.fail("the watch has ended");
    } catch (error) {
      if (!(error instanceof WatchCompactedError)) throw error;
      if (!error.isRestored) return;
      count("restored watches");
      report({ type: "anomaly", text: "a watch reported a restore" });
    }
  });
  return async () => {
    if (written.has(seen)) return written.clear();
    const value = randomUUID();
    written.add(value);
    await client.kv.put({ key, value });
    assert.fail("the watch delivers no events");
  };
}
