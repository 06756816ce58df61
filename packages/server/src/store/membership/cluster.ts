/**
 * The single source of truth for cluster membership: a replicated map of members, plus the IDs of removed
 * members, which are never reused. It changes only when log entries are applied.
 *
 * Raft derives its voters solely from the same entries. The state is held in memory, and every change is also
 * written to the backend in etcd's format.
 */
import { EtcdError, EtcdErrors, getConvertibleMinor } from "@kvorum/proto";
import { assert } from "../../base/lib/assert.ts";
import { type Capability, CAPABILITY_SINCE, supports } from "../../base/lib/capabilities.ts";
import { CLUSTER_VERSION, FIRST_VERSION, isReleaseBefore } from "../../base/lib/version.ts";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { entryBatches } from "../storage/entry-batches.ts";
import { decodeMember, encodeMember } from "./member-codec.ts";
import type { MemberChange } from "./member-change.ts";
import { formatId, isPlainLearner, type ClusterMember, toVoter } from "./member.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";

export type MemberChangeKind = "add" | "remove" | "update";

/** The attributes that a member publishes about itself. A peer publishes only the build. */
export type Attributes = Partial<
  Pick<ClusterMember, "name" | "clientURLs" | "release" | "capabilities">
>;

export const CLUSTER_VERSION_KEY: Buffer = Buffer.from("clusterVersion");
/**
 * etcd's record of a downgrade in progress. A restored backup may contain one, which would otherwise carry
 * over into the next backup.
 */
const DOWNGRADE_KEY = Buffer.from("downgrade");
const ORIGIN_KEY = Buffer.from("clusterOrigin");
const NEEDED_RELEASE_KEY = Buffer.from("neededRelease");
const NEEDED_CAPABILITIES_KEY = Buffer.from("neededCapabilities");
const MIGRATING_KEY = Buffer.from("migrating");
/** The records of the cluster in the `meta` bucket. */
export const CLUSTER_META_KEYS: readonly Buffer[] = [
  ORIGIN_KEY,
  NEEDED_RELEASE_KEY,
  NEEDED_CAPABILITIES_KEY,
];
const REMOVED = Buffer.from("removed");

export class Cluster {
  readonly #backend: Backend;
  readonly #members = new Map<bigint, ClusterMember>();
  readonly #removed = new Set<bigint>();
  #version: string | undefined;
  #originId: bigint | undefined;
  #neededRelease = FIRST_VERSION;
  #neededCapabilities: readonly string[] = [];
  #isMigrating = false;

  private constructor(backend: Backend) {
    this.#backend = backend;
  }

  /** Loads the membership from the last checkpoint. */
  static async load(backend: Backend): Promise<Cluster> {
    const cluster = new Cluster(backend);
    await forEachRecord(backend, buckets.members, (key, value) => {
      const member = decodeMember(value);
      assert(formatId(member.id) === key, `member record ${key} holds member ${member.id}`);
      cluster.#members.set(member.id, member);
    });
    await forEachRecord(backend, buckets.membersRemoved, (key) => {
      cluster.#removed.add(BigInt(`0x${key}`));
    });
    const version = backend.get(buckets.cluster, CLUSTER_VERSION_KEY);
    if (version !== undefined) cluster.#version = Buffer.from(version).toString();
    const origin = backend.get(buckets.meta, ORIGIN_KEY);
    if (origin !== undefined) cluster.#originId = Buffer.from(origin).readBigUInt64BE();
    const needed = backend.get(buckets.meta, NEEDED_RELEASE_KEY);
    if (needed !== undefined) cluster.#neededRelease = Buffer.from(needed).toString();
    const names = backend.get(buckets.meta, NEEDED_CAPABILITIES_KEY);
    if (names !== undefined) cluster.#neededCapabilities = Buffer.from(names).toString().split(",");
    cluster.#isMigrating = isMigratingStore(backend);
    return cluster;
  }

  /** Returns the members sorted by ID. */
  members(): ClusterMember[] {
    return [...this.#members.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  get size(): number {
    return this.#members.size;
  }

  get removedCount(): number {
    return this.#removed.size;
  }

  member(id: bigint): ClusterMember | undefined {
    return this.#members.get(id);
  }

  voters(): ClusterMember[] {
    return this.members().filter((member) => !member.isLearner);
  }

  isRemoved(id: bigint): boolean {
    return this.#removed.has(id);
  }

  /** The cluster version, which all members support, e.g. `3.7.0`. Undefined until decided. */
  get version(): string | undefined {
    return this.#version;
  }

  /**
   * Distinguishes this cluster from another bootstrapped by the same members with the same token, which has the same
   * cluster and member IDs. Undefined until the cluster version is first set. Always undefined in a cluster
   * bootstrapped by 0.1.0, or restored by 0.2.0 or older.
   */
  get originId(): bigint | undefined {
    return this.#originId;
  }

  /** Call before setting the version, with the ID of the request that sets it. Request IDs are unique. */
  initOriginId(requestId: bigint): void {
    if (this.#version !== undefined) return;
    const value = Buffer.alloc(8);
    value.writeBigUInt64BE(requestId);
    this.#originId = requestId;
    this.#backend.put(buckets.meta, ORIGIN_KEY, value);
  }

  /** The oldest Kvorum release that supports every request that has ever been in the cluster's log. */
  get neededRelease(): string {
    return this.#neededRelease;
  }

  /** The capabilities needed by the requests that have been in the log since 0.4.0. Replaced when it changes. */
  get neededCapabilities(): readonly string[] {
    return this.#neededCapabilities;
  }

  /**
   * True if each member has published a build with the capability, and false during a migration. A member that has not
   * published its build does not count, because it serves no client yet.
   */
  allServingSupport(capability: Capability): boolean {
    const published = this.members().filter(
      ({ release, clientURLs }) => release !== undefined || clientURLs.length > 0,
    );
    return (
      !this.isMigrating &&
      published.length > 0 &&
      published.every((member) => supports(member, capability))
    );
  }

  /** Call for each request that needs a capability. The release is recorded too, so that a rejection can name it. */
  requireCapability(capability: Capability): void {
    if (this.#neededCapabilities.includes(capability)) return;
    this.#neededCapabilities = [...this.#neededCapabilities, capability];
    const names = Buffer.from(this.#neededCapabilities.join());
    this.#backend.put(buckets.meta, NEEDED_CAPABILITIES_KEY, names);
    const release = CAPABILITY_SINCE[capability];
    if (!isReleaseBefore(this.#neededRelease, release)) return;
    this.#neededRelease = release;
    this.#backend.put(buckets.meta, NEEDED_RELEASE_KEY, Buffer.from(release));
  }

  /** True from the first contact with etcd until the migration is finalized. etcd members can join in that time. */
  get isMigrating(): boolean {
    return this.#isMigrating;
  }

  /** The minor version of etcd whose rules new entries follow. Undefined unless the cluster is migrating. */
  get etcdMinor(): number | undefined {
    if (!this.#isMigrating) return undefined;
    return getConvertibleMinor(this.#version) ?? getConvertibleMinor(CLUSTER_VERSION);
  }

  /** etcd's log cannot record this, so each member does when it first meets etcd or its data. */
  beginMigration(): void {
    this.#isMigrating = true;
    this.#backend.put(buckets.meta, MIGRATING_KEY, Buffer.from("etcd"));
    this.requireCapability("etcd-migration");
  }

  /** Returns false, and changes nothing, unless the cluster is migrating and has exactly these members. */
  finalizeMigration(ids: readonly bigint[]): boolean {
    const isSame = ids.length === this.size && ids.every((id) => this.#members.has(id));
    if (!isSame || !this.#isMigrating) return false;
    this.#isMigrating = false;
    this.#backend.delete(buckets.meta, MIGRATING_KEY);
    return true;
  }

  /** Throws an `EtcdError` during a migration. `feature` names what was requested. */
  checkFinalized(feature: string): void {
    if (!this.#isMigrating) return;
    throw failedPrecondition(
      `etcd does not support ${feature}, and this cluster is migrating from etcd: ` +
        'run "kvorumctl migrate finalize" once all members run Kvorum',
    );
  }

  setVersion(version: string): void {
    this.#version = version;
    this.#backend.put(buckets.cluster, CLUSTER_VERSION_KEY, Buffer.from(version));
    this.#backend.delete(buckets.cluster, DOWNGRADE_KEY);
  }

  /**
   * Throws an EtcdError if the change is invalid. Call before proposing a change and again at apply time,
   * where every member reaches the same result.
   */
  validate(kind: MemberChangeKind, change: MemberChange, learnersMax: number): void {
    const { member } = change;
    if (this.#removed.has(member.id)) throw EtcdError.from(EtcdErrors.memberNotFound);
    const existing = this.#members.get(member.id);
    if (kind === "add" && change.isPromote) return validatePromote(existing);
    if (kind !== "add" && existing === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
    if (kind === "remove") return;
    if (kind === "add" && existing !== undefined) throw EtcdError.from(EtcdErrors.memberExists);
    this.#validateUrls(member);
    if (kind === "add" && isPlainLearner(member)) this.#validateLearners(learnersMax);
  }

  /** Applies a change that has passed `validate`. */
  apply(kind: MemberChangeKind, change: MemberChange): void {
    const { member } = change;
    const existing = this.#members.get(member.id);
    if (kind === "remove") return this.#remove(member.id);
    if (kind === "update") {
      assert(existing !== undefined, `update of unknown member ${formatId(member.id)}`);
      return this.#put({ ...existing, peerURLs: member.peerURLs });
    }
    // An older release would drop the attribute, and reject the addition if the learner limit is reached.
    if (member.isReadReplica) this.requireCapability("read-replicas");
    if (!change.isPromote) return this.#put(member);
    assert(existing !== undefined, `promotion of unknown member ${formatId(member.id)}`);
    this.#put(toVoter(existing));
  }

  /** Replaces the recorded build, even with none, because the member may have been rolled back. A no-op for a removed member. */
  setAttributes(id: bigint, attributes: Attributes): void {
    const existing = this.#members.get(id);
    if (existing === undefined) return;
    const { release: _release, capabilities: _capabilities, ...kept } = existing;
    this.#put({ ...kept, ...attributes });
  }

  #validateLearners(learnersMax: number): void {
    const learners = this.members().filter(isPlainLearner).length;
    if (learners >= learnersMax) throw EtcdError.from(EtcdErrors.tooManyLearners);
  }

  #validateUrls(member: ClusterMember): void {
    for (const other of this.#members.values()) {
      const shared = other.peerURLs.some((url) => member.peerURLs.includes(url));
      if (other.id !== member.id && shared) throw EtcdError.from(EtcdErrors.peerUrlExists);
    }
  }

  #put(member: ClusterMember): void {
    this.#members.set(member.id, member);
    const key = Buffer.from(formatId(member.id));
    this.#backend.put(buckets.members, key, Buffer.from(encodeMember(member)));
  }

  #remove(id: bigint): void {
    this.#members.delete(id);
    this.#removed.add(id);
    const key = Buffer.from(formatId(id));
    this.#backend.delete(buckets.members, key);
    this.#backend.put(buckets.membersRemoved, key, REMOVED);
  }
}

export function isMigratingStore(store: Pick<Backend, "get">): boolean {
  return store.get(buckets.meta, MIGRATING_KEY) !== undefined;
}

function validatePromote(existing: ClusterMember | undefined): void {
  if (existing === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
  if (!existing.isLearner) throw EtcdError.from(EtcdErrors.memberNotLearner);
}

async function forEachRecord(
  backend: Backend,
  bucket: typeof buckets.members | typeof buckets.membersRemoved,
  visit: (key: string, value: string) => void,
): Promise<void> {
  for await (const entries of entryBatches(backend.iterate(bucket))) {
    for (const [key, value] of entries) {
      visit(Buffer.from(key).toString(), Buffer.from(value).toString());
    }
  }
}
