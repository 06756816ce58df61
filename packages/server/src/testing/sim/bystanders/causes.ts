/** The ways in which the other client misbehaves. Nothing is required of its own calls. */
import {
  allKeys,
  type ApiMethod,
  Auth,
  ClientFilter,
  EtcdErrors,
  KV,
  Lease,
  Limit,
  LimitTarget,
  Maintenance,
  prefixEnd,
  Traffic,
  Watch,
  WatchCreateRequest,
  type WatchRequest,
} from "@kvorum/proto";
import type { Prng } from "../../../base/lib/testing/prng.ts";
import { APP_RANGE } from "./application.ts";
import { between, KIB, logUniform, MIB, pick } from "./draw.ts";
import { DATA_FRACTION, drawKeys, KEY_BYTES } from "./fill-data.ts";
import { type Actor, drawBytes, drawKey, HOSTS, ignoreFailure, type Scenario } from "./scenario.ts";
import type { ClientStream, SimClient } from "./sim-client.ts";

const OTHER_PREFIX = "other/";
const RECONNECT_MS = 200;
/** About what a member counts for each. They only set the pace of a leak. */
const WATCHER_BYTES = 3_400;
const STREAM_BYTES = 11_000;
const CONNECTION_BYTES = 40_000;
const LEASE_BYTES = 350;
const LEAK_STEP_MS = 100;

function toWatch(request: Partial<WatchCreateRequest>): Partial<WatchRequest> {
  return { createRequest: WatchCreateRequest.create(request) };
}

/** Runs `read` in a loop on a few connections that read more slowly than the application writes, or not at all. */
function slowReaders(
  read: (client: SimClient, prng: Prng, scenario: Scenario) => Promise<unknown>,
): Actor {
  return async (scenario, prng) => {
    const share = prng.chance(0.2) ? 0 : between(prng, 0.1, 0.7);
    const bytesPerSecond = Math.round(share * scenario.bytesPerSecond);
    const reading = { bytesPerSecond, windowBytes: pick(prng, [64 * KIB, 64 * KIB, MIB]) };
    const count = pick(prng, [1, 1, 2, 5]);
    scenario.report(`${count} clients read ${JSON.stringify(reading)}`);
    const readForever = async (): Promise<never> => {
      const client = scenario.connect("other", { reading });
      for (; ; await scenario.clock.sleep(RECONNECT_MS)) await read(client, prng, scenario);
    };
    await Promise.all(Array.from({ length: count }, readForever));
  };
}

async function download<Request>(
  client: SimClient,
  method: ApiMethod<Request, unknown>,
  request: Partial<Request>,
): Promise<void> {
  const stream = await client.open(method, () => {});
  stream.send(request);
  await stream.ended;
}

/** Watches the application's keys or all of them, and after a compaction from the oldest revision that is left. */
async function follow(client: SimClient, prng: Prng, { evidence }: Scenario): Promise<void> {
  const options = {
    ...pick(prng, [APP_RANGE, allKeys()]),
    prevKv: prng.chance(0.3),
    fragment: prng.chance(0.3),
  };
  const stream = await client.open(Watch.watch, ({ compactRevision: startRevision }) => {
    if (startRevision === 0) return;
    evidence.addError(EtcdErrors.compacted.message, "watch");
    stream.send(toWatch({ ...options, startRevision }));
  });
  stream.send(toWatch({ ...options, startRevision: prng.nextInt(2) }));
  await stream.ended;
}

/**
 * Calls `leakOne` until the items would take `fraction` of the memory. A leak follows the load of its application, so it
 * comes in bursts with pauses between them.
 */
async function leak(
  { clock, sizes, report }: Scenario,
  prng: Prng,
  { itemBytes, fraction }: { readonly itemBytes: number; readonly fraction: number },
  leakOne: () => unknown,
): Promise<void> {
  const bursts = 1 + prng.nextInt(4);
  const total = (fraction * sizes.memoryBytes) / itemBytes;
  for (let burst = 0; burst < bursts; burst++) {
    const steps = logUniform(prng, 2, 40);
    const count = Math.ceil(total / bursts / steps);
    report(`the client leaks ${count * steps} in ${steps * LEAK_STEP_MS} ms`);
    for (let step = 0; step < steps; step++) {
      await Promise.all([clock.sleep(LEAK_STEP_MS), ...Array.from({ length: count }, leakOne)]);
    }
    await clock.sleep((prng.nextFloat() * sizes.durationMs) / bursts);
  }
}

/** Clients get at most 30% of a small member's memory, so most leaks go on until they are restrained. */
function drawLeakedFraction(prng: Prng): number {
  return between(prng, 0.2, 0.7);
}

const leakWatchers: Actor = async (scenario, prng) => {
  const client = scenario.connect("other");
  const sharesStream = prng.chance(0.6);
  let shared: Promise<ClientStream<WatchRequest>> | undefined;
  const open = async (): Promise<ClientStream<WatchRequest>> => {
    const stream = await client.open(Watch.watch, () => {});
    void stream.ended.then(() => (shared = undefined));
    return stream;
  };
  const itemBytes = sharesStream ? WATCHER_BYTES : STREAM_BYTES;
  await leak(scenario, prng, { itemBytes, fraction: drawLeakedFraction(prng) }, async () => {
    const stream = await (sharesStream ? (shared ??= open()) : open());
    stream.send(toWatch({ key: drawKey(prng, OTHER_PREFIX, KEY_BYTES) }));
  });
};

const leakLeases: Actor = (scenario, prng) => {
  const client = scenario.connect("other");
  // Short leases expire together, and long ones fill the memory.
  const TTL = pick(prng, [3, 3600]);
  const fraction = between(prng, 0.05, 0.4) * DATA_FRACTION;
  return leak(scenario, prng, { itemBytes: LEASE_BYTES, fraction }, async () => {
    const lease = await ignoreFailure(client.call(Lease.leaseGrant, { TTL }));
    if (lease !== undefined)
      scenario.ledger.put(Buffer.from(`${lease.ID}`), 0, lease.header!.revision);
  });
};

const leakConnections: Actor = (scenario, prng) => {
  const watches = prng.chance(0.5);
  const key = Buffer.from(OTHER_PREFIX);
  const use = async (client: SimClient): Promise<void> => {
    if (!watches) return void (await ignoreFailure(client.call(KV.range, { key })));
    for (; ; await scenario.clock.sleep(5 * RECONNECT_MS)) {
      await download(client, Watch.watch, toWatch({ key }));
    }
  };
  const size = { itemBytes: CONNECTION_BYTES, fraction: drawLeakedFraction(prng) };
  return leak(scenario, prng, size, () => scenario.spawn(use(scenario.connect("other"))));
};

const churnWatches: Actor = async (scenario, prng) => {
  const { clock } = scenario;
  const client = scenario.connect("other");
  const perStream = pick(prng, [1, 1, 50]);
  const count = logUniform(prng, 1, 5);
  const lifeMs = logUniform(prng, 1, 500);
  // Replaying the history for each watcher would cost too much CPU time with large values.
  const startRevision = scenario.sizes.valueBytes < 2 * KIB ? prng.nextInt(2) : 0;
  const churn = async (): Promise<void> => {
    const stream = await client.open(Watch.watch, () => {});
    for (let watchId = 1; watchId <= perStream; watchId++) {
      stream.send(toWatch({ ...APP_RANGE, watchId, startRevision }));
      await clock.sleep(lifeMs / perStream);
      if (perStream > 1) stream.send({ cancelRequest: { watchId } });
    }
    stream.cancel();
  };
  await scenario.every(perStream * 40, () => Promise.all(Array.from({ length: count }, churn)));
};

/** A client that writes, reads and watches at a high rate, until and after the operator restricts it. */
function restricted(restrict: (scenario: Scenario, prng: Prng) => Promise<unknown>): Actor {
  return async (scenario, prng) => {
    const client = scenario.connect("other");
    const key = Buffer.from(OTHER_PREFIX);
    const send = async (): Promise<unknown> => {
      if (prng.chance(0.4)) return scenario.put(client, [key], drawBytes(prng, 100));
      if (prng.chance(0.8)) return client.call(KV.range, { key });
      const stream = await client.open(Watch.watch, () => stream.cancel());
      return stream.send(toWatch({ key, startRevision: prng.nextInt(2) }));
    };
    scenario.spawn(scenario.every(logUniform(prng, 25, 100), () => ignoreFailure(send())));
    await scenario.clock.sleep(between(prng, 0, 5_000));
    await restrict(scenario, prng);
  };
}

function limit(scenario: Scenario, prng: Prng): Promise<unknown> {
  const target = LimitTarget.create(
    scenario.usesAuth ? { user: "other" } : { prefix: Buffer.from(OTHER_PREFIX) },
  );
  const rate = prng.chance(0.5) ? { requestsPerSecond: 2 } : { bytesPerSecond: 200 };
  return scenario.command(Traffic.limitSet, { limit: Limit.create({ target, ...rate }) });
}

function block(scenario: Scenario, prng: Prng): Promise<unknown> {
  const filter = ClientFilter.create({ address: HOSTS.other });
  const request = { filter, blockMs: logUniform(prng, 2_000, 60_000) };
  return scenario.command(Traffic.clientKill, request, { server: scenario.otherServer });
}

/** Deletes thousands of keys in one revision, which one of its own watchers may read slowly. */
const deleteMany: Actor = async (scenario, prng) => {
  const client = scenario.connect("other");
  const range = { key: Buffer.from(OTHER_PREFIX), rangeEnd: prefixEnd(OTHER_PREFIX) };
  const value = drawBytes(prng, logUniform(prng, 10, 1000));
  for (let txns = logUniform(prng, 8, 30); txns > 0; txns--) {
    await ignoreFailure(scenario.put(client, drawKeys(prng, OTHER_PREFIX, 128, 16), value));
  }
  const reading = { windowBytes: 64 * KIB, bytesPerSecond: pick(prng, [0, 100 * KIB, Infinity]) };
  const watcher = scenario.connect("other", { reading });
  scenario.spawn(download(watcher, Watch.watch, toWatch({ ...range, prevKv: true })));
  await scenario.sleepUntilMidRun(prng);
  const deletion = client.call(KV.deleteRange, { ...range, prevKv: prng.chance(0.5) });
  const response = await ignoreFailure(deletion);
  if (response !== undefined) scenario.ledger.deletePrefix(OTHER_PREFIX, response.header!.revision);
};

const floodLogins: Actor = async (scenario, prng) => {
  const clients = Array.from({ length: logUniform(prng, 1, 16) }, () => scenario.connect("other"));
  const name = pick(prng, ["other", "app", "root", "unknown"]);
  const request = { name, password: prng.chance(0.5) ? name : "outdated" };
  const timeoutMs = pick(prng, [1_000, 5_000, 60_000]);
  await scenario.every(logUniform(prng, 15, 60), () =>
    ignoreFailure(pick(prng, clients).call(Auth.authenticate, request, timeoutMs)),
  );
};

export const LOGIN_FLOOD = "a flood of logins";

export const SLOW_READERS: Readonly<Record<string, Actor>> = {
  "a slow watcher": slowReaders(follow),
  "a slow streamed range": slowReaders((client) => download(client, KV.rangeStream, allKeys())),
  "a slow snapshot download": slowReaders((client, _prng, scenario) => {
    scenario.slowDownloaders.add(client);
    return download(client, Maintenance.snapshot, {});
  }),
};

export const CAUSES: Readonly<Record<string, Actor>> = {
  ...SLOW_READERS,
  "a leak of watchers": leakWatchers,
  "a leak of leases": leakLeases,
  "a leak of connections": leakConnections,
  "watches in a loop": churnWatches,
  "a limited client": restricted(limit),
  "a blocked client": restricted(block),
  "a large deletion": deleteMany,
  [LOGIN_FLOOD]: floodLogins,
};
