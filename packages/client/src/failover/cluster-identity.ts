/** Decides which cluster a client belongs to when its endpoints report different IDs. */
import { quorumSize } from "@kvorum/proto";

/** The cluster ID of each endpoint: undefined if it has not responded, and 0 if it reports none. */
export type ReportedIds = ReadonlyMap<string, bigint | undefined>;

export class ClusterIdentity {
  #id: bigint | undefined;
  /** The endpoints that have reported this ID. After a restore, they report another. */
  #members: Set<string>;

  /** `id` is one that all `endpoints` have reported earlier. */
  constructor(id?: bigint, endpoints: readonly string[] = []) {
    this.#id = id;
    this.#members = new Set(id === undefined ? [] : endpoints);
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

  /**
   * Adopts the ID that the most endpoints report. `isComplete` means that no more will respond soon; until then it takes
   * a majority of all. A minority replaces an earlier ID only if it includes a former member, so that an outage does not
   * hand the client to an endpoint of another cluster.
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
    const isSuccessor =
      this.#id === undefined ||
      endpoints.some((endpoint) => this.#members.has(endpoint)) ||
      (isMajority && isComplete && !groups.has(this.#id));
    if (!isSuccessor || (this.#id !== undefined && !isRestored(id))) return "unchanged";
    this.#id = id;
    this.#members = new Set(endpoints);
    return "adopted";
  }
}
