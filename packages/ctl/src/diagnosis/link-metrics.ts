/** Derives a member's links from its metrics, because etcd does not report them. */
import type { PeerLink } from "@kvorum/proto";
import { hexId } from "../printers/table-data.ts";
import type { Metrics } from "./metrics.ts";
import type { Observation } from "./observations.ts";

/** etcd has no series for a peer that it has never reached. */
export function linksFromMetrics(
  metrics: Observation<Metrics>,
  peerIds: readonly bigint[],
): Observation<readonly PeerLink[]> {
  if ("missing" in metrics) return metrics;
  if (metrics.value.value("etcd_server_id") === undefined) return { missing: "not in the metrics" };
  const isActive = new Map(peerIds.map((id) => [hexId(id), false]));
  for (const { labels, value } of metrics.value.samples("etcd_network_active_peers")) {
    isActive.set(labels["Remote"] ?? "", value > 0);
  }
  return { value: [...isActive].map(([id, isUp]) => ({ id, canSend: isUp, canReceive: isUp })) };
}

/** A healthy follower responds to many heartbeats in this many polls. */
const SILENT_POLLS = 20;

/**
 * Resolves to the working links of a leader. The metrics show a frozen peer as active, so a peer
 * must also send something. Resolves to undefined if the metrics are unavailable, or are another server's.
 */
export async function pollLeaderLinks(
  leader: bigint,
  readMetrics: () => Promise<Metrics | undefined>,
  pause: () => Promise<void>,
): Promise<readonly PeerLink[] | undefined> {
  const first = await readMetrics();
  const peers = (first?.samples("etcd_network_active_peers") ?? []).filter(
    ({ labels }) => labels["Local"] === hexId(leader),
  );
  if (first === undefined || peers.length === 0) return undefined;
  const active = peers.filter(({ value }) => value > 0).map(({ labels }) => labels["Remote"] ?? "");
  let heard: readonly string[] = [];
  for (let poll = 0; poll < SILENT_POLLS && heard.length < active.length; poll++) {
    await pause();
    const latest = await readMetrics();
    if (latest === undefined) return undefined;
    heard = active.filter((id) => receivedBytes(latest, id) !== receivedBytes(first, id));
  }
  return heard.map((id) => ({ id, canSend: true, canReceive: true }));
}

function receivedBytes(metrics: Metrics, peer: string): number | undefined {
  const samples = metrics.samples("etcd_network_peer_received_bytes_total");
  return samples.find(({ labels }) => labels["From"] === peer)?.value;
}
