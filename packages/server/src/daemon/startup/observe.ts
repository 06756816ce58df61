/** Step 1 of a start: gathers the facts that its plan depends on. */
import { areSameUrls, sharesUrl } from "@kvorum/proto";
import { bootstrapOptions } from "../member-settings.ts";
import { parseInitialCluster } from "../../base/lib/initial-cluster.ts";
import {
  type BootstrapObservation,
  type BootstrapSettings,
  JOIN_TIMEOUT_MS,
  observeBootstrap,
} from "../../member/bootstrap/bootstrap.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import type { AutoJoinObservation } from "../../features/auto-join/choose-step.ts";
import type { PreparedJoin } from "../../features/join/joiner/join-cluster.ts";
import type { ShadowTarget } from "../../features/migration/add-shadow.ts";
import { ReachedUrls } from "../../store/membership/reached-urls.ts";
import type { StartupContext } from "./context.ts";
import type { DirectoryState } from "./observe-directory.ts";
import { observePeers } from "./observe-peers.ts";
import type { PeerAddress, PeerState } from "./peer-state.ts";
import { waitForEtcdToStop } from "./wait-for-etcd.ts";

/** The place from which the flags tell a member without data to get it. */
export type Source =
  | ({ readonly kind: "list"; readonly settings: BootstrapSettings } & BootstrapObservation)
  | { readonly kind: "discovery" }
  | { readonly kind: "invitation"; readonly join: PreparedJoin }
  | { readonly kind: "shadow"; readonly target: ShadowTarget }
  /** Only a dry run observes here. A start does so repeatedly once it listens, because its peers must probe it too. */
  | { readonly kind: "auto-join"; readonly observation?: AutoJoinObservation };

export interface Observation {
  readonly directory: DirectoryState;
  /** The other members. An ordinary restart asks none, because it must not depend on them. */
  readonly peers: readonly PeerState[];
  /** Set if the directory is empty. */
  readonly source?: Source;
  /** The member list of the directory, or of the member that runs on it. */
  readonly members?: readonly ClusterMember[] | undefined;
}

export async function observe(
  context: StartupContext,
  directory: DirectoryState,
): Promise<Observation> {
  if (directory.kind === "empty") return { directory, ...(await observeSource(context)) };
  if (directory.kind === "etcd" && directory.member !== undefined) {
    const { identity, members } = directory.member;
    const ask = () => observeOthers(context, members, identity.memberId);
    const { flags } = context.config;
    const isWaiting =
      flags["adopt-all-at-once"] && !flags["force-new-cluster"] && !context.isDryRun;
    const peers = await (isWaiting ? waitForEtcdToStop(context, directory.member, ask) : ask());
    return { directory, members, peers };
  }
  if (directory.kind !== "kvorum" || (!context.isDryRun && directory.stored === undefined)) {
    return { directory, peers: [] };
  }
  const { memberId, clusterId } = directory.identity;
  const ask = (peers: readonly PeerAddress[]) => askForMembers(context, peers, clusterId);
  const own = directory.stored
    ? undefined
    : await ask([{ name: "", peerURLs: context.config.peerUrls }]);
  // Between `member update` and their restarts, members listen at URLs that neither the list nor the new flags have.
  const reached = await ReachedUrls.read(context.env, context.config.dataDir);
  const members =
    directory.stored?.members ??
    own ??
    (await ask([...getListedPeers(context), { name: "", peerURLs: reached.list() }]));
  return {
    // The response reveals a running member whose process is hidden.
    directory: { ...directory, user: directory.user ?? (own && {}) },
    members,
    peers: await observeOthers(context, members ?? [], memberId, reached),
  };
}

function getListedPeers({ config }: StartupContext): PeerAddress[] {
  const listed = parseInitialCluster(config.flags["initial-cluster"]);
  return listed.filter(({ name }) => name !== config.name);
}

/** Also asks the peers that only the flags list, in case the directory's own list is wrong. */
function observeOthers(
  context: StartupContext,
  members: readonly ClusterMember[],
  localId: bigint,
  reached?: ReachedUrls,
): Promise<PeerState[]> {
  const known = [...members.flatMap(({ peerURLs }) => peerURLs), ...context.config.peerUrls];
  const unknown = getListedPeers(context).filter(({ peerURLs }) => !sharesUrl(peerURLs, known));
  const others = [...members.filter(({ id }) => id !== localId), ...unknown];
  return observePeers(
    context,
    others.sort((a, b) => a.name.localeCompare(b.name, "en")),
    reached,
  );
}

async function askForMembers(
  context: StartupContext,
  peers: readonly PeerAddress[],
  clusterId: bigint,
): Promise<readonly ClusterMember[] | undefined> {
  return (await observePeers(context, peers))
    .flatMap((peer) => (peer.kind === "responding" ? [peer.cluster] : []))
    .find((cluster) => cluster.clusterId === clusterId)?.members;
}

async function observeSource(
  context: StartupContext,
): Promise<{ source: Source; peers: readonly PeerState[] }> {
  const { config, env, dialer } = context;
  if (config.join !== undefined) {
    const { prepareJoin } = await import("../../features/join/joiner/join-cluster.ts");
    const join = await prepareJoin(config, config.join, context);
    return { source: { kind: "invitation", join }, peers: [] };
  }
  if (config.flags["auto-join"]) {
    if (!context.isDryRun) return { source: { kind: "auto-join" }, peers: [] };
    const { observeAutoJoin } = await import("../auto-join.ts");
    const observation = await observeAutoJoin(config, env, dialer);
    const peers = await observePeers(context, getListedPeers(context));
    return { source: { kind: "auto-join", observation }, peers };
  }
  if (config.flags.shadow !== "") {
    const { observeShadowTarget } = await import("../../features/migration/add-shadow.ts");
    const target = await observeShadowTarget(context);
    const others = target.members.filter(({ peerURLs }) => !areSameUrls(peerURLs, config.peerUrls));
    return { source: { kind: "shadow", target }, peers: await observePeers(context, others) };
  }
  // The service reveals the other members only to one that has registered, which is a change.
  if (config.discovery?.kind === "service") return { source: { kind: "discovery" }, peers: [] };
  let peers: readonly PeerState[] = [];
  const settings = bootstrapOptions(config, env);
  const observation = await observeBootstrap(settings, async (others) => {
    peers = await observePeers(context, others);
    // Unlike a bootstrap, a join fails without a response, so it gives busy peers more time.
    if (
      settings.initialClusterState === "existing" &&
      !peers.some(({ kind }) => kind === "responding")
    ) {
      peers = await observePeers(
        { ...context, timeoutMs: context.timeoutMs + JOIN_TIMEOUT_MS },
        others,
      );
    }
    return peers.flatMap((peer) => (peer.kind === "responding" ? [peer.cluster] : []));
  });
  return { source: { kind: "list", settings, ...observation }, peers };
}
