/** Checks of network exposure and certificates. */
import { BlockList, isIP } from "node:net";
import type { CertificateValidity } from "@kvorum/proto";
import {
  type ClusterState,
  type MemberState,
  valueOf,
  responsiveMembers,
} from "../observations.ts";
import { type Check, CLUSTER, type Finding, type Gap, checkEachMember } from "../finding.ts";
import { pluralize } from "../../printers/format-key.ts";

/** Detects publicly exposed client ports. Private addresses are assumed to be on a trusted network. */
export const access: Check = { name: "access", examine: examineAccess };

const PRIVATE_NETWORKS = new BlockList();
for (const [network, bits] of [
  ["10.0.0.0", 8],
  ["100.64.0.0", 10],
  ["127.0.0.0", 8],
  ["169.254.0.0", 16],
  ["172.16.0.0", 12],
  ["192.168.0.0", 16],
] as const) {
  PRIVATE_NETWORKS.addSubnet(network, bits);
}
PRIVATE_NETWORKS.addAddress("::1", "ipv6");
PRIVATE_NETWORKS.addSubnet("fc00::", 7, "ipv6");
PRIVATE_NETWORKS.addSubnet("fe80::", 10, "ipv6");

/** Reports whether a URL has a wildcard or a public IP address. Host names are not resolved. */
function isExposed(url: string): boolean {
  const host = /^https?:\/\/(\[[^\]]*\]|[^:/]*)/.exec(url)?.[1];
  // A URL without a host is a Unix socket.
  if (host === undefined) return false;
  const address = host.replaceAll(/[[\]]/g, "");
  if (["", "0.0.0.0", "::"].includes(address)) return true;
  const family = isIP(address);
  return family !== 0 && !PRIVATE_NETWORKS.check(address, family === 4 ? "ipv4" : "ipv6");
}

function exposedUrls({ clientUrls, deep: { settings } }: MemberState): readonly string[] {
  const listenUrls = valueOf(settings)?.get("listen-client-urls")?.split(",") ?? [];
  return [...listenUrls, ...clientUrls].filter(isExposed);
}

function examineAccess(state: ClusterState): readonly (Finding | Gap)[] {
  const { members, isAuthEnabled } = state;
  const gaps = checkEachMember(
    state,
    ({ deep }) => deep.settings,
    () => [],
  );
  const exposed = members.filter((member) => exposedUrls(member).length > 0);
  if (exposed.length === 0) return gaps;
  if ("missing" in isAuthEnabled) {
    return [...gaps, { where: CLUSTER, reason: isAuthEnabled.missing }];
  }
  return [...gaps, ...exposed.flatMap((member) => exposureFindings(member, isAuthEnabled.value))];
}

function exposureFindings(member: MemberState, isAuthEnabled: boolean): readonly Finding[] {
  const urls = exposedUrls(member);
  const [first = ""] = urls;
  const plaintextUrl = urls.find((url) => url.startsWith("http:"));
  const hasTls = plaintextUrl === undefined;
  const isAuthenticated = isAuthEnabled || (hasTls && requiresClientCertificates(member));
  if (hasTls && isAuthenticated) return [];
  const missingProtections = [
    ...(hasTls ? [] : ["no TLS"]),
    ...(isAuthenticated ? [] : ["no authentication"]),
  ];
  const risk = isAuthenticated
    ? "anyone on the network path can read data and passwords"
    : "anyone who can reach it can read and write all keys";
  const problem = `${plaintextUrl ?? first} is exposed to all networks with ${missingProtections.join(" and ")}: ${risk}`;
  const next = [
    "listen on private addresses only (--listen-client-urls), or secure it:",
    ...(hasTls ? [] : ["--cert-file=FILE --key-file=FILE, and https: in its URLs"]),
    ...(isAuthenticated ? [] : ["kvorumctl user add root && kvorumctl auth enable"]),
  ];
  return [{ where: member.name, severity: "warning", problem, next }];
}

/** Also returns true if the setting is unknown, because etcd may take it from an environment variable. */
function requiresClientCertificates({ deep }: MemberState): boolean {
  const settings = valueOf(deep.settings);
  const clientCertAuth = settings?.get("client-cert-auth");
  if (settings === undefined || clientCertAuth !== undefined) return clientCertAuth !== "false";
  return settings.has("trusted-ca-file") || !settings.has("cert-file");
}

const DAYS_MIN = 14;
const DAY_MS = 86_400_000;

/**
 * Detects certificates that expire soon. Kvorum members report all of theirs; for etcd, only the server
 * certificate presented to clients is visible.
 */
export const certificates: Check = {
  name: "certificates",
  isQuick: true,
  examine: (state) =>
    responsiveMembers(state).flatMap(([member]) => {
      const candidates = member.about?.certificates ?? presentedCertificate(member, state.now);
      return candidates
        .filter(({ daysLeft }) => daysLeft < DAYS_MIN)
        .map((certificate) => expiryFinding(member, certificate));
    }),
};

function presentedCertificate(
  { certificateExpiry }: MemberState,
  now: number,
): readonly CertificateValidity[] {
  if (certificateExpiry === undefined) return [];
  const daysLeft = Math.floor((certificateExpiry - now) / DAY_MS);
  return [{ side: "client", use: "server", daysLeft }];
}

const USES: Readonly<Record<CertificateValidity["use"], string>> = {
  server: "certificate",
  client: "client certificate",
  authority: "CA certificate",
};

function expiryFinding(
  { name }: MemberState,
  { side, use, daysLeft }: CertificateValidity,
): Finding {
  const counterpart = side === "client" ? "clients" : "members";
  const isExpired = daysLeft < 0;
  const days = pluralize(Math.abs(daysLeft), "day");
  const when = isExpired ? `expired ${days} ago` : `expires in ${days}`;
  return {
    where: name,
    severity: isExpired ? "critical" : "warning",
    problem: `the ${USES[use]} for connections with ${counterpart} ${when}`,
    next: ["replace the file; Kvorum and etcd members reload it automatically"],
  };
}
