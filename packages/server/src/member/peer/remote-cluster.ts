/**
 * Fetches the cluster id and member list from a remote member. A new member needs them before it joins or
 * bootstraps a cluster.
 */
import { decodeMembers } from "../../store/membership/member-codec.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import type { Dialer } from "./dialer.ts";
import { parseHex } from "./identity.ts";
import { callPeer, type PeerReply } from "./peer-client.ts";
import { HEADERS, PATHS } from "./protocol.ts";

export interface RemoteCluster {
  readonly clusterId: bigint;
  readonly members: readonly ClusterMember[];
  readonly speaksEtcd?: boolean;
}

/** Queries the member at `peerURL`. Returns undefined if there is no valid response. */
export function fetchRemoteCluster(
  dialer: Dialer,
  peerURL: string,
  timeoutMs: number,
): Promise<RemoteCluster | undefined> {
  // The URL is unreachable, or the server there is not a member. Either way, the caller tries the next URL.
  return queryRemoteCluster(dialer, peerURL, timeoutMs).catch(() => undefined);
}

/** Like `fetchRemoteCluster`, but rejects if there is no response or its body cannot be decoded. */
export async function queryRemoteCluster(
  dialer: Dialer,
  peerURL: string,
  timeoutMs: number,
): Promise<RemoteCluster | undefined> {
  const call = { dialer, method: "GET", path: PATHS.members, timeoutMs } as const;
  return toRemoteCluster(await callPeer(peerURL, call));
}

export function toRemoteCluster(reply: PeerReply): RemoteCluster | undefined {
  const clusterId = parseHex(reply.headers[HEADERS.clusterId]);
  if (reply.status !== 200 || clusterId === undefined) return undefined;
  // Only etcd, and a member that is migrating from it, send this content type.
  const speaksEtcd = reply.headers["content-type"] === "application/json";
  const members = decodeMembers(reply.body.toString());
  return { clusterId, members, ...(speaksEtcd && { speaksEtcd }) };
}
