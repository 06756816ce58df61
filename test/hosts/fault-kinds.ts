/** The faults that can be injected, with what `status` must say about each, and how it is healed. */
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { waitFor } from "../harness/wait-for.ts";
import type { FaultCluster } from "./fault-cluster.ts";
import { type Host, LONG_WAIT, OPERATOR_ADDRESS } from "./network.ts";
import { startNoise } from "./noisy-client.ts";
import { rejoin, rescueFrom } from "./repairs.ts";
import type { Round } from "./round.ts";
import type { Cause, Effect } from "./verdict.ts";

export interface Target extends Round {
  readonly host: Host;
  /** Another member. */
  readonly peer: Host;
  readonly leader: Host;
  readonly verdict: "drop" | "reject";
}

export interface Fault extends Effect {
  /** Undoes the fault. Firewall rules are removed before that. */
  readonly heal?: () => void | Promise<void>;
  /** Restores the initial configuration once the cluster has recovered. */
  readonly reset?: () => Promise<void>;
}

export type Inject = (target: Target) => Fault | Promise<Fault>;

export const REFUSED = /connection refused/;
const PADDING_BYTES = 64 * 1024;
const SHORT_TTL_SECONDS = 30;

export function block(host: Host, match: string, verdict: Target["verdict"]): Promise<void> {
  // The resets that the other host's rule sends must get through.
  const statement = verdict === "drop" ? "drop" : "tcp flags & rst == 0 reject with tcp reset";
  const chain = "add chain inet faults input { type filter hook input priority 0; }";
  const rule = `add rule inet faults input meta l4proto tcp ${match} ${statement}`;
  return host.shell(`nft 'add table inet faults; ${chain}; ${rule}'`);
}

export async function unblock({ members }: FaultCluster): Promise<void> {
  await Promise.all(members.map((host) => host.shell("nft flush ruleset")));
}

const link = (from: Host, to: Host): string => `${from.name} -> ${to.name}`;
export const bothLinks = (a: Host, b: Host): string[] => [link(a, b), link(b, a)];
const finding = (host: Host, problem: string): Cause => ({
  pattern: new RegExp(`^${host.name}: .*${problem}`),
  needs: [host],
});
const brokenLink = (from: Host, to: Host): Cause => ({
  pattern: new RegExp(`the link ${link(from, to)} is broken`),
  needs: [from, to],
});

/** Blocks all traffic between `host` and each of `peers`. */
export async function cut(
  host: Host,
  peers: readonly Host[],
  verdict: Target["verdict"],
): Promise<Effect> {
  for (const peer of peers) {
    await block(host, `ip saddr ${peer.address}`, verdict);
    await block(peer, `ip saddr ${host.address}`, verdict);
  }
  return {
    causes: peers.flatMap((peer) => [brokenLink(host, peer), brokenLink(peer, host)]),
    links: peers.flatMap((peer) => bothLinks(host, peer)),
  };
}

export async function kill(cluster: FaultCluster, hosts: readonly Host[]): Promise<Fault> {
  for (const host of hosts) await host.stop("SIGKILL");
  return {
    hidden: hosts.map((node) => ({ node, reason: REFUSED })),
    stopped: hosts,
    heal: () => hosts.forEach((host) => cluster.start(host)),
  };
}

async function fillDisks(
  { disks, operator }: FaultCluster,
  hosts: readonly Host[],
): Promise<Fault> {
  for (const host of hosts) {
    const disk = disks.get(host)!;
    disk.fill();
    // The member would release its reserve and carry on, so that space is used up too.
    rmSync(join(host.dataDir, "member/reserve"), { force: true });
    disk.fill();
  }
  // Makes the members run out of space in a write. The put itself may fail.
  await operator.run(["put", "/padding", "x".repeat(PADDING_BYTES), "--command-timeout=1s"]);
  return {
    causes: hosts.map((host) => finding(host, "disk is (nearly )?full")),
    heal: () => hosts.forEach((host) => disks.get(host)!.freeSpace()),
  };
}

/** Kills the member, and starts it while it cannot reach a quorum. */
async function restartUnready(cluster: FaultCluster, host: Host): Promise<Cause> {
  await host.stop("SIGKILL");
  cluster.start(host);
  const isListening = () => host.shell("ss -Hltn 'sport = 2379' | grep -q .").then(() => true);
  await waitFor(isListening, `${host.name} to listen`, LONG_WAIT);
  return finding(host, "serves no clients until it reaches a quorum");
}

function msToExpiry(file: string): number {
  return Date.parse(new X509Certificate(readFileSync(file)).validTo) - Date.now();
}

/** Validity is inclusive, and has a resolution of one second. */
async function waitForExpiry(files: readonly string[]): Promise<void> {
  await waitFor(() => files.every((file) => msToExpiry(file) < -1000), "expiry", LONG_WAIT);
}

/** Has the signer issue short-lived certificates, and lets those of `victims` expire once `stopRenewals` has run. */
async function expireMembers(
  cluster: FaultCluster,
  victims: readonly Host[],
  stopRenewals: () => Promise<Fault>,
): Promise<Fault> {
  const { signer, hosts } = cluster;
  const fileOf = ({ dataDir }: Host): string => join(dataDir, "joined/cert-file.pem");
  const isShort = (host: Host): boolean => msToExpiry(fileOf(host)) <= SHORT_TTL_SECONDS * 1000;
  await cluster.restart(signer, `--member-cert-ttl=${SHORT_TTL_SECONDS}s`);
  await waitFor(() => hosts.every(isShort), "short-lived certificates", LONG_WAIT);
  const fault = await stopRenewals();
  await waitForExpiry(victims.map(fileOf));
  const expired = victims.map((node) => ({ node, reason: /certificate.* expired/ }));
  return {
    ...fault,
    // The signer names the links that keep it from renewing. An expired certificate may break the member's other links.
    causes:
      fault.links === undefined
        ? []
        : victims.map((victim) => finding(signer, link(signer, victim))),
    links: victims.flatMap((victim) =>
      cluster.others(victim).flatMap((peer) => bothLinks(victim, peer)),
    ),
    hidden: [...(fault.hidden ?? []), ...expired],
    reset: async () => {
      await cluster.restart(signer);
      await waitFor(() => !hosts.some(isShort), "long-lived certificates", LONG_WAIT);
    },
  };
}

/** Rescues `host`, and lets the other members return and form a quorum while they cannot reach it. */
async function splitBrain(target: Target): Promise<Fault> {
  const { cluster, host, verdict } = target;
  const old = cluster.others(host);
  await target.workload.stop();
  for (const each of cluster.hosts) await each.stop("SIGKILL");
  await cut(host, old, verdict);
  await rescueFrom(target, host);
  for (const each of old) cluster.start(each);
  for (const { member } of old) await member!.ready(LONG_WAIT.timeoutMs);
  const pattern = new RegExp(`^cluster: split brain: the cluster was rescued from ${host.name}`);
  return { causes: [{ pattern, needs: [] }], heal: () => rejoin(cluster, host) };
}

/** Any two of these can be injected together, on different members. */
export const SIMPLE_FAULTS: Readonly<Record<string, Inject>> = {
  isolated: ({ cluster, host, verdict }) => cut(host, cluster.others(host), verdict),
  link: ({ host, peer, verdict }) => cut(host, [peer], verdict),
  "follower-link": ({ cluster, leader, verdict }) => {
    const [a, b] = cluster.others(leader);
    return cut(a!, [b!], verdict);
  },
  "one-way-dial": async ({ host, peer, verdict }) => {
    await block(peer, `ip saddr ${host.address} tcp dport 2380`, verdict);
    return { causes: [brokenLink(host, peer)], links: [link(host, peer)] };
  },
  // TCP needs both directions, so this also breaks the connections that the member dials.
  "one-way-packets": async ({ cluster, host, verdict }) => {
    const peers = cluster.others(host);
    for (const peer of peers) await block(host, `ip saddr ${peer.address}`, verdict);
    const links = peers.flatMap((peer) => bothLinks(host, peer));
    return { causes: peers.map((peer) => brokenLink(peer, host)), links };
  },
  "client-port": async ({ host, verdict }) => {
    await block(host, `ip saddr ${OPERATOR_ADDRESS} tcp dport 2379`, verdict);
    return { hidden: [{ node: host, reason: /unreachable from this host|is not responding/ }] };
  },
  paused: ({ host }) => {
    host.member!.pause();
    const hidden = [{ node: host, reason: /accepts connections but does not respond/ }];
    return { hidden, stopped: [host], heal: () => void (host.isRunning && host.member!.resume()) };
  },
  killed: ({ cluster, host }) => kill(cluster, [host]),
  "restarted-isolated": async ({ cluster, host, verdict }) => {
    const effect = await cut(host, cluster.others(host), verdict);
    return { ...effect, causes: [...effect.causes!, await restartUnready(cluster, host)] };
  },
  "noisy-client": ({ cluster, host }) => ({ heal: startNoise(cluster, host) }),
  "full-disk": ({ cluster, host }) => fillDisks(cluster, [host]),
};

/** Each of these affects the whole cluster. */
export const COMPOUND_FAULTS: Readonly<Record<string, Inject>> = {
  "restarted-alone": async ({ cluster, host }) => {
    const fault = await kill(cluster, cluster.others(host));
    return { ...fault, causes: [await restartUnready(cluster, host)] };
  },
  "restarted-full-disk": async ({ cluster, host }) => {
    const fault = await fillDisks(cluster, [host]);
    await host.stop("SIGKILL");
    cluster.start(host);
    await host.member!.waitForLog("the disk is full", LONG_WAIT.timeoutMs);
    return { ...fault, hidden: [{ node: host, reason: /its disk is full/ }], stopped: [host] };
  },
  "power-loss": ({ cluster }) => kill(cluster, cluster.hosts),
  "archive-outage": ({ cluster: { archive } }) => {
    archive.unmount();
    const pattern = /^\w+: .*(continuous backup is failing|the archive)/;
    return { causes: [{ pattern, needs: [] }], heal: () => archive.mount() };
  },
  "full-disks": ({ cluster, host, peer }) => fillDisks(cluster, [host, peer]),
};

/** Each of these takes several steps or needs an operator, so no other member may be stopped meanwhile. */
export const STAGED_FAULTS: Readonly<Record<string, Inject>> = {
  "expired-signer-stopped": ({ cluster }) =>
    expireMembers(cluster, cluster.others(cluster.signer), () => kill(cluster, [cluster.signer])),
  "expired-signer-cut-off": ({ cluster, verdict }) => {
    const victims = cluster.others(cluster.signer);
    return expireMembers(cluster, victims, () => cut(cluster.signer, victims, verdict));
  },
  "expired-member": ({ cluster, host, peer, verdict }) => {
    const victims = [host === cluster.signer ? peer : host];
    return expireMembers(cluster, victims, () => cut(cluster.signer, victims, verdict));
  },
  "expired-caller": async ({ cluster }) => {
    await cluster.issueCertificates("--ttl=2s");
    await waitForExpiry([join(cluster.tlsDir, "guest.pem")]);
    const pattern = /^cluster: your client certificate \(\w+\) expired/;
    return { causes: [{ pattern, needs: [] }], heal: () => cluster.issueCertificates() };
  },
  "split-brain-fenced": async (target) => {
    const { cluster, host } = target;
    const fault = await splitBrain(target);
    await unblock(cluster);
    const isFenced = ({ dataDir }: Host) => existsSync(join(dataDir, "member/LEFT-BEHIND"));
    await waitFor(() => cluster.others(host).every(isFenced), "the fence", LONG_WAIT);
    return fault;
  },
  "split-brain-unheard": async (target) => ({
    ...(await splitBrain(target)),
    blindEndpoint: target.host,
  }),
};
