/** Sends the requests of `peer-protocol.ts` to other members. */
import type { X509Certificate } from "node:crypto";
import type { ClientRequest, RequestOptions } from "node:http";
import type { TLSSocket } from "node:tls";
import { errorCode } from "../../base/lib/error-code.ts";
import { isSecureUrl, parseUrl } from "../../base/lib/member-url.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { Dialer } from "../../member/peer/dialer.ts";
import type { PeerIdentity } from "../../member/peer/identity.ts";
import { callPeer } from "../../member/peer/peer-client.ts";
import { bodyOrThrow } from "../../member/peer/peer-error.ts";
import { PATHS, STATUS_MISMATCH } from "../../member/peer/protocol.ts";
import type { TlsConfig } from "../../transport/tls/tls-config.ts";
import {
  type PeerOperations,
  type PkiCluster,
  type PkiMember,
  OPERATIONS,
} from "./peer-protocol.ts";

/** The time for the peer's own work, in addition to an election timeout for the network. */
const MARGIN_MS = 2_000;

/** These requests hold nothing secret, and are all that a renewal needs. */
const RENEWAL_OPERATIONS: ReadonlySet<keyof PeerOperations> = new Set([
  "sync",
  "request",
  "install",
]);

/** The faults of a certificate that a renewal corrects. */
const OUTDATED_ERRORS: ReadonlySet<string | undefined> = new Set([
  "CERT_HAS_EXPIRED",
  "CERT_NOT_YET_VALID",
  "ERR_TLS_CERT_ALTNAME_INVALID",
]);

export interface ConnectorOptions {
  readonly dialer: Dialer;
  readonly identity: PeerIdentity;
  /** Undefined without peer mTLS. */
  readonly tls: TlsConfig | undefined;
  readonly localAddress: string | undefined;
  /** The URL of the Raft stream to a member, if an operator has set it. After `member update` it is a former one. */
  readonly connectedUrl?: (id: bigint) => string | undefined;
  readonly electionTimeoutMs: number;
}

type CheckOutdated = (certificate: X509Certificate, host: string) => Error | undefined;

/** Accepts a member whose certificate has expired, or is for its former address. The handshake proves that it has the key. */
class OutdatedMemberDialer extends Dialer {
  readonly #check: CheckOutdated;

  constructor(tls: TlsConfig, memberId: bigint, localAddress: string | undefined) {
    super(() => ({ ...tls.dialOptions(), rejectUnauthorized: false }), localAddress);
    this.#check = (certificate, host) => tls.checkOutdatedMember(certificate, { memberId, host });
  }

  override request(url: string, path: string, options: RequestOptions): ClientRequest {
    const request = super.request(url, path, options);
    request.once("socket", (socket) => {
      socket.once("secureConnect", () => {
        const certificate = (socket as TLSSocket).getPeerX509Certificate();
        const error =
          certificate === undefined
            ? new Error("tls: the member sent no certificate")
            : this.#check(certificate, parseUrl(url).hostname);
        if (error !== undefined) request.destroy(error);
      });
    });
    return request;
  }
}

/** Dials only the URLs that an operator has set, never those that the member announces, because it may issue a certificate for them. */
export function connectToPeer(
  peer: PkiMember,
  cluster: Pick<PkiCluster, "plannedUrls" | "connectedSince">,
  options: ConnectorOptions,
): PeerOperations {
  const [listed, planned] = [peer.peerURLs, cluster.plannedUrls(peer.id)];
  const isConnected = cluster.connectedSince(peer.id) !== undefined;
  const urls = isConnected ? [...listed, ...planned] : [...planned, ...listed];
  const connected = options.connectedUrl?.(peer.id);
  if (connected !== undefined) urls.unshift(connected);
  const member = { ...peer, peerURLs: [...new Set(urls)] };
  const bind = (name: keyof PeerOperations) => (request: unknown) =>
    callMember(member, { name, request }, options);
  return Object.fromEntries(
    OPERATIONS.map((name) => [name, bind(name)]),
  ) as unknown as PeerOperations;
}

async function callMember(
  member: PkiMember,
  { name, request }: { readonly name: keyof PeerOperations; readonly request: unknown },
  { dialer, identity, tls, localAddress, electionTimeoutMs }: ConnectorOptions,
): Promise<unknown> {
  const urls = member.peerURLs.filter((url) => isSecureUrl(parseUrl(url)));
  if (tls === undefined || urls.length === 0) {
    throw failedPrecondition("members exchange certificates only over peer mTLS");
  }
  const call = {
    method: "POST",
    path: PATHS.certificates + name,
    body: Buffer.from(JSON.stringify(request)),
    timeoutMs: MARGIN_MS + electionTimeoutMs,
    to: member.id,
    identity,
  } as const;
  const send = async (url: string) => {
    const reply = await callPeer(url, { ...call, dialer }).catch((error: unknown) => {
      if (!OUTDATED_ERRORS.has(errorCode(error)) || !RENEWAL_OPERATIONS.has(name)) throw error;
      const lenient = new OutdatedMemberDialer(tls, member.id, localAddress);
      return callPeer(url, { ...call, dialer: lenient });
    });
    // Another member has the address, which is no reason to give up on the remaining URLs.
    if (reply.status === STATUS_MISMATCH) bodyOrThrow(reply);
    return reply;
  };
  let reply = send(urls[0]!);
  for (const url of urls.slice(1)) reply = reply.catch(() => send(url));
  return JSON.parse(bodyOrThrow(await reply).toString());
}
