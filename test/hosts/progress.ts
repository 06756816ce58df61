/**
 * Checks progress on slow links. While writes continue:
 *
 * - Every connected member serves linearizable reads.
 * - No lease expires that is renewed through the most distant follower.
 * - A member that has missed more data than its link carries in a moment catches up.
 */
import { randomBytes } from "node:crypto";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as pause } from "node:timers/promises";
import { Random } from "../diff/random.ts";
import { launcher } from "../harness/server-kind.ts";
import { createMachines, FaultCluster, type Machines } from "./fault-cluster.ts";
import {
  describeProfiles,
  drawProfiles,
  type LinkProfile,
  type LinkProfiles,
  tuneTimeouts,
  usableMbits,
} from "./link-profile.ts";
import { Links } from "./links.ts";
import type { Host } from "./network.ts";
import { PROGRESS_PREFIX, ProgressLoad } from "./progress-load.ts";
import type { Log } from "./round.ts";

/** The data that a stopped member misses takes as long to transfer as this many puts, if the disks can hold it. */
const PUTS_PER_TRANSFER = 25_000;
const DATA_BYTES_MAX = 60e6;
const VALUE_BYTES = 100_000;
/** It also misses more entries than a leader keeps in memory. */
const MISSED_PUTS = 12_000;
const LEASES = 1200;
/** These limits only turn a hang into a failure. */
const STEP_SECONDS = 300;

const LAN: LinkProfile = { roundTripMs: 0.2, mbits: 1000, jitterMs: 0, loss: 0 };

/** Also gives the machines the timeouts that suit the links of the first `members`. With `fixed`, all links have that profile. */
export function drawLinks(
  { disks, trialHost }: Machines,
  { seed, fixed, members }: { seed: number; fixed: LinkProfile | undefined; members: number },
): LinkProfiles {
  const hosts = [...disks.keys(), trialHost];
  const profiles = drawProfiles(new Random(seed), hosts.length, fixed);
  for (const host of hosts) host.timeouts = tuneTimeouts(profiles, members);
  return profiles;
}

/** Keeps half a second of the link's bandwidth in flight, so that other requests wait no longer than that. */
async function writeData(
  cluster: FaultCluster,
  leader: Host,
  bytes: number,
  mbits: number,
): Promise<void> {
  let left = Math.ceil(bytes / VALUE_BYTES);
  const writers = Math.min(16, Math.ceil((mbits * 1e6) / 8 / 2 / VALUE_BYTES));
  const client = cluster.connect([leader]);
  const write = async (): Promise<void> => {
    while (left > 0) {
      const request = { key: `${PROGRESS_PREFIX}data/${left--}`, value: randomBytes(VALUE_BYTES) };
      await client.kv
        .put(request)
        .catch(() => cluster.retry([leader], ({ kv }) => kv.put(request)));
    }
  };
  await Promise.all(Array.from({ length: writers }, write)).finally(() => client.close());
}

export async function checkProgress(
  cluster: FaultCluster,
  links: Links,
  log: Log,
  leases: number = LEASES,
): Promise<void> {
  const leader = await cluster.leader();
  const distance = (host: Host): number => links.between(leader, host).roundTripMs;
  const [far, lagging] = cluster.others(leader).toSorted((a, b) => distance(b) - distance(a)) as [
    Host,
    Host,
  ];
  const load = new ProgressLoad(cluster);
  const delay = monitorEventLoopDelay();
  delay.enable();
  const until = async (what: string, seconds: number, isDone: () => boolean): Promise<void> => {
    const startMs = performance.now();
    for (; !isDone(); await pause(200)) {
      load.check();
      for (const host of cluster.members) host.checkNotExited();
      if (performance.now() - startMs > seconds * 1000) {
        throw new Error(`waited ${seconds} s in vain until ${what}`);
      }
    }
    log(`  ${what}, after ${Math.round((performance.now() - startMs) / 1000)} s`);
  };
  const during = async (what: string, seconds: number, work: Promise<unknown>): Promise<void> => {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => (isSettled = true));
    await until(what, seconds, () => isSettled);
    await work;
  };
  const ttlSeconds = Math.max(10, Math.ceil((3 * leader.timeouts["election-timeout"]!) / 1000));
  log(`  leader ${leader.name}, ${leases} leases of ${ttlSeconds} s through ${far.name}`);
  try {
    const startMs = performance.now();
    load.write(leader);
    await during(
      "reads are served",
      STEP_SECONDS,
      Promise.all([load.read(leader), load.read(far)]),
    );
    load.renew(far, leases, ttlSeconds);
    await during("the leases have outlived their TTL", STEP_SECONDS, pause(2500 * ttlSeconds));

    await lagging.stop("SIGTERM");
    const target = load.counts.puts + MISSED_PUTS;
    const mbits = Math.min(...[far, lagging].map((to) => usableMbits(links.between(leader, to))));
    const bytesPerSecond = (mbits * 1e6) / 8;
    const secondsPerPut = (performance.now() - startMs) / 1000 / load.counts.puts;
    const bytes = Math.min(DATA_BYTES_MAX, PUTS_PER_TRANSFER * secondsPerPut * bytesPerSecond);
    await during("the data is written", STEP_SECONDS, writeData(cluster, leader, bytes, mbits));
    await until(`${lagging.name} lags`, STEP_SECONDS, () => load.counts.puts >= target);
    cluster.start(lagging);
    const catchUpSeconds = Math.ceil(60 + (4 * bytes) / bytesPerSecond);
    await during(`${lagging.name} serves again`, catchUpSeconds, load.read(lagging, true));
    await during("it has kept up", STEP_SECONDS, pause(1000 * ttlSeconds));
    load.check();
  } finally {
    load.stop();
    const { puts, reads, renewals } = load.counts;
    log(`  checked ${puts} puts, ${reads} reads, ${renewals} renewals`);
    // A host that is short of CPU fails these checks too.
    delay.disable();
    log(`  the load was up to ${Math.round(delay.max / 1e6)} ms late`);
  }
}

export interface ProgressOptions {
  /** Each further round takes the next seed. */
  readonly seed: number;
  readonly rounds: number;
  readonly link: LinkProfile | undefined;
  readonly leases: number | undefined;
}

/** Runs only the progress check, on a new cluster in each round. */
export async function runProgress(
  { seed, rounds, link, leases }: ProgressOptions,
  log: Log,
): Promise<void> {
  const machines = await createMachines();
  const hosts = [...machines.disks.keys(), machines.trialHost];
  const links = await Links.create(hosts);
  for (let next = seed; next < seed + rounds; next++) {
    const profiles = drawLinks(machines, { seed: next, fixed: link, members: 3 });
    log([`seed ${next}:`, ...describeProfiles(profiles, 3)].join("\n"));
    try {
      // The setup takes minutes on slow links, and `faults` covers that.
      await links.shape(drawProfiles(new Random(next), hosts.length, LAN), next);
      const cluster = await FaultCluster.create(machines, launcher("kvorum"));
      await links.shape(profiles, next);
      await checkProgress(cluster, links, log, leases);
    } catch (error) {
      for (const { name, member } of hosts) if (member) log(`--- ${name}\n${member.logTail()}`);
      throw new Error(`seed ${next} failed`, { cause: error });
    }
  }
}
