import type { InvitationCreateResponse } from "@kvorum/proto";
import { shellQuote } from "../../../io/shell-quote.ts";
import type { MemberInfo } from "./cluster-view.ts";
import type { Replacement } from "./next-step.ts";

/** With an invitation, the member fetches all configuration except its own address from the cluster. */
export function formatJoinCommand(
  { token, neededFlags }: Pick<InvitationCreateResponse, "token" | "neededFlags">,
  { peerUrls }: Replacement,
): readonly string[] {
  const files = neededFlags.map((flag) => ` --${flag}=FILE`).join("");
  const address = shellQuote(peerUrls.join(","));
  const command = `kvorum --join ${token} --initial-advertise-peer-urls ${address}${files}`;
  return files === ""
    ? [command]
    : [command, "", "Replace each FILE with the path of the corresponding file on that host."];
}

/** Builds the start command from flags that etcd also supports. */
export function formatStartCommand(
  binary: string,
  members: readonly MemberInfo[],
  { name, peerUrls }: Replacement,
): readonly string[] {
  const isNew = (member: MemberInfo): boolean =>
    member.peerUrls.some((url) => peerUrls.includes(url));
  const cluster = members.flatMap((member) =>
    member.peerUrls.map((url) => `${isNew(member) ? name : member.name}=${url}`),
  );
  const others = members.filter((member) => !isNew(member));
  const clientUrls = peerUrls.map((url) => deriveClientUrl(url, others));
  const flags = (all: Readonly<Record<string, string>>): string =>
    Object.entries(all)
      .map(([flag, value]) => `--${flag} ${shellQuote(value)}`)
      .join(" ");
  return [
    `${binary} ${flags({ name, "initial-cluster-state": "existing" })} \\`,
    `  ${flags({ "initial-cluster": cluster.join(",") })} \\`,
    `  ${flags({ "initial-advertise-peer-urls": peerUrls.join(","), "listen-peer-urls": toListenUrls(peerUrls) })} \\`,
    `  ${flags({ "advertise-client-urls": clientUrls.join(","), "listen-client-urls": toListenUrls(clientUrls) })}`,
  ];
}

/**
 * Derives the new member's client URL. If the other members all use one client port and none runs on the new host, that
 * port is used. Otherwise the client port is the peer port minus one.
 */
function deriveClientUrl(peerUrl: string, others: readonly MemberInfo[]): string {
  const url = new URL(peerUrl);
  const otherClientUrls = others
    .flatMap(({ clientUrls }) => clientUrls)
    .map((text) => new URL(text));
  const [first] = otherClientUrls;
  const canReusePort = otherClientUrls.every(({ port, hostname }) => {
    return port === first?.port && hostname !== url.hostname;
  });
  const port = canReusePort && first !== undefined ? first.port : String(Number(url.port) - 1);
  return `${first?.protocol ?? url.protocol}//${url.hostname}:${port}`;
}

/** Converts advertised URLs to listen URLs, which require an IP address rather than a host name. */
function toListenUrls(urls: readonly string[]): string {
  const all = urls.map((text) => {
    const { protocol, hostname, port } = new URL(text);
    const isListenable = /^(?:[\d.]+|\[.*\]|localhost)$/.test(hostname);
    return isListenable ? text : `${protocol}//0.0.0.0:${port}`;
  });
  return [...new Set(all)].join(",");
}
