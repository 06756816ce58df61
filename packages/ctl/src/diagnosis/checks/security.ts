/** Checks of network exposure. */
import { BlockList, isIP } from "node:net";
import { canonicalHost, isUnspecifiedHost, type ListenerDetails } from "@kvorum/proto";
import { step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { type ClusterState, type MemberState, valueOf } from "../observations.ts";
import { type Check, CLUSTER, type Finding, type Gap, checkEachMember } from "../finding.ts";

/** Detects publicly exposed listeners. Private addresses are assumed to be on a trusted network. */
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

/** Reports whether a listener has a wildcard or a public IP address. Host names are not resolved. */
function isExposed({ kind, url }: ListenerDetails): boolean {
  const host = /^https?:\/\/(\[[^\]]*\]|[^:/]*)/.exec(url)?.[1];
  // A URL without a host is a Unix socket.
  if (host === undefined) return false;
  const address = canonicalHost(host);
  // A metrics port exists so that probes can reach it without credentials, in a container through the wildcard.
  if (isUnspecifiedHost(address)) return kind !== "metrics";
  const family = isIP(address);
  return family !== 0 && !PRIVATE_NETWORKS.check(address, family === 4 ? "ipv4" : "ipv6");
}

const LISTENER_FLAGS: Readonly<Record<ListenerDetails["kind"], string>> = {
  client: "listen-client-urls",
  http: "listen-client-http-urls",
  metrics: "listen-metrics-urls",
  peer: "listen-peer-urls",
};

/** Includes the advertised URLs, because a public address may be forwarded to a private listener. */
function exposedListeners(member: MemberState): readonly ListenerDetails[] {
  const { about, clientUrls, peerUrls, deep } = member;
  const toListener = (kind: ListenerDetails["kind"], url: string): ListenerDetails => {
    const reported = about?.listeners?.filter((listener) => listener.kind === kind);
    const isRequired =
      reported?.some(({ requiresCertificate }) => requiresCertificate) ??
      requiresClientCertificates(member, kind === "peer" ? "peer-" : "");
    return { kind, url, requiresCertificate: url.startsWith("https:") && isRequired };
  };
  const fromFlags = Object.entries(LISTENER_FLAGS).flatMap(([kind, flag]) => {
    const urls = valueOf(deep.settings)?.get(flag)?.split(",") ?? [];
    return urls.map((url) => toListener(kind as ListenerDetails["kind"], url));
  });
  return [
    ...(about?.listeners ?? fromFlags),
    ...clientUrls.map((url) => toListener("client", url)),
    ...peerUrls.map((url) => toListener("peer", url)),
  ].filter(isExposed);
}

function examineAccess(state: ClusterState): readonly (Finding | Gap)[] {
  const { members, isAuthEnabled } = state;
  const gaps = checkEachMember(
    state,
    ({ about, deep }) => (about?.listeners === undefined ? deep.settings : { value: new Map() }),
    () => [],
  );
  const results = [...gaps, ...plaintextPeers(members)];
  const exposed = members.filter((member) => exposedListeners(member).length > 0);
  if (exposed.length === 0) return results;
  if ("missing" in isAuthEnabled) {
    return [...results, { where: CLUSTER, reason: isAuthEnabled.missing }];
  }
  return [
    ...results,
    ...exposed.flatMap((member) => exposureFindings(member, isAuthEnabled.value)),
  ];
}

/** On any address, one plaintext peer port defeats the certificates that the other members require. */
function plaintextPeers(members: readonly MemberState[]): readonly Finding[] {
  const peerListeners = ({ about }: MemberState) =>
    about?.listeners?.filter(({ kind }) => kind === "peer") ?? [];
  if (!members.flatMap(peerListeners).some(({ requiresCertificate }) => requiresCertificate)) {
    return [];
  }
  return members.flatMap((member) =>
    peerListeners(member)
      .filter((listener) => listener.url.startsWith("http:") && !isExposed(listener))
      .map(({ url }) => ({
        where: member.name,
        severity: "warning",
        problem: `${url} accepts peers without TLS, although other peer ports require a certificate: anyone who can reach it can ${OPEN_RISKS.peer}`,
        next: [
          member.about?.tls?.mode === "allowed"
            ? kvorumctl("cluster tls status")
            : step`use https: in its --listen-peer-urls, and in its peer URLs (${kvorumctl("member update")})`,
        ],
      })),
  );
}

/** Returns at most one finding for each kind of listener, preferring a listener without TLS. */
function exposureFindings(member: MemberState, isAuthEnabled: boolean): readonly Finding[] {
  const listeners = exposedListeners(member);
  return Object.keys(LISTENER_FLAGS).flatMap((kind) => {
    const ofKind = listeners.filter((listener) => listener.kind === kind);
    const listener = ofKind.find(({ url }) => url.startsWith("http:")) ?? ofKind[0];
    const exposure = listener && describeExposure(listener, isAuthEnabled, member);
    return exposure === undefined ? [] : [{ where: member.name, severity: "warning", ...exposure }];
  });
}

const OPEN_RISKS: Readonly<Record<ListenerDetails["kind"], string>> = {
  client: "read and write all keys",
  http: "read and write all keys",
  metrics: "read its metrics and health",
  peer: "act as a member, and read and write all keys",
};

const PEER_ORDER_STEP =
  "a member that changes alone is cut off; for the order, see docs/guides/troubleshooting.md#the-peer-port-accepts-applications";

function describeExposure(
  { kind, url, requiresCertificate }: ListenerDetails,
  isAuthEnabled: boolean,
  { about }: MemberState,
): Pick<Finding, "problem" | "next"> | undefined {
  const hasTls = !url.startsWith("http:");
  // Users and roles protect neither the peer port nor the metrics.
  const hasUsers = kind === "client" || kind === "http";
  const isAuthenticated = requiresCertificate || (hasUsers && isAuthEnabled);
  if (hasTls && isAuthenticated) return undefined;
  const missingProtections = [
    ...(hasTls ? [] : ["no TLS"]),
    ...(isAuthenticated ? [] : ["no authentication"]),
  ];
  const risk = isAuthenticated
    ? "anyone on the network path can read data and passwords"
    : `anyone who can reach it can ${OPEN_RISKS[kind]}`;
  const problem = `${url} is exposed to all networks with ${missingProtections.join(" and ")}: ${risk}`;
  const flag = kind === "peer" ? "--peer-" : "--";
  const authenticate = hasUsers
    ? [kvorumctl("user add", ["root"]), kvorumctl("auth enable")]
    : [`${flag}client-cert-auth ${flag}trusted-ca-file=FILE`];
  const choice = `listen on private addresses only (--${LISTENER_FLAGS[kind]}), or secure it:`;
  if (!hasTls && kind !== "metrics" && about?.tls?.hasOwnTls === false && about.autoJoin !== true) {
    const route = step`follow docs/guides/secure.md#turn-on-tls-in-a-running-cluster; for the next step: ${kvorumctl("cluster tls status")}`;
    return { problem, next: [choice, route] };
  }
  const next = [
    choice,
    ...(hasTls ? [] : [`${flag}cert-file=FILE ${flag}key-file=FILE, and https: in its URLs`]),
    ...(isAuthenticated ? [] : authenticate),
    ...(kind === "peer" ? [PEER_ORDER_STEP] : []),
  ];
  return { problem, next };
}

/** Also returns true if the setting is unknown, because etcd may take it from an environment variable. */
function requiresClientCertificates({ deep }: MemberState, prefix: "" | "peer-"): boolean {
  const settings = valueOf(deep.settings);
  if (settings === undefined) return true;
  // A CA file makes the certificate mandatory, whatever the flag says.
  if ((settings.get(`${prefix}trusted-ca-file`) ?? "") !== "") return true;
  const clientCertAuth = settings.get(`${prefix}client-cert-auth`);
  if (clientCertAuth !== undefined) return clientCertAuth !== "false";
  return !settings.has(`${prefix}cert-file`) && !settings.has(`${prefix}auto-tls`);
}
