/** Detects publicly exposed client ports. Private addresses are assumed to be on a trusted network. */
import { BlockList, isIP } from "node:net";
import { type ClusterFacts, type MemberFacts, valueOf } from "../observations.ts";
import { type Check, CLUSTER, type Finding, type Gap, ofEach } from "../finding.ts";

export const access: Check = { name: "access", examine };

const PRIVATE = new BlockList();
for (const [network, bits] of [
  ["10.0.0.0", 8],
  ["100.64.0.0", 10],
  ["127.0.0.0", 8],
  ["169.254.0.0", 16],
  ["172.16.0.0", 12],
  ["192.168.0.0", 16],
] as const) {
  PRIVATE.addSubnet(network, bits);
}
PRIVATE.addAddress("::1", "ipv6");
PRIVATE.addSubnet("fc00::", 7, "ipv6");
PRIVATE.addSubnet("fe80::", 10, "ipv6");

/** Reports whether a URL has a wildcard or a public IP address. Host names are not resolved. */
function isOpen(url: string): boolean {
  const host = /^https?:\/\/(\[[^\]]*\]|[^:/]*)/.exec(url)?.[1];
  // A URL without a host is a Unix socket.
  if (host === undefined) return false;
  const address = host.replaceAll(/[[\]]/g, "");
  if (["", "0.0.0.0", "::"].includes(address)) return true;
  const family = isIP(address);
  return family !== 0 && !PRIVATE.check(address, family === 4 ? "ipv4" : "ipv6");
}

function openUrls({ clientUrls, deep: { settings } }: MemberFacts): readonly string[] {
  const listened = valueOf(settings)?.get("listen-client-urls")?.split(",") ?? [];
  return [...listened, ...clientUrls].filter(isOpen);
}

function examine(facts: ClusterFacts): readonly (Finding | Gap)[] {
  const { members, hasUsers } = facts;
  const unknown = ofEach(
    facts,
    ({ deep }) => deep.settings,
    () => [],
  );
  const open = members.filter((member) => openUrls(member).length > 0);
  if (open.length === 0) return unknown;
  if ("missing" in hasUsers) return [...unknown, { where: CLUSTER, reason: hasUsers.missing }];
  return [...unknown, ...open.flatMap((member) => finding(member, hasUsers.value))];
}

function finding(member: MemberFacts, hasUsers: boolean): readonly Finding[] {
  const urls = openUrls(member);
  const [first = ""] = urls;
  const plain = urls.find((url) => url.startsWith("http:"));
  const hasTls = plain === undefined;
  const isGuarded = hasUsers || (hasTls && asksForCertificates(member));
  if (hasTls && isGuarded) return [];
  const lacks = [...(hasTls ? [] : ["no TLS"]), ...(isGuarded ? [] : ["no authentication"])];
  const harm = isGuarded
    ? "anyone on the network path can read data and passwords"
    : "anyone who can reach it can read and write all keys";
  return [
    {
      where: member.name,
      severity: "warning",
      problem: `${plain ?? first} is exposed to all networks with ${lacks.join(" and ")}: ${harm}`,
      next: [
        "listen on private addresses only (--listen-client-urls), or secure it:",
        ...(hasTls ? [] : ["--cert-file=FILE --key-file=FILE, and https: in its URLs"]),
        ...(isGuarded ? [] : ["kvorumctl user add root && kvorumctl auth enable"]),
      ],
    },
  ];
}

/** Also returns true if the setting is unknown, because etcd may take it from an environment variable. */
function asksForCertificates({ deep }: MemberFacts): boolean {
  const settings = valueOf(deep.settings);
  const own = settings?.get("client-cert-auth");
  if (settings === undefined || own !== undefined) return own !== "false";
  return settings.has("trusted-ca-file") || !settings.has("cert-file");
}
