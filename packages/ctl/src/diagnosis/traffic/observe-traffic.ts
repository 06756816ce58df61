/** Asks a member which clients load it, so that the checks can name them. */
import { type TopResponse, TopRequest_Order } from "@kvorum/proto";
import { UNSUPPORTED } from "../../session/error-summary.ts";
import { isNearConnectionLimit } from "../checks/network.ts";
import type { EndpointView } from "../endpoint-prober.ts";
import { type MemberTraffic, type Observation, valueOf } from "../observations.ts";
import { NO_RESPONSE, type Prober } from "../prober.ts";
import type { ClientName } from "./client-name.ts";
import { toLoad } from "./load.ts";

const CONNECTIONS_MAX = 10_000;
/** A member that has responded only over HTTP is probably unable to issue a token, so it gets less time. */
const FALLBACK_TIMEOUT_MS = 2_000;

/** Resolves to undefined if the member does not count traffic, or does not show it to this user. */
export async function observeTraffic(
  prober: Prober,
  { endpoint, about, local }: EndpointView,
  isDeep: boolean,
  giveUp?: AbortSignal,
): Promise<Observation<MemberTraffic> | undefined> {
  if (about?.health === undefined || local?.isReady === false) return undefined;
  const cancel = local === undefined ? undefined : AbortSignal.timeout(FALLBACK_TIMEOUT_MS);
  const top = (order: TopRequest_Order): Promise<Observation<TopResponse>> =>
    prober.probe(
      endpoint,
      (client, options) => client.traffic.top({ order, limit: 1 }, options),
      cancel,
    );
  const first = async (order: TopRequest_Order) => {
    const response = isDeep ? valueOf(await top(order)) : undefined;
    return response?.partial === false ? toClient(response.clients[0], response) : undefined;
  };
  const isCrowded = isDeep || (about.connections ?? []).some(isNearConnectionLimit);
  const [byTime, clients, mostWatchers, mostLeases, mostConnections] = await Promise.all([
    top(TopRequest_Order.SERVER_TIME),
    prober.probe(
      endpoint,
      (client, options) => client.traffic.clientList({ limit: 1 }, options),
      cancel,
    ),
    first(TopRequest_Order.WATCHERS),
    first(TopRequest_Order.LEASES),
    isCrowded && local === undefined ? findMostConnections(prober, endpoint) : undefined,
  ]);
  if ("missing" in byTime) {
    const isExpected = byTime.missing === UNSUPPORTED || byTime.advice !== undefined;
    // Another check reports why gRPC requests fail.
    return isExpected || local !== undefined ? undefined : byTime;
  }
  const dominant = toClient(byTime.value.dominant, byTime.value);
  const isComplete = !byTime.value.partial;
  // Another user's request would be denied, and audited as such.
  const rules = isComplete
    ? await listLimits(prober, endpoint, cancel ?? giveUp)
    : { value: { limits: [] } };
  const restraints =
    "missing" in clients
      ? clients
      : "missing" in rules
        ? rules
        : {
            value: {
              blocks: clients.value.blocks,
              limits: rules.value.limits.filter(({ rejecting }) => rejecting),
            },
          };
  return {
    value: {
      dominant,
      restraints,
      mostWatchers,
      mostLeases,
      ...(isComplete && { mostConnections }),
    },
  };
}

/** This is a linearizable read, so it waits for a lagging member. */
async function listLimits(prober: Prober, endpoint: string, cancel: AbortSignal | undefined) {
  const list = await prober.probe(
    endpoint,
    (client, options) => client.traffic.limitList(options),
    cancel,
  );
  return "missing" in list && cancel?.aborted === true ? { missing: NO_RESPONSE } : list;
}

function toClient(
  client: TopResponse["dominant"],
  { windowMs }: TopResponse,
): MemberTraffic["dominant"] {
  if (client === undefined) return undefined;
  return { user: client.user, address: client.address, load: toLoad(client.usage, windowMs) };
}

/** Turns "10.0.0.7:4711" into "10.0.0.7", and "[::1]:4711" into "::1". */
export const withoutPort = (address: string): string =>
  address.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1");

async function findMostConnections(
  prober: Prober,
  endpoint: string,
): Promise<MemberTraffic["mostConnections"]> {
  const list = await prober.probe(endpoint, (client, options) =>
    client.traffic.clientList({ limit: CONNECTIONS_MAX }, options),
  );
  const clients = (valueOf(list)?.connections ?? []).map(
    ({ user, address }): ClientName => ({ user, address: withoutPort(address) }),
  );
  const groups = [...Map.groupBy(clients, (client) => JSON.stringify(client)).values()];
  const [largest = []] = groups.toSorted((a, b) => b.length - a.length);
  const [client] = largest;
  // A client with a small share of the connections is not the cause of their number.
  const isCause = client !== undefined && largest.length * 4 >= clients.length;
  return isCause ? { ...client, connections: largest.length } : undefined;
}
