/** Step 2 of a start: decides what to do, as a pure function of the settings and the observation. */
import { areSameUrls, findEtcdMinorProblem, quorumSize } from "@kvorum/proto";
import type { Config } from "../../config/config.ts";
import { assert } from "../../base/lib/assert.ts";
import {
  type BootstrapState,
  planBootstrap,
  StartError,
} from "../../member/bootstrap/bootstrap.ts";
import type { Identity } from "../../member/member-options.ts";
import { isPlaintext } from "../../store/state/requires-tls.ts";
import { ETCD_DIRECTORY_PROBLEM } from "../../store/storage/store-dir.ts";
import { type AutoJoinStep, chooseAutoJoinStep } from "../../features/auto-join/choose-step.ts";
import type { PreparedJoin } from "../../features/join/joiner/join-cluster.ts";
import type { ShadowTarget } from "../../features/migration/add-shadow.ts";
import type { EtcdMember } from "../../features/migration/adopt/etcd-directory.ts";
import { checkFlags, checkRestartFlags } from "../../features/migration/start-checks.ts";
import { stillRespondingError } from "../../features/rescue/force-new-cluster.ts";
import { refuseIgnoredSecurity } from "../refuse-ignored-security.ts";
import type { Observation, Source } from "./observe.ts";
import { describeFailure, labelPeer, type PeerState } from "./peer-state.ts";

export type StartPlan =
  | { readonly kind: "restart"; readonly identity: Identity }
  | { readonly kind: "force-new-cluster"; readonly identity: Identity }
  | { readonly kind: "bootstrap"; readonly state: BootstrapState }
  /** Starts as a member that the cluster has already added. */
  | { readonly kind: "join"; readonly state: BootstrapState }
  | { readonly kind: "discover" }
  | { readonly kind: "accept-invitation"; readonly join: PreparedJoin }
  | { readonly kind: "auto-join"; readonly step: AutoJoinStep | undefined }
  | { readonly kind: "shadow"; readonly target: ShadowTarget }
  | { readonly kind: "convert"; readonly member: EtcdMember }
  | { readonly kind: "finish-conversion" }
  | { readonly kind: "refuse"; readonly error: Error };

export function planStart(config: Config, observation: Observation): StartPlan {
  try {
    return choosePlan(config, observation);
  } catch (error) {
    if (error instanceof StartError) return { kind: "refuse", error };
    throw error;
  }
}

function choosePlan(config: Config, { directory, peers, source }: Observation): StartPlan {
  const { flags, dataDir } = config;
  if (directory.user !== undefined && !flags["dry-run"]) {
    const rest = directory.kind === "etcd" ? ": stop etcd first" : " by another process";
    throw new StartError(`data directory ${dataDir} is in use${rest}`);
  }
  if (directory.kind === "unusable") return { kind: "refuse", error: directory.error };
  if (directory.kind === "empty") {
    assert(source !== undefined, "an empty directory has a source");
    const plan = planFirstStart(config, source, peers);
    // The daemon checks this member later, because its peers may tell it to serve TLS on its http:// listeners.
    const mayInheritTls = "state" in plan && plan.state.remotes.some(hasTlsUrl);
    if (!mayInheritTls) refuseIgnoredSecurity(config);
    return plan;
  }
  if (directory.kind === "converting") return { kind: "finish-conversion" };
  if (directory.kind === "etcd") {
    const { member } = directory;
    if (member === undefined) {
      throw new StartError(`data directory ${dataDir} ${ETCD_DIRECTORY_PROBLEM}`);
    }
    checkFlags(flags, member.header.version);
    if (flags["force-new-cluster"]) checkOthersAreDown(member.identity, peers);
    else checkAnyHostResponds(peers.filter(({ id }) => id !== undefined));
    return { kind: "convert", member };
  }
  const { identity, stored, wasForced } = directory;
  if (stored?.migration !== undefined) checkRestartFlags(flags, stored.migration.version);
  if (!flags["force-new-cluster"] || wasForced) return { kind: "restart", identity };
  checkOthersAreDown(identity, peers);
  return { kind: "force-new-cluster", identity };
}

const hasTlsUrl = ({ peerURLs }: { readonly peerURLs: readonly string[] }): boolean =>
  !peerURLs.every(isPlaintext);

/** Otherwise the peers may be running, and this process may be on the wrong network. */
function checkAnyHostResponds(peers: readonly PeerState[]): void {
  if (peers.length === 0 || peers.some((peer) => peer.kind !== "absent" || !peer.isUnreachable)) {
    return;
  }
  throw new StartError(
    `no other member's host can be reached (${listFailures(peers)}): check the network and DNS, or start one of them`,
  );
}

/** A member that hangs is no obstacle, because it may be the reason for the rescue. It is fenced if it returns. */
function checkOthersAreDown({ clusterId }: Identity, peers: readonly PeerState[]): void {
  const running = peers.filter(
    (peer) =>
      peer.id !== undefined &&
      (peer.kind === "responding" ? peer.cluster.clusterId === clusterId : isTlsFailure(peer)),
  );
  if (running.length > 0) throw stillRespondingError(running.flatMap(({ peerURLs }) => peerURLs));
}

function isTlsFailure(peer: PeerState): peer is Extract<PeerState, { kind: "failed" }> {
  return peer.kind === "failed" && peer.isTls;
}

function listFailures(peers: readonly PeerState[]): string {
  return peers
    .flatMap((peer) => (peer.kind === "responding" ? [] : [`${labelPeer(peer)}: ${peer.reason}`]))
    .join("; ");
}

function planFirstStart(config: Config, source: Source, peers: readonly PeerState[]): StartPlan {
  switch (source.kind) {
    case "invitation":
      return { kind: "accept-invitation", join: source.join };
    case "shadow":
      return planShadow(config, source.target, peers);
    case "list":
      return planListed(config, source, peers);
    case "discovery":
      if (config.flags["adopt-etcd-data"]) throw nothingToAdopt(config);
      return { kind: "discover" };
    case "auto-join": {
      const step = source.observation && chooseAutoJoinStep(source.observation);
      return { kind: "auto-join", step };
    }
  }
}

function nothingToAdopt({ dataDir }: Config, otherwise = "remove --adopt-etcd-data"): StartError {
  return new StartError(
    `--adopt-etcd-data found no data in ${dataDir}: set --data-dir to etcd's directory; ` +
      `if this member is meant to start empty, ${otherwise}`,
  );
}

function planListed(
  config: Config,
  source: Extract<Source, { kind: "list" }>,
  peers: readonly PeerState[],
): StartPlan {
  const { flags } = config;
  const isNew = source.settings.initialClusterState === "new";
  let state: BootstrapState;
  try {
    state = planBootstrap(source.settings, { ...source, failures: listFailures(peers) });
  } catch (error) {
    // The usual advice is to replace the member, whose data may only be in another directory.
    if (!(error instanceof StartError) || !flags["adopt-etcd-data"]) throw error;
    throw nothingToAdopt(config, `it cannot: ${error.message}`);
  }
  if (state.joinsEtcd === true) checkFlags(flags, undefined);
  if (!isNew) return { kind: "join", state };
  if (source.remotes.some(({ clusterId }) => clusterId === state.clusterId)) {
    return { kind: "bootstrap", state };
  }
  if (flags["adopt-etcd-data"]) throw nothingToAdopt(config);
  // These peers may know that this member has voted before. A few with bad certificates must not hold up the rest.
  const failed = peers.filter(isTlsFailure);
  const size = peers.length + 1;
  if (size - failed.length < quorumSize(size)) throw new StartError(describeFailure(failed[0]!));
  return { kind: "bootstrap", state };
}

function planShadow(config: Config, target: ShadowTarget, peers: readonly PeerState[]): StartPlan {
  const owner = target.members.find(({ peerURLs }) => areSameUrls(peerURLs, config.peerUrls));
  if (owner !== undefined && (!owner.isLearner || owner.name !== "")) {
    throw new StartError(
      `${labelPeer(owner)} has this member's peer URL: choose another --initial-advertise-peer-urls`,
    );
  }
  const responding = peers.find((peer) => peer.kind === "responding");
  // A learner that cannot reach its peers would only occupy etcd's learner slot.
  if (responding === undefined) {
    throw new StartError(
      `no peer port of the cluster can be reached (${listFailures(peers)}): check the network and the --peer-* TLS flags`,
    );
  }
  if (responding.cluster.speaksEtcd !== true) {
    throw new StartError(
      "the cluster runs Kvorum, not etcd: use --join, with --read-replica for a member that never votes",
    );
  }
  const problem = findEtcdMinorProblem(target.version);
  if (problem !== undefined) throw new StartError(problem);
  checkFlags(config.flags, target.version);
  return { kind: "shadow", target };
}

/** True if a member that then failed to serve would leave its cluster or its data worse off than before the start. */
export function isIrreversible({ kind }: StartPlan): boolean {
  return ["convert", "shadow", "accept-invitation", "discover"].includes(kind);
}
