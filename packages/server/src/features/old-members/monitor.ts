/**
 * Notices the members from before a restore that still dial this member's address. It only reports them, because during
 * a rehearsal they are the production cluster. A cluster that nobody dials, such as a staging copy, contacts nobody.
 */
import type { X509Certificate } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import type { OldMember, RestoreDetails } from "@kvorum/proto";
import { getCommonName } from "@kvorum/proto/go";
import type { Clock, Log } from "../../base/env/env.ts";
import { getRestoreTime } from "../../base/lib/certificate-purpose.ts";
import type { PeerHandler } from "../../member/interfaces.ts";
import { formatId } from "../../store/membership/member.ts";
import { isOtherCluster, parseHex } from "../../member/peer/identity.ts";
import { parsePeerUrls } from "../../member/peer/peer-headers.ts";
import { HEADERS } from "../../member/peer/protocol.ts";
import type { SourceCluster } from "../../store/state/source-cluster.ts";
import { isIssuedBy } from "../../transport/tls/revocation.ts";
import {
  getCertifiedId,
  hasAddress,
  identifyByList,
  isFromSourceCa,
  toOldMember,
} from "./identify.ts";
import type { ProbeResult } from "./probe-peer.ts";
import { RecentMap } from "../../base/env/recent-map.ts";

export const PROBE_INTERVAL_MS = 2_000;
/** The list is sent in a response header. */
const REPORTED_MAX = 8;
const TRACKED_MAX = 64;
/** A member redials several times a second, which a port scan or a health check does not. */
const FAILED_HANDSHAKES_MIN = 3;
const ORIGIN_TIME_BITS = 40;

export interface OldMemberMonitorOptions {
  readonly clock: Pick<Clock, "monotonicMs" | "wallMs">;
  readonly log: Pick<Log, "warn">;
  readonly clusterId: bigint;
  readonly cluster: Pick<PeerHandler, "members" | "isRemoved" | "originId">;
  readonly localUrls: readonly string[];
  /** Returns undefined unless this cluster was restored. */
  readonly source: () => SourceCluster | undefined;
  readonly trustedCas: () => readonly X509Certificate[];
  /** Returns the time of the restore that this member's certificate names. */
  readonly restoredMs: () => number | undefined;
  readonly probe: (url: string) => Promise<ProbeResult>;
  /** A healthy peer may be silent for this long during an exchange. */
  readonly timeoutMs: number;
}

export interface PeerContact {
  readonly headers: IncomingHttpHeaders;
  readonly host: string;
  /** Present if the certificate is trusted, but does not come from this restore. */
  readonly certificate?: X509Certificate;
}

/** An origin ID is a request ID, which holds the low bits of the time at which the cluster's first leader started. */
const getOriginTime = (originId: bigint): bigint => originId >> 8n;

export class OldMemberMonitor {
  readonly #options: OldMemberMonitorOptions;
  readonly #heard: RecentMap<OldMember>;
  /** Limits the rate at which each sender is examined. */
  readonly #examined: RecentMap<true>;
  readonly #failures: RecentMap<{ count: number }>;
  #searchedMs = -Infinity;

  constructor(options: OldMemberMonitorOptions) {
    const { clock, timeoutMs } = options;
    this.#options = options;
    this.#heard = new RecentMap(clock, 2 * (PROBE_INTERVAL_MS + timeoutMs), REPORTED_MAX);
    this.#examined = new RecentMap(clock, PROBE_INTERVAL_MS, TRACKED_MAX);
    this.#failures = new RecentMap(clock, timeoutMs, TRACKED_MAX);
  }

  get details(): RestoreDetails | undefined {
    const source = this.#options.source();
    const sourceMemberIds = source?.members.map(({ id }) => id);
    return sourceMemberIds && { sourceMemberIds, oldMembers: this.#heard.values() };
  }

  /** Call for each request on the peer port. */
  async onRequest(contact: PeerContact): Promise<void> {
    const { clusterId, cluster } = this.#options;
    const { headers } = contact;
    const local = { clusterId, memberId: 0n, originId: () => cluster.originId };
    if (!isOtherCluster(headers, local)) return;
    const [from, to] = [parseHex(headers[HEADERS.from]), parseHex(headers[HEADERS.to])];
    const [url] = parsePeerUrls(contact);
    const source = this.#options.source();
    if (from === undefined || to === undefined || url === undefined || source === undefined) return;
    if (!this.#isEarlierOrigin(parseHex(headers[HEADERS.originId]))) return;
    const key = [parseHex(headers[HEADERS.clusterId]), from, to].join();
    const isNew = this.#examined.get(key) === undefined && this.#examined.set(key, true);
    if (!isNew) return;
    const name = await this.#identifySender(contact, { from, to, url }, source);
    if (name === undefined) return;
    const isEtcd = HEADERS.etcdVersion in headers && !(HEADERS.version in headers);
    this.#add({ ...toOldMember(from, name, contact.host, url), ...(isEtcd && { isEtcd }) });
  }

  /** Call for each connection that fails before its first request. The client must have proved that it owns `certificate`. */
  async onFailedHandshake(host: string, certificate?: X509Certificate): Promise<void> {
    const source = this.#options.source();
    if (source === undefined) return;
    const member = this.#identifyByCertificate(certificate, source, host);
    if (member !== undefined) return this.#add(member);
    const failures = this.#failures.get(host) ?? { count: 0 };
    if (failures.count === 0) this.#failures.set(host, failures);
    failures.count++;
    if (failures.count >= FAILED_HANDSHAKES_MIN) await this.#search(source);
  }

  /** Resolves to the sender's name if it is an old member. */
  async #identifySender(
    { headers, certificate }: PeerContact,
    { from, to, url }: { readonly from: bigint; readonly to: bigint; readonly url: string },
    source: SourceCluster,
  ): Promise<string | undefined> {
    const { cluster } = await this.#options.probe(url);
    if (cluster !== undefined && cluster.clusterId === parseHex(headers[HEADERS.clusterId])) {
      const [sender, recipient] = [from, to].map((id) =>
        cluster.members.find((member) => member.id === id),
      );
      // A copy that was restored with this member's URL, or a cluster with a mistyped one, has never had a member here.
      const hasServedHere = recipient !== undefined && recipient.clientURLs.length > 0;
      return hasServedHere && this.#isEarlierOrigin(cluster.originId) ? sender?.name : undefined;
    }
    // A copy has no origin ID before its first election, and may have the member IDs of the backup.
    if (!(HEADERS.originId in headers || HEADERS.etcdVersion in headers)) return undefined;
    const [sender, recipient] = [from, to].map((id) =>
      source.members.find((member) => member.id === formatId(id)),
    );
    if ((sender ?? recipient ?? certificate) === undefined) return undefined;
    return sender?.name ?? getCommonName(certificate);
  }

  #identifyByCertificate(
    certificate: X509Certificate | undefined,
    source: SourceCluster,
    host: string,
    url?: string,
  ): OldMember | undefined {
    const { cluster, trustedCas, restoredMs } = this.#options;
    const id = getCertifiedId(certificate);
    if (certificate === undefined || id === undefined || cluster.isRemoved(id)) return undefined;
    if (cluster.members().some((member) => member.id === id)) return undefined;
    const timeMs = getRestoreTime(certificate);
    // After a restore by hand, the new members may use the certificates of the old ones.
    const isOld = trustedCas().some((ca) => isIssuedBy(certificate, ca))
      ? (timeMs ?? 0) < (restoredMs() ?? 0)
      : isFromSourceCa(certificate, source) && this.#isEarlierRestore(timeMs);
    if (!isOld) return undefined;
    const listed = source.members.find((member) => member.id === formatId(id));
    return toOldMember(id, listed?.name ?? getCommonName(certificate), host, url);
  }

  /**
   * An old member that distrusts this one, or uses another scheme, disconnects before it identifies itself. Anybody can
   * do that, so only the responses at the backup's own URLs count as evidence.
   */
  async #search(source: SourceCluster): Promise<void> {
    const { clock, cluster, clusterId, localUrls, probe } = this.#options;
    if (clock.monotonicMs() - this.#searchedMs < PROBE_INTERVAL_MS) return;
    this.#searchedMs = clock.monotonicMs();
    const urls = source.members.flatMap(({ peerURLs }) => peerURLs);
    if (!urls.some((url) => hasAddress(localUrls, url))) return;
    const ownUrls = [...localUrls, ...cluster.members().flatMap(({ peerURLs }) => peerURLs)];
    const examine = async (url: string): Promise<void> => {
      const result = await probe(url);
      const { cluster: other, certificate } = result;
      if (other?.clusterId === clusterId || !this.#isEarlierOrigin(other?.originId)) return;
      const member =
        certificate === undefined
          ? identifyByList(url, result, source)
          : this.#identifyByCertificate(certificate, source, "", url);
      if (member !== undefined) this.#add(member);
    };
    await Promise.all(urls.filter((url) => !hasAddress(ownUrls, url)).map(examine));
  }

  /** A cluster that came from etcd has no origin ID. */
  #isEarlierOrigin(originId: bigint | undefined): boolean {
    return originId === undefined || this.#isBeforeCreation(getOriginTime(originId));
  }

  #isEarlierRestore(timeMs: number | undefined): boolean {
    if (timeMs === undefined) return true;
    return timeMs !== this.#options.restoredMs() && this.#isBeforeCreation(BigInt(timeMs));
  }

  #isBeforeCreation(timeMs: bigint): boolean {
    const { cluster, clock } = this.#options;
    const { originId } = cluster;
    const createdMs =
      originId === undefined ? BigInt(Math.floor(clock.wallMs())) : getOriginTime(originId);
    return BigInt.asIntN(ORIGIN_TIME_BITS, timeMs - createdMs) < 0n;
  }

  #add(member: OldMember): void {
    const known = this.#heard.get(member.id);
    const isLessExact = member.peerURL === undefined && known?.peerURL !== undefined;
    const isStored = this.#heard.set(member.id, isLessExact ? known : member);
    if (!isStored || known !== undefined) return;
    this.#options.log.warn("a member from before the restore is still running", {
      "remote-peer-id": member.id,
      "remote-peer-name": member.name,
      "remote-peer-host": member.host,
      remedy: "run `kvorumctl status` against this member for the next steps",
    });
  }
}
