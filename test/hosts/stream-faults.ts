/** Faults that leave a link up for some of its traffic. Writes must resume before they are healed. */
import type { FaultCluster } from "./fault-cluster.ts";
import { block, bothLinks, type Inject } from "./fault-kinds.ts";
import type { Host } from "./network.ts";

const PACKET_BYTES_MAX = 1000;
const LARGE = { key: "/padding", value: "x".repeat(20 * PACKET_BYTES_MAX) };

/** The writes are concurrent, because a leader keeps its quorum until large packets have been lost on both of its links. */
async function writeThroughEach(cluster: FaultCluster, hosts: readonly Host[]): Promise<void> {
  await Promise.all(hosts.map((host) => cluster.retry([host], ({ kv }) => kv.put(LARGE))));
}

/** Drops the packets of one connection. The two that have sent the most segments to a peer are the Raft streams. */
function dropStream(from: Host, to: Host, rank: number): Promise<void> {
  return from.shell(String.raw`
    port=$(ss -HOtni state established dst ${to.address}:2380 |
      sed -nE 's/^[^:]*:([0-9]+) .* segs_out:([0-9]+).*/\2 \1/p' | sort -rn | sed -n '${rank}s/.* //p')
    nft "add table inet faults; add chain inet faults output { type filter hook output priority 0; }"
    nft "add rule inet faults output ip daddr ${to.address} tcp sport $port drop"`);
}

export const STREAM_FAULTS: Readonly<Record<string, Inject>> = {
  "large-packets": async ({ cluster, host }) => {
    const peers = cluster.others(host);
    const large = `meta length > ${PACKET_BYTES_MAX}`;
    for (const peer of peers) {
      await block(host, `ip saddr ${peer.address} ${large}`, "drop");
      await block(peer, `ip saddr ${host.address} ${large}`, "drop");
    }
    await writeThroughEach(cluster, peers);
    const pattern = new RegExp(`-> ${host.name} is broken|^${host.name}: .*leader`);
    const links = peers.flatMap((peer) => bothLinks(host, peer));
    return { causes: [{ pattern, needs: [host] }], links };
  },
  // The members dial again from other ports, so nothing remains for `status` to report.
  "lost-stream": async ({ cluster, leader, random }) => {
    const [rank, isOutgoing] = [random.pick([1, 2]), random.chance(0.5)];
    for (const peer of cluster.others(leader)) {
      await (isOutgoing ? dropStream(leader, peer, rank) : dropStream(peer, leader, rank));
    }
    await writeThroughEach(cluster, cluster.hosts);
    return {};
  },
};
