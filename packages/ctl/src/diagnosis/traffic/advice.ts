/** The steps that restrain a client, for the findings that it causes. */
import { type Step, step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { type LoadedClient, type MemberState, valueOf } from "../observations.ts";
import { type ClientName, clientSelector, formatClient } from "./client-name.ts";

/** A suggested limit leaves the client about this share of a member's time. */
const TARGET_MS_PER_SECOND = 100;

/** Returns no step for a client that cannot be selected. */
export function stopSteps(client: ClientName, purpose = "to stop it now"): readonly Step[] {
  const selector = clientSelector(client);
  if (selector.length === 0) return [];
  return [step`${purpose}: ${kvorumctl("block set", selector, { for: "10m" })}`];
}

/** Returns no step without a user, or if even one request per second would be too many. */
export function limitSteps({ user, load }: LoadedClient): readonly Step[] {
  const rate = Math.floor((load.requestsPerSecond * TARGET_MS_PER_SECOND) / load.serverMsPerSecond);
  if (user === "" || !Number.isFinite(rate) || rate < 1) return [];
  const command = kvorumctl("limit set", ["user", user], { requests: rate });
  return [step`or to slow it down: ${command}`];
}

/** Returns undefined unless one client holds many of the member's connections. */
export function connectionStep({ traffic }: MemberState): Step | undefined {
  const client = traffic && valueOf(traffic)?.mostConnections;
  if (client === undefined || clientSelector(client).length === 0) return undefined;
  const holds = `${formatClient(client)} holds ${client.connections} connections`;
  return step`${holds}; to close them: ${kvorumctl("client kill", clientSelector(client))}`;
}

/** Returns no step if the member names no client with watchers. */
export function watcherSteps({ traffic }: MemberState): readonly Step[] {
  const client = traffic && valueOf(traffic)?.mostWatchers;
  if (client === undefined || client.load.watchers === 0) return [];
  const command = kvorumctl("client list", clientSelector(client), { watches: true });
  return [
    step`${formatClient(client)} has the most watchers (${client.load.watchers}): ${command}`,
  ];
}

/** Returns no step if no client is granting or renewing leases. */
export function leaseSteps(members: readonly MemberState[]): readonly Step[] {
  const [client] = members
    .flatMap(({ traffic }) => (traffic && valueOf(traffic)?.mostLeases) ?? [])
    .toSorted((a, b) => b.load.leasesPerSecond - a.load.leasesPerSecond);
  if (client === undefined || client.load.leasesPerSecond === 0) return [];
  return [
    step`${formatClient(client)} grants or renews the most leases: ${kvorumctl("top", [], { sort: "leases" })}`,
  ];
}
