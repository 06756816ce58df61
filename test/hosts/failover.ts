/**
 * Fails one of three members at a time, under applications and scripts that have default options and a list of endpoints.
 * No write may fail, return a wrong result or be applied twice.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type Client, createClient, passwordToken } from "@kvorum/client";
import { Random } from "../diff/random.ts";
import { commandWrites, libraryWrites } from "../harness/counter-writes.ts";
import { CountingWriter } from "../harness/counting-writer.ts";
import { Ctl } from "../harness/ctl.ts";
import { launcher } from "../harness/server-kind.ts";
import { createMachines, FaultCluster, PASSWORD } from "./fault-cluster.ts";
import { block, cut, unblock } from "./fault-kinds.ts";
import { type Host, OPERATOR_ADDRESS } from "./network.ts";
import type { Log } from "./round.ts";
import { deck } from "./schedule.ts";

/** This spans an election, so that a member can return before, during or after it. */
const HOLD_MS_MAX = 3000;

const FAULTS: Readonly<Record<string, (host: Host, peers: readonly Host[]) => unknown>> = {
  killed: (host) => host.stop("SIGKILL"),
  restarted: (host) => host.stop("SIGTERM"),
  frozen: (host) => host.member!.pause(),
  "cut off from its peers": (host, peers) => cut(host, peers, "drop"),
  "cut off from peers and clients": async (host, peers) => {
    await block(host, `ip saddr ${OPERATOR_ADDRESS}`, "drop");
    await cut(host, peers, "drop");
  },
};

const SITUATIONS = Object.keys(FAULTS).flatMap((fault) =>
  (["leader", "follower"] as const).map((role) => ({ fault, role })),
);

function startWriters(cluster: FaultCluster): CountingWriter[] {
  const endpoints = cluster.hosts.map(({ clientUrl }) => clientUrl);
  const authToken = (client: Client) =>
    passwordToken(client, { name: "dev", password: PASSWORD }, 0);
  const clients = {
    certificate: createClient({ endpoints, tls: cluster.readTlsFiles("app") }),
    password: createClient({ endpoints, tls: cluster.readTlsFiles("guest"), authToken }),
  };
  const files = Object.entries({ cacert: "ca", cert: "app", key: "app-key" }).map(
    ([flag, name]) => `--${flag}=${join(cluster.tlsDir, name)}.pem`,
  );
  const withFlags = new Ctl("kvorumctl", [...launcher("kvorumctl"), ...files], endpoints.join());
  let runs = 0;
  // Every other command takes its endpoints from the operator's context.
  const run: Ctl["run"] = (...args) =>
    (runs++ % 2 === 0 ? withFlags : cluster.operator).run(...args);
  return [
    ...Object.entries(clients).flatMap(([name, client]) =>
      [30, 300].map(
        (intervalMs) =>
          new CountingWriter(`/app/${name}-${intervalMs}/`, libraryWrites(client), intervalMs),
      ),
    ),
    new CountingWriter("/app/kvorumctl/", commandWrites({ run }), 0),
  ];
}

export async function runFailover(seed: number, rounds: number, log: Log): Promise<void> {
  const cluster = await FaultCluster.create(await createMachines(), launcher("kvorum"));
  const random = new Random(seed);
  const nextSituation = deck(SITUATIONS, random);
  const writers = startWriters(cluster);
  const waitForWrites = (count: number) =>
    Promise.all(writers.map((writer) => writer.waitForWrites(count)));
  let errors = 0;
  const reportErrors = (): void => {
    const failures = writers.flatMap((writer) => writer.failures.splice(0));
    errors += failures.length;
    for (const { text } of failures) log(`  ERROR: ${text}`);
    if (failures.length === 0) return;
    for (const { name, member } of cluster.hosts) log(`--- ${name}\n${member!.logTail()}`);
  };
  await waitForWrites(1);
  for (let round = 1; round <= rounds; round++) {
    const { fault, role } = nextSituation();
    const leader = await cluster.leader();
    const host = role === "leader" ? leader : random.pick(cluster.others(leader));
    log(`seed ${seed}, round ${round}: ${role} ${host.name} ${fault}`);
    await FAULTS[fault]!(host, cluster.others(host));
    // Most faults last until every writer has made progress, so that waiting for the member does not pass.
    await Promise.all([pause(random.below(HOLD_MS_MAX)), random.chance(0.75) && waitForWrites(2)]);
    await unblock(cluster);
    if (host.isRunning) host.member!.resume();
    for (const each of cluster.hosts) each.checkNotExited();
    cluster.start(host);
    await cluster.catchUp();
    await waitForWrites(1);
    const slowest = writers.reduce((a, b) => (a.longestWriteMs > b.longestWriteMs ? a : b));
    log(`  the longest write took ${slowest.longestWriteMs.toFixed(0)} ms (${slowest.prefix})`);
    for (const writer of writers) writer.longestWriteMs = 0;
    reportErrors();
  }
  await Promise.all(writers.map((writer) => writer.stop()));
  reportErrors();
  for (const writer of writers) {
    for (const host of cluster.hosts)
      await cluster.withClient([host], (client) => writer.verify(client));
    log(`${writer.prefix}: ${writer.acknowledged} writes, each applied once`);
  }
  assert.equal(errors, 0, `seed ${seed}: ${errors} writes failed`);
  log(`seed ${seed}: no error in ${rounds} faults`);
}
