/** Each disturbance asserts that it has taken effect, and resolves to that evidence once it has ended. */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { getOp, prefixRange, toText } from "@kvorum/client";
import { emulateLimit } from "../growth/emulated-limit.ts";
import type { Member } from "../harness/member.ts";
import { withRetry } from "../soak/churn.ts";
import type { Applications } from "./applications.ts";
import { countLargeValues, LARGE_PREFIX } from "./fill.ts";
import { GoProgram } from "./go-program.ts";
import { findPrograms } from "./programs.ts";
import { clientUrlOf, MIB, peerUrlOf, type Testbed } from "./testbed.ts";

interface Context {
  readonly bed: Testbed;
  readonly applications: Applications;
  readonly target: Member;
}

export type Disturbance = (context: Context) => Promise<string>;

const KIB = 1024;
/** A disturbance lasts this long at its full size, so that a member's periodic checks see it. */
const HOLD = { rounds: 6 };
/** This is longer than a member's request timeout plus three election timeouts, after which it may end watches. */
const OUTAGE_SECONDS = 18;
const WATCHERS = "etcd_debugging_mvcc_watcher_total";
const WATCH_STREAMS = "etcd_debugging_mvcc_watch_stream_total";
const DESCRIPTORS = "process_open_fds";
/** The applications' own connections and watchers vary by less than this. */
const GAUGE_NOISE = 50;
const LEASE_BATCH = 256;
const PAGE_KEYS = 1000;
/** A lookup of every so many keys reaches each leaf of an index. */
const LOOKUP_STRIDE = 16;

/** Leaks one item per `bytesEach` of the memory limit, which is more than a member has room for. */
function leak(what: string, bytesEach: number, gauge: string): Disturbance {
  return async ({ bed, applications, target }) => {
    const before = await bed.metric(target, gauge);
    const held = async (): Promise<number> => (await bed.metric(target, gauge)) - before;
    const leaker = new GoProgram<{ opened: number; lost: number }>((await findPrograms()).leak, [
      ...bed.tlsFlags,
      `--endpoint=${new URL(clientUrlOf(target)).host}`,
      `--count=${Math.round(bed.limitBytes / bytesEach)}`,
      what,
    ]);
    try {
      const { opened, lost } = await leaker.report(3 * bed.patienceMs);
      const count = await held();
      const evidence = `${opened} opened, ${lost} refused or closed, ${count} held`;
      assert.ok(opened > GAUGE_NOISE && (lost > 0 || count > opened - GAUGE_NOISE), evidence);
      await applications.waitForProgress(HOLD);
      leaker.kill();
      await bed.until(async () => (await held()) < GAUGE_NOISE, `the ${what} to be released`);
      return evidence;
    } finally {
      leaker.kill();
    }
  };
}

/** Leases are replicated data, which stops writes once it exceeds the budget. These fit, and `../growth` covers the rest. */
async function leakLeases({ bed, applications, target }: Context): Promise<string> {
  const { lease } = bed.client;
  const options = { endpoint: clientUrlOf(target) };
  const batches: bigint[][] = [];
  const grant = async (): Promise<bigint> => (await lease.grant({ TTL: 86_400 }, options)).ID;
  while (batches.length * LEASE_BATCH < bed.limitBytes / (32 * KIB)) {
    batches.push(await Promise.all(Array.from({ length: LEASE_BATCH }, () => withRetry(grant))));
  }
  await applications.waitForProgress(HOLD);
  // A revocation fails unless the lease has lasted until now.
  for (const ids of batches)
    await Promise.all(ids.map((id) => withRetry(() => lease.revoke(id, options))));
  return `${batches.flat().length} granted and revoked`;
}

async function stallDisk({ bed, applications, target }: Context): Promise<string> {
  const seconds = OUTAGE_SECONDS * bed.slowdown;
  const syncSeconds = (): Promise<number> =>
    bed.metric(target, "etcd_disk_wal_fsync_duration_seconds_sum");
  const before = await syncSeconds();
  const progress = pause(seconds * 500).then(() => applications.waitForProgress({ down: target }));
  await Promise.all([bed.host.stallDisk(target, seconds), progress]);
  await bed.until(async () => (await syncSeconds()) - before > seconds / 2, "a stalled sync");
  return `WAL syncs took ${Math.round((await syncSeconds()) - before)} s`;
}

async function pauseProcess({ bed, applications, target }: Context): Promise<string> {
  const seconds = OUTAGE_SECONDS * bed.slowdown;
  await bed.host.signal(target, "STOP");
  try {
    await Promise.race([
      bed.metrics(target).then(() => assert.fail("the paused member has responded")),
      Promise.all([pause(seconds * 1000), applications.waitForProgress({ down: target })]),
    ]);
  } finally {
    await bed.host.signal(target, "CONT");
  }
  return `no response for ${seconds} s`;
}

/** Adds a non-voter with too little memory for the data. etcd has no read replicas, so it gets a learner. */
async function addSmallReplica({ bed, applications }: Context): Promise<string> {
  const { cluster } = bed.client;
  const isEtcd = bed.cluster.kind === "etcd";
  const replica = await bed.newMember("replica");
  replica.flags["initial-cluster-state"] = "existing";
  if (!isEtcd) replica.flags["read-replica"] = "true";
  const limitMib = (bed.limitBytes * 3) / 8 / MIB;
  const limit = emulateLimit([replica], limitMib);
  const peerURLs = [peerUrlOf(replica)];
  // A change of members is rejected for a few seconds after a voter has connected.
  const { member } = await bed.until(
    () =>
      isEtcd
        ? cluster.memberAdd({ peerURLs, isLearner: true })
        : cluster.memberAddReplica(peerURLs),
    "the replica to be added",
  );
  try {
    await applications.waitForProgress();
    replica.spawn();
    if (isEtcd) await replica.ready(bed.patienceMs);
    else await replica.waitForLog("has stopped serving", 3 * bed.patienceMs);
    await applications.waitForProgress(HOLD);
    assert.ok(replica.running, `the replica has exited:\n${replica.logTail()}`);
    const peakMib = Math.floor(limit.takePeakBytes() / MIB);
    const detail = `the replica took ${peakMib} of ${limitMib} MiB`;
    if (peakMib >= limitMib) {
      applications.record({ kind: "exceeded memory", detail });
      if (!isEtcd) console.log(replica.logTail());
    }
    return detail;
  } finally {
    if (replica.running) await replica.kill();
    await bed.until(() => cluster.memberRemove(member!.ID), "the replica to be removed");
  }
}

async function restart({ bed, applications }: Context, member: Member): Promise<void> {
  await bed.stop(member);
  try {
    await applications.waitForProgress({ down: member });
  } finally {
    member.spawn();
    await member.ready(bed.patienceMs);
  }
  await applications.waitForProgress();
}

/** Reads both ranges and single keys, because they take different paths through a freshly loaded index. */
async function scanAfterRestart(context: Context): Promise<string> {
  const { bed, applications, target } = context;
  await restart(context, target);
  const { kv } = bed.client;
  const options = { endpoint: clientUrlOf(target) };
  const range = prefixRange("long/");
  const { count } = await withRetry(() => kv.range({ ...range, countOnly: true }, options));
  let scanned = 0;
  for (let key = "long/", more = true; more;) {
    const page = await kv.range({ ...range, key, limit: PAGE_KEYS }, options);
    const sample = page.kvs.filter((_, i) => i % LOOKUP_STRIDE === 0);
    await kv.txn({ success: sample.map((each) => getOp(each.key)) }, options);
    scanned += page.kvs.length;
    [key, more] = [`${toText(page.kvs.at(-1)!.key)}\0`, page.more];
  }
  assert.equal(scanned, count);
  await applications.waitForProgress(HOLD);
  return `${scanned} keys read`;
}

async function restartAll(context: Context): Promise<string> {
  const { bed, target } = context;
  const order = [target, ...bed.voters.filter((voter) => voter !== target)];
  for (const member of order) await restart(context, member);
  return `${order.map(({ name }) => name).join(", ")} restarted`;
}

async function deleteLargeValues({ bed, applications, target }: Context): Promise<string> {
  await applications.waitForCachedKeys(countLargeValues(bed));
  const options = { endpoint: clientUrlOf(target) };
  const { deleted } = await bed.client.kv.deleteRange(prefixRange(LARGE_PREFIX), options);
  await applications.waitForCachedKeys(0);
  return `${deleted} keys deleted`;
}

export const DISTURBANCES = {
  "leaked-connections": leak("connections", 64 * KIB, DESCRIPTORS),
  "leaked-watchers": leak("watchers", KIB, WATCHERS),
  "leaked-watch-streams": leak("watch-streams", 16 * KIB, WATCH_STREAMS),
  "leaked-watch-connections": leak("watch-connections", 64 * KIB, WATCH_STREAMS),
  "leaked-leases": leakLeases,
  "stalled-disk": stallDisk,
  "paused-process": pauseProcess,
  "small-replica": addSmallReplica,
  "scan-after-restart": scanAfterRestart,
  "rolling-restart": restartAll,
  "large-deletion": deleteLargeValues,
};

export type DisturbanceName = keyof typeof DISTURBANCES;
