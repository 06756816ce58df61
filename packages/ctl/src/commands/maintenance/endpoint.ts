import { type MemberDetails, AlarmType, EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
import { CtlError, SilentExit } from "../../ctl-error.ts";
import { errorText } from "../../error-text.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { EndpointHealth } from "../../report.ts";
import type { Session } from "../../session/session.ts";
import { clusterEndpoints } from "./cluster-endpoints.ts";
import { elapsedSince } from "../shared/print-result.ts";

const HEALTH_KEY = Buffer.from("health");

async function activeAlarms({ client, call }: Session, endpoint: string): Promise<string> {
  try {
    const { alarms } = await call((options) =>
      client.maintenance.alarm({}, { ...options, endpoint }),
    );
    if (alarms.length === 0) return "";
    const names = alarms.map(({ alarm }) => {
      if (alarm === AlarmType.NOSPACE) return "NOSPACE ";
      return alarm === AlarmType.CORRUPT ? "CORRUPT " : "UNKNOWN ";
    });
    return `Active Alarm(s): ${names.join("")}`;
  } catch {
    return "Unable to fetch the alarm list";
  }
}

/**
 * An endpoint is healthy if a linearizable read through it succeeds and no alarm is active. Permission denied
 * counts as success, because the cluster responded.
 */
async function healthOf(
  session: Session,
  endpoint: string,
  explain: CommandContext["explain"],
): Promise<EndpointHealth> {
  const start = process.hrtime.bigint();
  let error = "";
  try {
    await session.call((options) =>
      session.client.kv.range({ key: HEALTH_KEY }, { ...options, endpoint }),
    );
  } catch (thrown) {
    const denied = thrown instanceof EtcdError && thrown.is(EtcdErrors.permissionDenied);
    if (!denied) error = errorText(thrown);
    await explain(thrown);
  }
  const took = elapsedSince(start);
  if (error === "") error = await activeAlarms(session, endpoint);
  return { endpoint, health: error === "", took, error };
}

/** Loads gRPC in advance, so that the load time is not counted in the endpoint's latency. */
async function warmUp({ client }: Session, endpoint: string): Promise<void> {
  await client.maintenance.status(endpoint, { timeoutMs: 1 }).catch(() => undefined);
}

export const endpointHealth: Command = async ({ explain, session, print }) => {
  const open = await session();
  const endpoints = await clusterEndpoints(open);
  if (endpoints[0] !== undefined) await warmUp(open, endpoints[0]);
  const items: EndpointHealth[] = [];
  await Promise.all(
    endpoints.map(async (endpoint) => void items.push(await healthOf(open, endpoint, explain))),
  );
  await print({ kind: "endpointHealth", items });
  if (items.some((item) => item.error !== "")) {
    throw new CtlError(ExitCode.error, "unhealthy cluster");
  }
  return undefined;
};

interface EndpointResults<T> {
  readonly items: readonly { readonly endpoint: string; readonly response: T }[];
  /** The last failure. */
  readonly error: Error | undefined;
}

/**
 * Queries the endpoints sequentially. A failure is passed to `onError` and does not stop the remaining
 * queries.
 */
async function queryEach<T>(
  endpoints: readonly string[],
  query: (endpoint: string) => Promise<T>,
  onError: (endpoint: string, error: Error) => Promise<void>,
): Promise<EndpointResults<T>> {
  const items: { endpoint: string; response: T }[] = [];
  let error: Error | undefined;
  for (const endpoint of endpoints) {
    try {
      items.push({ endpoint, response: await query(endpoint) });
    } catch (thrown) {
      error = thrown as Error;
      await onError(endpoint, error);
    }
  }
  return { items, error };
}

export const endpointStatus: Command = async ({ explain, host, session, print }) => {
  const open = await session();
  const aboutByEndpoint = new Map<string, MemberDetails>();
  const { items, error } = await queryEach(
    await clusterEndpoints(open),
    (endpoint) => {
      const onAbout = (about: MemberDetails): void => void aboutByEndpoint.set(endpoint, about);
      return open.call((options) =>
        open.client.maintenance.status(endpoint, { ...options, onAbout }),
      );
    },
    async (endpoint, failure) => {
      await explain(failure);
      host.err(`Failed to get the status of endpoint ${endpoint} (${errorText(failure)})\n`);
    },
  );
  const statuses = items.map((item) => ({ ...item, about: aboutByEndpoint.get(item.endpoint) }));
  await print({ kind: "endpointStatus", items: statuses });
  if (error !== undefined) throw new SilentExit(ExitCode.error);
  return undefined;
};

export const endpointHashKv: Command = async ({ explain, flags, host, session, print }) => {
  const open = await session();
  const revision = flags.number("rev");
  const { items, error } = await queryEach(
    await clusterEndpoints(open),
    (endpoint) =>
      open.call((options) => open.client.maintenance.hashKV(endpoint, revision, options)),
    async (endpoint, failure) => {
      await explain(failure);
      host.err(`Failed to get the hash of endpoint ${endpoint} (${errorText(failure)})\n`);
    },
  );
  await print({ kind: "endpointHashKv", items });
  if (error !== undefined) throw error;
  return undefined;
};
