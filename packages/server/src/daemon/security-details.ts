/** Describes a member's security settings, so that `kvorumctl status` can compare them between members. */
import { createHash, type X509Certificate } from "node:crypto";
import { isLoopbackHost, type MemberDetails, type SecurityDetails } from "@kvorum/proto";
import type { Config } from "../config/config.ts";
import type { TlsSettings } from "../config/tls-settings.ts";
import { isSecureUrl } from "../base/lib/member-url.ts";
import { hasLostTls, requiresTls } from "../store/state/requires-tls.ts";
import type { Member } from "../member/member.ts";
import type { TlsConfig } from "../transport/tls/tls-config.ts";
import type { TlsConfigs } from "./tls-configs.ts";

const NONE = "none";

const digest = (text: string): string =>
  createHash("sha256").update(text).digest("hex").slice(0, 12);

/** Ignores order and duplicates. */
function summarize(items: Iterable<string>, noun: string): string {
  const sorted = [...new Set(items)].sort();
  const { length } = sorted;
  return length === 0
    ? NONE
    : `${length} ${noun}${length === 1 ? "" : "s"} #${digest(sorted.join("\n"))}`;
}

/** A CRL may have many thousand entries, and every scrape of the metrics reads the details. */
const summaries = new WeakMap<object, { readonly cas: string; readonly crl: string }>();

function describeTrust(tls: TlsConfig | undefined, { crlFile }: TlsSettings) {
  if (tls === undefined) return { cas: NONE, crl: NONE };
  const trust = tls.trust();
  const { authorities, revoked } = trust;
  return summaries.getOrInsertComputed(trust, () => ({
    cas: summarize(
      authorities.map(({ fingerprint256 }) => fingerprint256),
      "CA",
    ),
    crl: crlFile !== "" && revoked.size === 0 ? "empty" : summarize(revoked, "revocation"),
  }));
}

function describeTokens({ authToken }: Config, publicKey: string | undefined): SecurityDetails {
  const seconds = String(authToken.ttlMs / 1000);
  if (authToken.kind === "simple") return { "auth-token": "simple", "auth-token-ttl": seconds };
  const key = publicKey === undefined ? "" : `,pub-key=#${digest(publicKey)}`;
  return { "auth-token": `jwt,sign-method=${authToken.signMethod},ttl=${seconds}s${key}` };
}

/** A reissued CA counts too, and so does one that a CA of the other port has issued. */
function sharesCa(clients: TlsConfig, peers: TlsConfig): boolean {
  const { authorities } = clients.trust();
  return peers
    .trust()
    .authorities.some((peer) =>
      authorities.some(
        (client) =>
          client.publicKey.equals(peer.publicKey) ||
          isIssuer(peer, client) ||
          isIssuer(client, peer),
      ),
    );
}

const isIssuer = (ca: X509Certificate, other: X509Certificate): boolean =>
  other.issuer !== other.subject && other.checkIssued(ca);

/** Returns the reason why the peer port accepts the certificates of applications, if it does. */
function findOpenPeerPort(
  { clientTls, peerTls, flags, tlsMode }: Config,
  { clients, peers, pki }: TlsConfigs,
): "sharedCa" | "unverified" | "plaintext" | undefined {
  if (clients === undefined || clientTls.trustedCaFile === "") return undefined;
  const urls = flags["listen-peer-urls"];
  // A single member keeps the default peer URL, which only its own host can reach.
  const isPlaintext = urls.some((url) => url.scheme === "http" && !isLoopbackHost(url.hostname));
  if (isPlaintext && tlsMode?.mode !== "allowed") return "plaintext";
  if (peers === undefined || !urls.some(isSecureUrl)) return undefined;
  if (peerTls.trustedCaFile === "") return "unverified";
  if (peerTls.allowedNames.length + peerTls.allowedHostnames.length > 0) return undefined;
  // The peer port rejects the client certificates that the cluster issues, because they name their purpose.
  if (pki?.isIssuedByCluster === true && !clients.hasForeignClients) return undefined;
  return sharesCa(clients, peers) ? "sharedCa" : undefined;
}

/** `tokenKey` is the public key that verifies JSON Web Tokens. */
export function getSecurityDetails(
  { core: { state } }: Pick<Member, "core">,
  config: Config,
  tls: TlsConfigs,
  tokenKey: string | undefined,
): Pick<MemberDetails, "security" | "tls" | "requiresTls" | "hasLostTls" | "openPeerPort"> {
  const cause = findOpenPeerPort(config, tls);
  return {
    security: describeSettings(config, tls, tokenKey),
    tls: config.tlsMode,
    requiresTls: requiresTls(state),
    hasLostTls: hasLostTls(state) || undefined,
    openPeerPort: cause && { cause, hasAuth: state.auth.isEnabled },
  };
}

function describeSettings(
  config: Config,
  { clients, peers }: Pick<TlsConfigs, "clients" | "peers">,
  tokenKey: string | undefined,
): SecurityDetails {
  const { clientTls, peerTls, flags } = config;
  const common = {
    ...describeTokens(config, tokenKey),
    "audit-log": flags["audit-log"] === "" ? NONE : "set",
  };
  // The members enter and leave this mode one at a time, and `status` reports the mode itself.
  if (config.tlsMode?.mode === "allowed") return common;
  const client = describeTrust(clients, clientTls);
  const peer = describeTrust(peers, peerTls);
  // A CA file makes the certificate mandatory, but only the flag makes its common name a user.
  const clientCertAuth = clientTls.clientCertAuth ? "true" : "true, but only through the CA file";
  return {
    "client-cert-auth": client.cas === NONE ? "false" : clientCertAuth,
    "peer-client-cert-auth": String(peer.cas !== NONE),
    ...(client.cas !== NONE && {
      "trusted-ca-file": client.cas,
      "client-crl-file": client.crl,
      "client-cert-allowed-cn": summarize(clientTls.allowedNames, "name"),
      "client-cert-allowed-hostname": summarize(clientTls.allowedHostnames, "name"),
    }),
    ...(peer.cas !== NONE && {
      "peer-trusted-ca-file": peer.cas,
      "peer-crl-file": peer.crl,
      "peer-cert-allowed-cn": summarize(peerTls.allowedNames, "name"),
      "peer-cert-allowed-hostname": summarize(peerTls.allowedHostnames, "name"),
      "peer-skip-client-san-verification": String(!peerTls.checksAddress),
    }),
    ...((clients ?? peers) !== undefined && {
      "tls-min-version": clientTls.minVersion.replace("v", ""),
      "cipher-suites": summarize(flags["cipher-suites"], "suite"),
    }),
    ...common,
  };
}
