/**
 * The states of a member's machine and links. A state changes `scenario.cluster`, and wraps any period in which no store
 * could serve the bystanders in `scenario.check.duringOutage`.
 */
import { EXIT_POLL_MS } from "./bystander-check.ts";
import { between, pick } from "./draw.ts";
import type { Actor } from "./scenario.ts";
import type { Server, ServingCluster } from "./serving-cluster.ts";

/** Calls may fail until the member has sent its clients away, and the others have a leader. */
const REDIRECT_MS = 6_000;
const PING_INTERVAL_MS = 1_000;

type DiskFault = (server: Server, durationMs: number) => void;

const DISK_FAULTS: Readonly<Record<string, DiskFault>> = {
  full: ({ machine }, durationMs) => machine.fillDisk(durationMs),
  frozen: ({ machine }, durationMs) => machine.stallDisk(durationMs),
  failing: ({ machine }) => machine.breakDisk(),
};

/** Real followers are connected to each other. A full member that hears too few peers would raise the alarm. */
function pingPeers({ servers, network }: ServingCluster): void {
  const ids = servers.flatMap(({ machine }) => machine.member?.identity.memberId ?? []);
  for (const from of ids) {
    for (const to of ids) if (to !== from) network.transmit(from, to, () => {});
  }
}

/** A follower's disk is that of the bystanders' own member, if that is one. */
function badDisk(begin: DiskFault, isLeader: boolean): Actor {
  return async (scenario, prng) => {
    const { check, clock, cluster, sizes } = scenario;
    scenario.spawn(scenario.every(PING_INTERVAL_MS, () => pingPeers(cluster)));
    await clock.sleep(between(prng, 0.1, 0.4) * sizes.durationMs);
    const server = cluster.servers.find(({ machine }) => machine.member?.isLeader === isLeader);
    if (server === undefined) return;
    const port = server.ports.at(-1)!;
    scenario.faultyServer = server;
    begin(server, REDIRECT_MS + between(prng, 0.4, 0.8) * sizes.durationMs);
    scenario.spawn(check.duringOutage(() => clock.sleep(REDIRECT_MS)));
    // The kernel closes the connections of a process that exits.
    while (port.isServing) await clock.sleep(EXIT_POLL_MS);
    await check.duringOutage(() => {
      port.close();
      return clock.sleep(REDIRECT_MS);
    });
  };
}

/** These need three members, and clients that know them all. */
export const BAD_DISKS: Readonly<Record<string, Actor>> = Object.fromEntries(
  Object.entries(DISK_FAULTS).flatMap(([name, begin]) => [
    [`a ${name} disk on the leader`, badDisk(begin, true)],
    [`a ${name} disk on a follower`, badDisk(begin, false)],
  ]),
);

export const MEMBER_STATES: Readonly<Record<string, Actor>> = {
  ...BAD_DISKS,
  "a disk with short stalls": async (scenario, prng) => {
    const { machine } = pick(prng, scenario.cluster.servers);
    await scenario.every(between(prng, 2_000, 6_000), () =>
      machine.stallDisk(between(prng, 20, 200)),
    );
  },
};
