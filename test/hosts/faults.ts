/**
 * Combines random operator actions with random faults under load, and checks these invariants:
 *
 * - No member exits unexpectedly.
 * - No acknowledged write is lost unless a command said so, and no resent write is applied twice.
 * - Whatever is reported restorable restores, and matches the trace.
 * - `status` names each fault, and exits 0 only if all members agree and serve.
 * - A read replica never returns a stale linearizable read, and is never promoted.
 * - A lock never has two holders, and only signers hold the CA key.
 * - An application's caches and groups equal the cluster at their revision, and converge. Its fencing tokens grow. It loses
 *   no lease, has no stale cache and sees no restore without a cause.
 *
 * The seed also draws the links between the hosts. The run ends with the checks of progress.ts.
 */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Random } from "../diff/random.ts";
import { launcher } from "../harness/server-kind.ts";
import { ArchiveChecks, waitUntilArchived } from "./archive-checks.ts";
import { CONFIG_PREFIX } from "./data-actions.ts";
import { CALLERS, createMachines, FaultCluster, type Machines } from "./fault-cluster.ts";
import { type Fault, unblock } from "./fault-kinds.ts";
import { describeProfiles, type LinkProfile } from "./link-profile.ts";
import { Links } from "./links.ts";
import type { Host } from "./network.ts";
import { checkProgress, drawLinks } from "./progress.ts";
import { addReplica, disturbReplica, removeReplica } from "./read-replica.ts";
import { holdsCaKey } from "./repairs.ts";
import type { Log, Round } from "./round.ts";
import { ACTIONS, describeDraw, type Draw, FAULTS, shuffle } from "./schedule.ts";
import { checkStatus, describeQuery } from "./status-check.ts";
import { LOG_PREFIX, Trace } from "./trace.ts";
import type { Effect } from "./verdict.ts";
import { readState, Workload } from "./workload.ts";

const INTERRUPT_MS_MAX = 2000;

export interface FaultOptions {
  readonly seed: number;
  readonly draws: readonly Draw[];
  /** No round starts after this time. */
  readonly minutes: number;
  /** The daemon of the last release. Required if an upgrade is drawn. */
  readonly released: readonly string[] | undefined;
  /** The profile of all links, instead of drawn ones. */
  readonly link: LinkProfile | undefined;
  /** Prints every output of `status`. */
  readonly isVerbose: boolean;
}

/** A cluster and everything that is known about it. It lasts until an upgrade needs a cluster of the last release. */
interface Deployment {
  readonly cluster: FaultCluster;
  readonly trace: Trace;
  readonly workload: Workload;
  readonly archiveChecks: ArchiveChecks;
}

async function deploy(
  machines: Machines,
  daemon: readonly string[],
  seed: number,
): Promise<Deployment> {
  const cluster = await FaultCluster.create(machines, daemon);
  const trace = new Trace();
  const workload = new Workload(cluster, trace, new Random(seed * 4 + 3));
  await workload.writeBulk();
  await workload.start();
  await workload.applications.start([LOG_PREFIX, CONFIG_PREFIX]);
  await waitUntilArchived(cluster, await cluster.catchUp());
  return { cluster, trace, workload, archiveChecks: new ArchiveChecks() };
}

const allHosts = ({ disks, trialHost }: Machines): Host[] => [...disks.keys(), trialHost];

/** Fails as soon as a member exits or an application sees a violation, which would otherwise show as a timeout. */
async function monitor({ cluster, workload }: Deployment, work: Promise<void>): Promise<void> {
  for (let isDone = false; !isDone;) {
    isDone = await Promise.race([work.then(() => true), pause(200, false)]);
    for (const host of allHosts(cluster)) host.checkNotExited();
    if (workload.violations.length > 0) throw new Error(workload.violations.join("\n"));
  }
}

/** The seed picks members by role, because it does not determine who wins an election. */
async function inject(round: Round, names: readonly string[]) {
  const { cluster, random, log } = round;
  const leader = await cluster.leader();
  const hosts = shuffle([leader, ...cluster.others(leader)], random);
  const faults: Fault[] = [];
  for (const [i, name] of names.entries()) {
    const host = hosts[i]!;
    const peer = random.pick(hosts.filter((other) => other !== host));
    const verdict = random.pick(["drop", "reject"] as const);
    const roles = `leader ${leader.name}, signer ${cluster.signer.name}`;
    log(`  ${name}: member ${host.name}, peer ${peer.name}, ${verdict} (${roles})`);
    faults.push(await FAULTS[name]!({ ...round, host, peer, leader, verdict }));
  }
  faults.push(...(await disturbReplica(round)));
  return { faults, faulty: hosts[0]! };
}

/** Every member must have the same keys at the same revision, including all acknowledged writes. */
async function checkMembers({ cluster, trace }: Round): Promise<void> {
  const acknowledged = Math.max(...trace.current.writes.values());
  const revision = await cluster.catchUp();
  assert.ok(revision >= acknowledged, `the revision fell from ${acknowledged} to ${revision}`);
  for (const host of cluster.members) {
    await cluster.catchUp([host]);
    const { pairs } = await cluster.retry([host], (client) => readState(client, revision));
    assert.deepEqual(trace.read(revision, pairs), [], `${host.name} is wrong at ${revision}`);
  }
  const holders = cluster.members.filter(holdsCaKey).map(({ name }) => name);
  const { name } = cluster.signer;
  assert.deepEqual(
    holders,
    [name],
    `only ${name} is a signer, but ${holders.join(", ")} hold the CA key`,
  );
}

async function runRound(deployment: Deployment, draw: Draw, isVerbose: boolean, log: Log) {
  const { cluster, workload, archiveChecks } = deployment;
  // Separate generators keep the choices reproducible when an action and a fault run concurrently.
  const roundOf = (part: number): Round => ({
    ...deployment,
    random: new Random(draw.seed * 4 + part),
    log,
  });
  const round = roundOf(0);
  const { random } = round;
  const checkAll = async (effects: readonly Effect[]): Promise<void> => {
    const queries = [CALLERS.certificate, CALLERS.password].map((callers) => ({
      caller: random.pick(callers),
      endpoints: random.pick([cluster.hosts, [random.pick(cluster.hosts)]]),
    }));
    log(`  status as ${queries.map(describeQuery).join(" and ")}`);
    const samples = await Promise.all(queries.map((query) => checkStatus(cluster, effects, query)));
    if (isVerbose) log(samples.join("\n"));
  };
  const { timing } = draw;
  if (draw.hasReplica) await addReplica(round);
  const action = await ACTIONS[draw.action]!(roundOf(1));
  const finish = async (): Promise<void> => {
    await action.finish();
    await workload.start();
  };
  if (timing === "before") await action.attempt().then(finish);
  const delayMs = timing === "interrupted by" ? random.below(INTERRUPT_MS_MAX) : 0;
  const [{ faults, faulty }] = await Promise.all([
    pause(delayMs).then(() => inject(roundOf(2), draw.faults)),
    timing === "interrupted by" && action.attempt(),
  ]);
  await checkAll(faults);
  if (faulty.isCurrent) assert.match(await cluster.dryRun(faulty), /Nothing was changed/);
  if (timing === "during") await action.attempt(faulty);
  await archiveChecks.checkDuringFault(round);
  log("  healing");
  await unblock(cluster);
  for (const { heal } of faults) await heal?.();
  if (timing === "after" || faults.some(({ reset }) => reset !== undefined)) {
    await cluster.catchUp();
    for (const { reset } of faults) await reset?.();
  }
  if (timing === "after") await workload.start().then(() => action.attempt());
  if (timing !== "before") await action.finish();
  await workload.start();
  await checkAll([]);
  await Promise.all([
    workload.waitForWrites(1),
    workload.waitForLockTurn(),
    workload.counters.check(),
    workload.applications.check(),
    checkMembers(round),
    archiveChecks.checkAll(round),
  ]);
  const checked = random.pick(cluster.members);
  if (checked.isCurrent) assert.match(await cluster.dryRun(checked), /Plan: restart[^]*can start/);
  await removeReplica(round);
}

function tally(names: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const name of names.toSorted()) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts].map(([name, count]) => `${name} ${count}`).join(", ") || "none";
}

function summarize(passed: readonly Draw[], deployments: readonly Deployment[]): string[] {
  const sum = (count: (deployment: Deployment) => number): number =>
    deployments.reduce((total, deployment) => total + count(deployment), 0);
  const [actions, faults] = [passed.map(({ action }) => action), passed.flatMap((d) => d.faults)];
  const drawn = [...actions, ...faults];
  const missing = Object.keys({ ...ACTIONS, ...FAULTS }).filter((name) => !drawn.includes(name));
  const counters = new Set(
    deployments.flatMap(({ workload }) => [...workload.applications.counts.keys()]),
  );
  const checked = [
    `${sum(({ trace }) => trace.acknowledged)} writes`,
    `${sum(({ workload }) => workload.counters.acknowledged)} counted writes`,
    `${sum(({ workload }) => workload.counters.unknown)} unknown outcomes`,
    `${sum(({ workload }) => workload.counts.reads)} long reads`,
    `${sum(({ workload }) => workload.counts.replicaReads)} reads from replicas`,
    `${sum(({ workload }) => workload.counts.watchEvents)} watch events`,
    `${sum(({ workload }) => workload.counts.lockTurns)} lock turns`,
    `${sum(({ archiveChecks }) => archiveChecks.restores)} restores`,
    ...[...counters].map(
      (name) => `${sum(({ workload }) => workload.applications.counts.get(name) ?? 0)} ${name}`,
    ),
  ];
  return [
    `actions: ${tally(actions)}`,
    `faults: ${tally(faults)}`,
    `not covered: ${missing.join(", ") || "nothing"}`,
    `checked: ${checked.join(", ")}`,
  ];
}

export async function runFaults(options: FaultOptions, log: Log): Promise<void> {
  const { seed, draws, minutes, released, link, isVerbose } = options;
  const deadlineMs = performance.now() + minutes * 60_000;
  const machines = await createMachines();
  const links = await Links.create(allHosts(machines));
  const profiles = drawLinks(machines, { seed, fixed: link, members: machines.disks.size });
  await links.shape(profiles, seed);
  log([`seed ${seed}:`, ...describeProfiles(profiles, machines.disks.size)].join("\n"));
  const deployments: Deployment[] = [];
  const passed: Draw[] = [];
  let step = "";
  try {
    for (const draw of draws) {
      if (performance.now() > deadlineMs) break;
      log(`seed ${seed}, round ${passed.length + 1}: ${describeDraw(draw)}`);
      step = `round ${passed.length + 1} (${describeDraw(draw)})`;
      const isUpgrade = draw.action === "upgrade";
      if (isUpgrade || deployments.length === 0) {
        await deployments.at(-1)?.workload.applications.stop();
        await deployments.at(-1)?.workload.stop();
        deployments.push(
          await deploy(machines, isUpgrade ? released! : launcher("kvorum"), draw.seed),
        );
      }
      const deployment = deployments.at(-1)!;
      await monitor(deployment, runRound(deployment, draw, isVerbose, log));
      passed.push(draw);
    }
    const last = deployments.at(-1);
    await last?.workload.applications.stop();
    await last?.workload.stop();
    step = "the progress check";
    log(`seed ${seed}: progress`);
    if (last !== undefined) await checkProgress(last.cluster, links, log);
  } catch (error) {
    for (const { name, member } of allHosts(machines)) {
      const lines = member?.log.filter((line) => !line.includes('"msg":"request stats"')) ?? [];
      const shown = isVerbose ? lines : lines.slice(-40);
      if (shown.length > 0) log([`--- ${name}`, ...shown].join("\n"));
    }
    throw new Error(`seed ${seed}, ${step} failed`, { cause: error });
  } finally {
    await deployments.at(-1)?.workload.stop();
    log(`seed ${seed}: ${passed.length} of ${draws.length} rounds passed`);
    for (const line of summarize(passed, deployments)) log(line);
  }
}
