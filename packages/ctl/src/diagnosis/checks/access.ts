/** Ports that are open to everybody. Private addresses are taken for a network that is trusted. */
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

/** True for all interfaces, and for addresses of the internet. Names are not looked up. */
function isOpen(url: string): boolean {
  const host = /^https?:\/\/(\[[^\]]*\]|[^:/]*)/.exec(url)?.[1];
  // Without a host, it is a socket in the file system.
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
  const lacks = [...(hasTls ? [] : ["no TLS"]), ...(isGuarded ? [] : ["no users"])];
  const harm = isGuarded
    ? "others on the way can read data and passwords"
    : "everybody who reaches it can read and change all keys";
  return [
    {
      where: member.name,
      severity: "warning",
      problem: `${plain ?? first} is open to all networks with ${lacks.join(" and ")}: ${harm}`,
      next: [
        "let it listen on private addresses alone (--listen-client-urls), or protect it:",
        ...(hasTls ? [] : ["--cert-file=FILE --key-file=FILE, and https: in its URLs"]),
        ...(isGuarded ? [] : ["kvorumctl user add root && kvorumctl auth enable"]),
      ],
    },
  ];
}

/** True also if that is unknown: etcd may have the setting from a variable. */
function asksForCertificates({ deep }: MemberFacts): boolean {
  const settings = valueOf(deep.settings);
  const own = settings?.get("client-cert-auth");
  if (settings === undefined || own !== undefined) return own !== "false";
  return settings.has("trusted-ca-file") || !settings.has("cert-file");
}
