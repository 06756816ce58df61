import type { CallOptions, Client } from "@kvorum/client";
import { hasStatus, type MemberDetails, AlarmType, EtcdErrors } from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
import { commandError, SilentExit } from "../../ctl-error.ts";
import { formatFault } from "../../diagnosis/checks/faults.ts";
import { formatError } from "../../format-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { EndpointHealth } from "../../report.ts";
import type { Session } from "../../session/session.ts";
import { clusterEndpoints } from "./cluster-endpoints.ts";
import { elapsedSince } from "../shared/print-result.ts";

const HEALTH_KEY = Buffer.from("health");
const ALARMS_UNKNOWN = "Unable to fetch the alarm list";

async function describeAlarms({ client, call }: Session, endpoint: string): Promise<string> {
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
    return ALARMS_UNKNOWN;
  }
}

/** Returns the faults that a Kvorum member finds in itself. A caller that may not ask for them gets none. */
async function describeFaults({ client, call }: Session, endpoint: string): Promise<string> {
  let details: MemberDetails | undefined;
  const onAbout = (about: MemberDetails): void => void (details = about);
  try {
    await call((options) => client.maintenance.status(endpoint, { ...options, onAbout }));
  } catch (error) {
    if (!hasStatus(error, EtcdErrors.permissionDenied, EtcdErrors.userEmpty))
      return formatError(error);
  }
  return (details?.health?.faults ?? []).map(formatFault).join("; ");
}

/**
 * An endpoint is healthy if a linearizable read through it succeeds, it has no fault and no alarm is active. Permission denied
 * counts as success, because the cluster responded.
 */
async function checkHealth(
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
    const denied = hasStatus(thrown, EtcdErrors.permissionDenied);
    if (!denied) error = formatError(thrown);
    await explain(thrown);
  }
  const took = elapsedSince(start);
  if (error === "") {
    const checks = [describeAlarms(session, endpoint), describeFaults(session, endpoint)] as const;
    const [alarms, faults] = await Promise.all(checks);
    // An active alarm keeps etcdctl's message. A stalled disk also fails the alarm list, and its fault says more.
    error = alarms === ALARMS_UNKNOWN ? faults || alarms : alarms || faults;
  }
  return { endpoint, health: error === "", took, error };
}

/** Loads gRPC in advance, so that the load time is not counted in the endpoint's latency. */
async function warmUp({ client }: Session, endpoint: string): Promise<void> {
  await client.maintenance.status(endpoint, { timeoutMs: 1 }).catch(() => undefined);
}

export const endpointHealth: Command = async ({ explain, session, print }) => {
  const openSession = await session();
  const endpoints = await clusterEndpoints(openSession);
  if (endpoints[0] !== undefined) await warmUp(openSession, endpoints[0]);
  const items: EndpointHealth[] = [];
  await Promise.all(
    endpoints.map(
      async (endpoint) => void items.push(await checkHealth(openSession, endpoint, explain)),
    ),
  );
  await print({ kind: "endpointHealth", items });
  if (items.some((item) => item.error !== "")) {
    throw commandError("unhealthy cluster");
  }
};

interface EndpointResults<T> {
  readonly items: readonly { readonly endpoint: string; readonly response: T }[];
  /** The last failure. */
  readonly error: Error | undefined;
}

/** Queries the endpoints sequentially. A failure is reported, and does not stop the remaining queries. */
async function queryEach<T>(
  { explain, io, session }: CommandContext,
  subject: "status" | "hash",
  query: (client: Client, endpoint: string, options: CallOptions) => Promise<T>,
): Promise<EndpointResults<T>> {
  const openSession = await session();
  const { client, call } = openSession;
  const items: { endpoint: string; response: T }[] = [];
  let error: Error | undefined;
  for (const endpoint of await clusterEndpoints(openSession)) {
    try {
      items.push({ endpoint, response: await call((options) => query(client, endpoint, options)) });
    } catch (thrown) {
      error = thrown as Error;
      await explain(error);
      io.err(`Failed to get the ${subject} of endpoint ${endpoint} (${formatError(error)})\n`);
    }
  }
  return { items, error };
}

export const endpointStatus: Command = async (context) => {
  const detailsByEndpoint = new Map<string, MemberDetails>();
  const { items, error } = await queryEach(context, "status", (client, endpoint, options) => {
    const onAbout = (about: MemberDetails): void => void detailsByEndpoint.set(endpoint, about);
    return client.maintenance.status(endpoint, { ...options, onAbout });
  });
  const statuses = items.map((item) => ({ ...item, about: detailsByEndpoint.get(item.endpoint) }));
  await context.print({ kind: "endpointStatus", items: statuses });
  if (error !== undefined) throw new SilentExit(ExitCode.error);
};

export const endpointHashKv: Command = async (context) => {
  const revision = context.flags.number("rev");
  const { items, error } = await queryEach(context, "hash", (client, endpoint, options) =>
    client.maintenance.hashKV(endpoint, revision, options),
  );
  await context.print({ kind: "endpointHashKv", items });
  if (error !== undefined) throw error;
};
