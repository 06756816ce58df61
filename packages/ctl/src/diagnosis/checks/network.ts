/** Checks that members reach each other, and that each can serve clients. */
import type { PeerLink } from "@kvorum/proto";
import { hexId } from "../../printers/table-data.ts";
import { type Check, checkEachMember, type Finding } from "../finding.ts";
import { isLocalFault } from "./faults.ts";
import { isPresumedRunning } from "../liveness.ts";
import {
  type ClusterState,
  type MemberState,
  responsiveMembers,
  valueOf,
} from "../observations.ts";
import { connectionStep } from "../traffic/advice.ts";

/** Detects each direction of each link that carries no Raft messages. `down` covers members that are not running. */
export const links: Check = {
  name: "links",
  isQuick: true,
  examine: (state) => {
    if (state.members.length === 1 && state.memberListError === undefined) return [];
    const findings = checkEachMember(
      state,
      ({ links }) => links,
      (all, member) =>
        all.flatMap(({ id, canSend, canReceive, ...error }) => {
          const peer = state.members.find((candidate) => hexId(candidate.id) === id);
          if (peer === undefined) {
            // With a member list, an unlisted peer is one that is being added or removed.
            const isBroken = !canSend && state.memberListError !== undefined;
            return isBroken ? [brokenLink(member, { name: `member ${id}` }, error)] : [];
          }
          // Two read replicas exchange no Raft messages, and their sites may not be connected.
          const isUnused = member.isReadReplica && peer.isReadReplica;
          if (isUnused || !isPresumedRunning(peer, state)) return [];
          // A peer that reports its links names its own direction.
          const isUnheard = !canReceive && valueOf(peer.links) === undefined;
          return [
            ...(canSend ? [] : [brokenLink(member, peer, error)]),
            ...(isUnheard ? [brokenLink(peer, member, {})] : []),
          ];
        }),
    );
    // etcd counts a link as active for as long as its connection is open, even if every packet is dropped.
    const gaps = state.members
      .filter(({ about, links }) => about === undefined && "value" in links)
      .map(({ name }) => ({ where: name, reason: "only closed connections are reported" }));
    return [...findings, ...gaps];
  },
};

function brokenLink(
  from: MemberState,
  { name, peerUrls = [] }: Pick<MemberState, "name"> & Partial<MemberState>,
  link: Pick<PeerLink, "error" | "errorKind">,
): Finding {
  const cause = link.error === undefined ? "" : `: ${link.error}`;
  const problem = `cannot send to ${name} (the link ${from.name} -> ${name} is broken)${cause}`;
  const port = peerUrls.length === 0 ? `the peer port of ${name}` : peerUrls.join(", ");
  const steps = {
    otherCluster: "compare the data directories and flags of both members",
    tls: "check the peer certificates and CAs of both members",
    refused: "check the releases and the logs of both members",
    stalled: `check the MTU of each hop from ${from.name} to ${port}, and any firewall or proxy`,
    network: `check the network and firewall from ${from.name} to ${port}, and the logs of both`,
  };
  // A later release may add kinds.
  const next = steps[link.errorKind ?? "network"] ?? steps.network;
  return { where: from.name, peer: name, severity: "critical", problem, next: [next] };
}

/** Detects members through which a linearizable read fails. `leader` covers those that have no leader. */
export const reads: Check = {
  name: "reads",
  isQuick: true,
  examine: (state) =>
    responsiveMembers(state).flatMap(([member, { leader }]): Finding[] => {
      const failure =
        describeReadFailure(member, leader !== 0n) ?? describeRpcFailure(member, state);
      return failure === undefined
        ? []
        : [{ where: member.name, severity: "critical", ...failure }];
    }),
};

type Failure = Pick<Finding, "problem" | "next">;

function describeReadFailure(
  { isReady, readError, about }: MemberState,
  hasLeader: boolean,
): Failure | undefined {
  if (!isReady) {
    const problem = "has started, but serves no clients until it reaches a quorum and catches up";
    return { problem, next: ["if this lasts, resolve the other findings and check its log"] };
  }
  const fault = about?.health?.faults.find(({ kind }) => kind !== "noLeader");
  // The check `faults` names the cause.
  if (fault !== undefined && isLocalFault(fault)) return undefined;
  if (fault !== undefined) {
    return { problem: `cannot serve clients: ${fault.message}`, next: ["check its log"] };
  }
  if (readError === undefined || !hasLeader) return undefined;
  const next = ["check its links to the leader, its disk and its log"];
  return { problem: `a linearizable read through it fails: ${readError}`, next };
}

/** All members are queried with one token, so a member that fails to issue it explains the others' failures. */
function describeRpcFailure({ rpcError }: MemberState, state: ClusterState): Failure | undefined {
  const isExplained = state.members.some(({ readError }) => readError !== undefined);
  if (rpcError === undefined || isExplained) return undefined;
  return {
    problem: `responds over HTTP, but authentication or gRPC requests fail: ${rpcError}`,
    next: ["check its load and its log; on a slow network, raise --dial-timeout"],
  };
}

/** A member closes connections in batches at its limit, so the count stays a little below it. */
const CONNECTION_USAGE_MAX = 0.9;

export function isNearConnectionLimit({ open, limit }: { open: number; limit: number }): boolean {
  return open >= Math.floor(limit * CONNECTION_USAGE_MAX);
}

/** Detects members that close connections to admit new ones. */
export const connections: Check = {
  name: "connections",
  isQuick: true,
  examine: (state) =>
    responsiveMembers(state).flatMap(([member]) =>
      (member.about?.connections ?? [])
        .filter(isNearConnectionLimit)
        .map(({ port, open, limit }) => ({
          where: member.name,
          severity: port === "metrics" ? "warning" : "critical",
          problem: `has ${open} ${port} connections, and its connection limit is ${limit}; at the limit, each new one closes another`,
          next: [
            (port === "client" ? connectionStep(member) : undefined) ??
              "find the client that holds them: ss -tn; or raise LimitNOFILE (elsewhere: ulimit -n) and restart it",
          ],
        })),
    ),
};
