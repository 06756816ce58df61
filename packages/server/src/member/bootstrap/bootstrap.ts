/**
 * Bootstraps a member that has no log: it either creates a new cluster with the configured initial members or
 * joins a running one. All members compute the same IDs and, in a new cluster, the same initial log entries.
 */
import { areSameUrls, canonicalUrl, sharesUrl } from "@kvorum/proto";
import { assert } from "../../base/lib/assert.ts";
import type { InitialMember } from "../../base/lib/initial-cluster.ts";
import { encodeMemberChange } from "../../store/membership/member-change.ts";
import {
  computeClusterId,
  computeMemberId,
  formatId,
  type ClusterMember,
} from "../../store/membership/member.ts";
import { encodeConfChange } from "../../consensus/raft/codec.ts";
import type { Entry, HardState } from "../../consensus/raft/messages.ts";
import { HOW_TO_RESTORE, howToReplace } from "./recovery-hints.ts";
import { toError } from "../../base/lib/error-code.ts";

/** A startup failure that needs operator action. The message gives the cause and the remedy. */
export class StartError extends Error {
  override readonly name = "StartError";
}

/** The member was removed or fenced, so every start with this data fails. */
export class ExcludedError extends StartError {}

/** A failure to find the initial members through DNS or a discovery service. */
export class DiscoveryError extends StartError {}

/** The cluster membership as reported by a peer. */
export interface RemoteMembership {
  readonly clusterId: bigint;
  readonly members: readonly ClusterMember[];
  /** True if the peer runs etcd, or is migrating from it. */
  readonly speaksEtcd?: boolean;
}

/** The initial cluster members, and this member's entry among them. */
export interface InitialCluster {
  readonly members: readonly InitialMember[];
  readonly local: InitialMember;
}

export interface BootstrapSettings {
  readonly name: string;
  readonly isReadReplica?: boolean;
  readonly advertisePeerURLs: readonly string[];
  readonly initialCluster: readonly InitialMember[];
  readonly initialClusterState: "new" | "existing";
  readonly initialClusterToken: string;
  /** The ID that the cluster assigned to this member. If undefined, the peer URLs identify the member. */
  readonly memberId?: bigint | undefined;
  /** Used in messages, and checked for an unfinished restore. */
  readonly dataDirectory?: string;
  /** Discovers the members if `initialCluster` does not list them. Rejects with StartError. */
  readonly discover?: (() => Promise<InitialCluster>) | undefined;
  /** Resolves the host of a peer URL. If unset, URLs are compared as strings. */
  readonly resolveUrl?: ((url: string) => Promise<string>) | undefined;
}

export interface BootstrapOptions extends BootstrapSettings {
  /** Replaces the bootstrap, if the caller has planned the start. An error that it throws fails the start. */
  readonly initialState?:
    | ((hasLog: boolean) => BootstrapState | Promise<BootstrapState>)
    | undefined;
  /**
   * Fetches the cluster membership from a peer URL. Resolves to undefined if there is no valid response. The peer may be
   * silent for an election timeout, which covers the network, plus `marginMs`.
   */
  readonly fetchMembership: (
    peerURL: string,
    marginMs: number,
  ) => Promise<RemoteMembership | undefined>;
}

/** The IDs, initial log entries and peers that a member starts with. */
export interface BootstrapState {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** Committed membership entries of a new cluster; empty when joining. */
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
  /** Peers to connect to before they appear in the log. */
  readonly remotes: readonly ClusterMember[];
  /** True if the member joins a cluster that may have etcd members. */
  readonly joinsEtcd?: boolean;
}

export const PROBE_MARGIN_MS = 1_000;
export const JOIN_TIMEOUT_MS = 10_000;
export const BOOTSTRAP_TERM = 1;

/**
 * Writes nothing to disk. Rejects with StartError. `hasLog` is true if the member already has a log, even an empty one.
 * Such a member has not lost its data directory, so it may join although its peers have seen it start.
 */
export async function bootstrap(
  options: BootstrapOptions,
  { hasLog = false }: { hasLog?: boolean } = {},
): Promise<BootstrapState> {
  if (options.initialState !== undefined) return options.initialState(hasLog);
  const marginMs = options.initialClusterState === "new" ? PROBE_MARGIN_MS : JOIN_TIMEOUT_MS;
  const observation = await observeBootstrap(options, async (others) => {
    const urls = others.flatMap(({ peerURLs }) => peerURLs);
    const responses = await Promise.all(urls.map((url) => options.fetchMembership(url, marginMs)));
    return responses.filter((response) => response !== undefined);
  });
  return planBootstrap(options, observation, hasLog);
}

export interface BootstrapObservation {
  readonly initial: InitialCluster;
  /** The responses of the other members. */
  readonly remotes: readonly RemoteMembership[];
  /** Maps peer URLs to those with IP addresses, if the lists differ as text. */
  readonly resolved?: ReadonlyMap<string, string>;
  /** Says why other members did not respond. */
  readonly failures?: string;
}

/** Rejects with StartError if the settings contradict each other. */
export async function observeBootstrap(
  settings: BootstrapSettings,
  ask: (others: readonly InitialMember[]) => Promise<RemoteMembership[]>,
): Promise<BootstrapObservation> {
  const isNew = settings.initialClusterState === "new";
  if (isNew && settings.isReadReplica === true) {
    throw new StartError(
      "a read replica cannot bootstrap a cluster: start it with --join, or run " +
        '"kvorumctl member add --read-replica" and start it with --initial-cluster-state=existing',
    );
  }
  const initial = await (settings.discover?.() ?? configuredMembers(settings));
  const { members, local } = initial;
  checkNoDuplicateUrls(members);
  const remotes = await ask(members.filter((member) => member !== local));
  const lists = remotes.map((one) => one.members).filter(({ length }) => length === members.length);
  const isExact = lists.some((list) => list.every(({ peerURLs }) => findByUrls(members, peerURLs)));
  if (isNew || settings.memberId !== undefined || isExact || lists.length === 0) {
    return { initial, remotes };
  }
  const urls = [...members, ...lists.flat()].flatMap(({ peerURLs }) => peerURLs);
  return { initial, remotes, resolved: await resolveUrls(urls, settings) };
}

/** Pure. Throws StartError. */
export function planBootstrap(
  settings: BootstrapSettings,
  observation: BootstrapObservation,
  hasLog = false,
): BootstrapState {
  return settings.initialClusterState === "new"
    ? bootstrapNewCluster(settings, observation)
    : joinCluster(settings, observation, hasLog);
}

async function configuredMembers(settings: BootstrapSettings): Promise<InitialCluster> {
  const { advertisePeerURLs: urls, initialCluster: members, name } = settings;
  const local = members.find((member) => member.name === name);
  if (local === undefined) {
    throw new StartError(`couldn't find local name "${name}" in the initial cluster configuration`);
  }
  const matching =
    findByUrls([local], urls) ??
    findByUrls([local], urls, await resolveUrls([...urls, ...local.peerURLs], settings));
  if (matching === undefined) checkUrlsMatch(local, urls);
  return { members, local };
}

/** Computes the initial state of a new cluster. Every initial member gets the same cluster ID and entries. */
export function newClusterState(initial: InitialCluster, token: string): BootstrapState {
  const members = initial.members.map(({ name, peerURLs }): ClusterMember => {
    const id = computeMemberId(peerURLs, token);
    return { id, name, peerURLs, clientURLs: [], isLearner: false };
  });
  members.sort((a, b) => (a.id < b.id ? -1 : 1));
  return {
    memberId: computeMemberId(initial.local.peerURLs, token),
    clusterId: computeClusterId(members.map((member) => member.id)),
    entries: members.map(bootstrapEntry),
    hardState: { term: BOOTSTRAP_TERM, vote: 0n, commit: members.length },
    remotes: [],
  };
}

function bootstrapEntry(member: ClusterMember, position: number): Entry {
  const context = encodeMemberChange({ requestId: 0n, isPromote: false, member });
  const change = { type: "ConfChangeAddNode", nodeId: member.id, context, id: 0n } as const;
  return { term: BOOTSTRAP_TERM, index: position + 1, ...encodeConfChange(change) };
}

function bootstrapNewCluster(
  options: BootstrapSettings,
  { initial, remotes }: BootstrapObservation,
): BootstrapState {
  const state = newClusterState(initial, options.initialClusterToken);
  for (const response of remotes) {
    // With another token, the operator may be replacing the peer's cluster member by member.
    const hasSameToken =
      response.clusterId === state.clusterId ||
      response.members.some(
        ({ id, peerURLs }) => id === computeMemberId(peerURLs, options.initialClusterToken),
      );
    // A member that was added later has another ID than the computed one.
    const known = response.members.find(
      ({ id, peerURLs }) =>
        id === state.memberId || (hasSameToken && sharesUrl(peerURLs, initial.local.peerURLs)),
    );
    if (known !== undefined && hasStarted(known)) {
      throw new StartError(
        `member ${formatId(known.id)} has already been bootstrapped${lostDataHint(known, options)}`,
      );
    }
    checkNotRestored(state, response);
    checkNotAddedElsewhere(initial.local, state, response);
  }
  return state;
}

export function hasStarted(member: ClusterMember): boolean {
  return member.clientURLs.length > 0;
}

/** Throws if the peer's cluster has the same members but a different cluster ID, which only a restore can cause. */
function checkNotRestored({ clusterId, memberId }: BootstrapState, remote: RemoteMembership): void {
  const hasSameMembers = computeClusterId(remote.members.map(({ id }) => id)) === clusterId;
  if (!hasSameMembers || remote.clusterId === clusterId) return;
  throw new StartError(
    `member ${formatId(memberId)} has no data, but its cluster was restored from a snapshot: ` +
      `start it with --initial-cluster-state=existing to receive the data, or ${HOW_TO_RESTORE}`,
  );
}

/** Refuses to bootstrap a new cluster if a running cluster has added this member and is waiting for it. */
function checkNotAddedElsewhere(
  local: InitialMember,
  state: BootstrapState,
  remote: RemoteMembership,
): void {
  const self = remote.members.find(({ peerURLs }) => areSameUrls(peerURLs, local.peerURLs));
  const isSame = remote.clusterId === state.clusterId && self?.id === state.memberId;
  if (self === undefined || hasStarted(self) || isSame) return;
  const running = remote.members.filter(hasStarted).map(({ name }) => name);
  if (running.length === 0) return;
  throw new StartError(
    `member ${formatId(self.id)} was added to a cluster that is already running (${running.join(", ")}): ` +
      "start it with --initial-cluster-state=existing",
  );
}

/** A member that lost its data has forgotten its votes and acknowledged entries, so it must join as a new member. */
function lostDataHint(member: ClusterMember, { dataDirectory = "" }: BootstrapSettings): string {
  const location = dataDirectory === "" ? "" : ` (${dataDirectory})`;
  return (
    `, and has lost its data: its data directory${location} is empty. If that is the correct directory, ` +
    howToReplace(member)
  );
}

/** Any one peer may lag, so the member needs one that expects it, and none that has seen it start. */
function joinCluster(
  options: BootstrapSettings,
  observation: BootstrapObservation,
  hasLog: boolean,
): BootstrapState {
  const { initial, remotes, failures } = observation;
  if (initial.members.length === 1 && remotes.length === 0) {
    throw new StartError(
      "cannot fetch cluster info from peer urls: this member has no data, and --initial-cluster names no other " +
        'member; create a cluster with "kvorum init" or --initial-cluster-state=new, or join one with --join',
    );
  }
  const errors: Error[] = [];
  const matches = remotes.flatMap((remote) => {
    try {
      return [{ remote, self: findLocalMember(options, observation, remote) }];
    } catch (error) {
      errors.push(toError(error));
      return [];
    }
  });
  const hasRun = ({ id }: ClusterMember): boolean =>
    remotes.some(({ members }) => members.some((one) => one.id === id && hasStarted(one)));
  const match = matches.find(({ self }) => !hasRun(self)) ?? matches[0];
  if (match === undefined) {
    throw (
      errors[0] ??
      new StartError(
        "cannot fetch cluster info from peer urls: " +
          `could not retrieve cluster information from the given URLs${failures ? ` (${failures})` : ""}`,
      )
    );
  }
  const { remote, self } = match;
  if (!hasLog && hasRun(self)) {
    throw new StartError(
      `member ${formatId(self.id)} was previously part of the cluster${lostDataHint(self, options)}`,
    );
  }
  return {
    memberId: self.id,
    clusterId: remote.clusterId,
    entries: [],
    hardState: { term: 0, vote: 0n, commit: 0 },
    remotes: remote.members.filter((member) => member.id !== self.id),
    ...(remote.speaksEtcd && { joinsEtcd: true }),
  };
}

/** Finds this member in the remote membership. Throws StartError if it is not there. */
function findLocalMember(
  options: BootstrapSettings,
  { initial: { members, local }, resolved }: BootstrapObservation,
  remote: RemoteMembership,
): ClusterMember {
  const { memberId } = options;
  if (memberId !== undefined) {
    const known = remote.members.find(({ id }) => id === memberId);
    if (known !== undefined) return known;
    throw new ExcludedError(
      `member ${formatId(memberId)} was removed from the cluster before it ever started: ` +
        `delete the data directory (${options.dataDirectory}) and join with a new invitation`,
    );
  }
  checkMembersMatch(members, remote.members, resolved);
  const self = findByUrls(remote.members, local.peerURLs, resolved);
  assert(self !== undefined, "local peer URLs passed validation but were not found");
  return self;
}

function checkNoDuplicateUrls(initialCluster: readonly InitialMember[]): void {
  const urls = initialCluster.flatMap((member) => member.peerURLs);
  if (new Set(urls.map(canonicalUrl)).size < urls.length) {
    throw new StartError(`initial cluster ${formatCluster(initialCluster)} has duplicate url`);
  }
}

function checkUrlsMatch(local: InitialMember, advertised: readonly string[]): void {
  for (const url of local.peerURLs) {
    if (sharesUrl([url], advertised)) continue;
    throw new StartError(
      `--initial-cluster has ${local.name}=${url} but missing from ` +
        `--initial-advertise-peer-urls=${advertised.join(",")}`,
    );
  }
  for (const url of advertised) {
    if (sharesUrl([url], local.peerURLs)) continue;
    throw new StartError(
      `--initial-advertise-peer-urls has ${url} but missing from ` +
        `--initial-cluster=${local.peerURLs.map((known) => `${local.name}=${known}`).join(",")}`,
    );
  }
}

function checkMembersMatch(
  local: readonly InitialMember[],
  remote: readonly ClusterMember[],
  resolved: BootstrapObservation["resolved"],
): void {
  const prefix = "error validating peerURLs";
  if (local.length !== remote.length) {
    throw new StartError(`${prefix} ${formatCluster(local)}: member count is unequal`);
  }
  for (const member of remote) {
    if (findByUrls(local, member.peerURLs, resolved) !== undefined) continue;
    throw new StartError(
      `${prefix} ${formatCluster(local)}: PeerURLs: no match found for existing member ` +
        `(${formatId(member.id)}, [${member.peerURLs.join(" ")}])`,
    );
  }
}

/** Finds the member with these URLs. If there is none, compares the addresses that the URLs resolve to. */
function findByUrls<M extends { readonly peerURLs: readonly string[] }>(
  members: readonly M[],
  urls: readonly string[],
  resolved?: ReadonlyMap<string, string>,
): M | undefined {
  const resolve = (list: readonly string[]) => list.map((url) => resolved?.get(url) ?? url);
  return (
    members.find(({ peerURLs }) => areSameUrls(peerURLs, urls)) ??
    members.find(({ peerURLs }) => areSameUrls(resolve(peerURLs), resolve(urls)))
  );
}

async function resolveUrls(
  urls: readonly string[],
  { resolveUrl }: BootstrapSettings,
): Promise<Map<string, string>> {
  const pairs = urls.map(async (url) => [url, (await resolveUrl?.(url)) ?? url] as const);
  return new Map(await Promise.all(pairs));
}

function formatCluster(members: readonly InitialMember[]): string {
  return members
    .flatMap(({ name, peerURLs }) => peerURLs.map((url) => `${name}=${url}`))
    .sort()
    .join(",");
}
