/** The steps that restrain a client, for the findings that it causes. */
import { formatCommand } from "../../io/shell-quote.ts";
import { type LoadedClient, type MemberState, valueOf } from "../observations.ts";
import { type ClientName, clientSelector, formatClient } from "./client-name.ts";

/** A suggested limit leaves the client about this share of a member's time. */
const TARGET_MS_PER_SECOND = 100;

/** Returns no step for a client that cannot be selected. */
export function stopSteps(client: ClientName, purpose = "to stop it now"): readonly string[] {
  const selector = clientSelector(client);
  if (selector.length === 0) return [];
  return [`${purpose}: ${formatCommand("block set", selector, "--for 10m")}`];
}

/** Returns no step without a user, or if even one request per second would be too many. */
export function limitSteps({ user, load }: LoadedClient): readonly string[] {
  const rate = Math.floor((load.requestsPerSecond * TARGET_MS_PER_SECOND) / load.serverMsPerSecond);
  if (user === "" || !Number.isFinite(rate) || rate < 1) return [];
  const command = formatCommand("limit set", ["user", user], `--requests ${rate}`);
  return [`or to slow it down: ${command}`];
}

/** Returns undefined unless one client holds many of the member's connections. */
export function connectionStep({ traffic }: MemberState): string | undefined {
  const client = traffic && valueOf(traffic)?.mostConnections;
  if (client === undefined || clientSelector(client).length === 0) return undefined;
  const holds = `${formatClient(client)} holds ${client.connections} connections`;
  return `${holds}; to close them: ${formatCommand("client kill", clientSelector(client))}`;
}

/** Returns no step if the member names no client with watchers. */
export function watcherSteps({ traffic }: MemberState): readonly string[] {
  const client = traffic && valueOf(traffic)?.mostWatchers;
  if (client === undefined || client.load.watchers === 0) return [];
  const command = formatCommand("client list", clientSelector(client), "--watches");
  return [`${formatClient(client)} has the most watchers (${client.load.watchers}): ${command}`];
}

/** Returns no step if no client is granting or renewing leases. */
export function leaseSteps(members: readonly MemberState[]): readonly string[] {
  const [client] = members
    .flatMap(({ traffic }) => (traffic && valueOf(traffic)?.mostLeases) ?? [])
    .toSorted((a, b) => b.load.leasesPerSecond - a.load.leasesPerSecond);
  if (client === undefined || client.load.leasesPerSecond === 0) return [];
  return [`${formatClient(client)} grants or renews the most leases: kvorumctl top --sort leases`];
}
