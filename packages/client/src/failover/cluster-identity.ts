/** Decides which cluster a client belongs to when its endpoints report different IDs. */
import { isLaterRestore, quorumSize } from "@kvorum/proto";

/** The cluster ID of each endpoint: undefined if it has not responded, and 0 if it reports none. */
export type ReportedIds = ReadonlyMap<string, bigint | undefined>;

/** The cluster that responds on one connection. */
export interface Observation {
  readonly endpoint: string;
  readonly id: bigint;
  /** 0 if unknown. */
  readonly raftTerm: number;
  readonly hasQuorum: boolean;
}

export class ClusterIdentity {
  #id: bigint | undefined;
  readonly #isPinned: boolean;
  /** The endpoints that have reported this ID to this client. After a restore, they report another. */
  #members = new Set<string>();
  #presumedMembers: readonly string[];
  /** The clusters that have run beside this one, and so do not succeed it. */
  readonly #foreignIds = new Set<bigint>();
  readonly #terms = new Map<bigint | undefined, number>();

  /** `id` is the application's choice, and `presumedMembers` are the endpoints that it vouches for. */
  constructor(id?: bigint, presumedMembers: readonly string[] = []) {
    this.#id = id;
    this.#isPinned = id !== undefined;
    this.#presumedMembers = id === undefined ? [] : presumedMembers;
  }

  get id(): bigint | undefined {
    return this.#id;
  }

  /** Reports whether an endpoint with this ID may be used, and remembers it as a member. */
  admit(endpoint: string, id: bigint | undefined): boolean {
    if (id === undefined || id !== this.#id) return id === 0n;
    this.#members.add(endpoint);
    return true;
  }

  adopt(id: bigint, endpoints: readonly string[]): void {
    this.#id = id;
    this.#members = new Set(endpoints);
    this.#presumedMembers = [];
    this.#foreignIds.delete(id);
  }

  /** Reports whether the Raft term of a cluster shows that Kvorum restored it, later than the client's cluster. */
  isLaterRestore(id: bigint): boolean {
    return isLaterRestore(this.#terms.get(id) ?? 0, this.#terms.get(this.#id) ?? 0);
  }

  /**
   * Takes the connections that are open at one time, and returns the foreign clusters that are new. Members that are
   * restored one by one also run beside the old cluster, so a cluster is exempt if it shows two signs of a restore.
   */
  observe(observations: readonly Observation[]): bigint[] {
    for (const { id, raftTerm } of observations) if (raftTerm > 0) this.#terms.set(id, raftTerm);
    const own = observations.filter(({ id }) => id === this.#id);
    if (own.length === 0) return [];
    const knownCount = this.#foreignIds.size;
    for (const { endpoint, id } of observations) {
      if (id === this.#id) continue;
      const signs = [
        this.#wasMember(endpoint) && !own.some((other) => other.endpoint === endpoint),
        !own.some(({ hasQuorum }) => hasQuorum),
        this.isLaterRestore(id),
      ];
      if (signs.filter(Boolean).length < 2) this.#foreignIds.add(id);
    }
    return [...this.#foreignIds].slice(knownCount);
  }

  /**
   * Adopts the ID that the most endpoints report. `isComplete` means that no more will respond soon; until then it takes
   * a majority of all.
   */
  vote(
    reported: ReportedIds,
    isComplete: boolean,
    isRestored: (id: bigint) => boolean = () => true,
  ): "adopted" | "tied" | "unchanged" {
    const groups = new Map<bigint, string[]>();
    for (const [endpoint, id] of reported) {
      if (id !== undefined && id !== 0n) groups.set(id, [...(groups.get(id) ?? []), endpoint]);
    }
    const [first, second] = [...groups].toSorted(([, a], [, b]) => b.length - a.length);
    if (first === undefined || first[0] === this.#id) return "unchanged";
    const [id, endpoints] = first;
    const isMajority = endpoints.length >= quorumSize(reported.size);
    if (!isMajority && !isComplete) return "unchanged";
    if (second?.[1].length === endpoints.length) {
      return this.#id === undefined ? "tied" : "unchanged";
    }
    if (this.#id !== undefined) {
      const isUnopposed = isMajority && isComplete && !groups.has(this.#id);
      const isSuccessor = this.#isSuccessor(id, endpoints, reported.size, isUnopposed);
      if (!isSuccessor || !isRestored(id)) return "unchanged";
    }
    this.adopt(id, endpoints);
    return "adopted";
  }

  #wasMember(endpoint: string): boolean {
    return this.#members.has(endpoint) || this.#presumedMembers.includes(endpoint);
  }

  /** Requires evidence that an outage of the client's own endpoints cannot produce. */
  #isSuccessor(
    id: bigint,
    endpoints: readonly string[],
    total: number,
    isUnopposed: boolean,
  ): boolean {
    if (this.#foreignIds.has(id)) {
      // One endpoint proves nothing, because it may lead to both clusters.
      const converted = endpoints.filter((endpoint) => this.#members.has(endpoint));
      return converted.length >= Math.max(2, quorumSize(this.#members.size));
    }
    if (endpoints.length === total || endpoints.some((name) => this.#wasMember(name))) return true;
    return isUnopposed && (!this.#isPinned || this.isLaterRestore(id));
  }
}
