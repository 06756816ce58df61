/** Records the servers that a client has found behind one endpoint. */
import { parseEndpoint } from "../net/endpoint.ts";
import type { Connection } from "../transport/connection.ts";
import type { MemberReport } from "./member-probe.ts";

const isIpv6 = (ip: string): boolean => ip.includes(":");

export class EndpointBackends {
  /** The last time that a probe, or a response from another member than before, identified a member. */
  reportedAt: number = -Infinity;
  /** The members of `#clusterId` that have responded. */
  readonly #memberIds = new Set<bigint>();
  /** The addresses of the endpoint's name, with the last two cluster IDs of each. */
  #addresses = new Map<string, readonly bigint[]>();
  #clusterId: bigint | undefined;
  #isAdvertised = false;
  #hasSwitched = false;

  /** True if one connection has led to several members, as with an HTTP/2 proxy. */
  get balancesRequests(): boolean {
    return this.#hasSwitched && this.isShared;
  }

  get memberCount(): number {
    return this.#memberIds.size;
  }

  /** True if the endpoint has led to several members of one cluster. */
  get isShared(): boolean {
    return this.#memberIds.size > 1;
  }

  /** True if the endpoint is the client URL of exactly one member, and has led only to that member. */
  get isDirect(): boolean {
    return this.#isAdvertised && !this.isShared;
  }

  record(
    { endpoint, remoteAddress }: Connection,
    report: MemberReport,
    isAnotherMember: boolean,
    now: number,
  ): void {
    this.reportedAt = now;
    this.#hasSwitched ||= isAnotherMember;
    const { clusterId, memberId, members = [] } = report;
    if (remoteAddress !== undefined) {
      const [last = clusterId, earlier = last] = this.#addresses.get(remoteAddress) ?? [];
      this.#addresses.set(remoteAddress, [clusterId, last === clusterId ? earlier : last]);
    }
    if (clusterId !== this.#clusterId) {
      this.#clusterId = clusterId;
      this.#memberIds.clear();
      this.#isAdvertised = false;
    }
    if (memberId) this.#memberIds.add(memberId);
    if (members.length === 0) return;
    for (const id of this.#memberIds) {
      if (!members.some(({ ID }) => ID === id)) this.#memberIds.delete(id);
    }
    const owners = members.filter(({ clientURLs }) =>
      clientURLs.some((url) => parseEndpoint(url, false).target === endpoint.target),
    );
    this.#isAdvertised = owners.length === 1 && owners[0]?.ID === memberId;
  }

  setAddresses(addresses: readonly string[]): void {
    this.#addresses = new Map(addresses.map((ip) => [ip, this.#addresses.get(ip) ?? []]));
  }

  /**
   * Reports whether cluster `own` may merely be down at some addresses of the name, while others lead to `other`. A server
   * need not listen on both IP versions, so one that `other` covers is enough.
   */
  mayStillLeadTo(own: bigint, other: bigint): boolean {
    const all = [...this.#addresses];
    if (all.some(([, [last, earlier]]) => last === other && earlier === own)) return false;
    const versions = new Set(all.filter(([, [id]]) => id === other).map(([ip]) => isIpv6(ip)));
    return all.some(([ip, [id]]) => id === own || (id !== other && versions.has(isIpv6(ip))));
  }
}
