/** Checks `kvorumctl status` against the injected faults and against what clients experience. */
import { join } from "node:path";
import { minimalEnv, runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import { type Caller, type FaultCluster, PASSWORD } from "./fault-cluster.ts";
import type { Host } from "./network.ts";
import { haveDifferentHashes, probeMember, SECRET } from "./oracle.ts";
import { type Effect, judge } from "./verdict.ts";

/** These limits only turn a hang into a failure. */
const STATUS_TIMEOUT_MS = 60_000;
const SETTLE_TIMEOUT_MS = 90_000;

export interface Query {
  readonly caller: Caller;
  readonly endpoints: readonly Host[];
}

export function describeQuery({ caller, endpoints }: Query): string {
  const names = endpoints.map(({ name }) => name).join(",");
  return `${caller.user} (${caller.usesPassword ? "password" : "certificate"}) at ${names}`;
}

async function runStatus({ tlsDir }: FaultCluster, { caller, endpoints }: Query) {
  const [program = "", ...args] = [
    ...launcher("kvorumctl"),
    "status",
    `--endpoints=${endpoints.map(({ clientUrl }) => clientUrl).join(",")}`,
    "--cacert=ca.pem",
    `--cert=${caller.certificate}.pem`,
    `--key=${caller.certificate}-key.pem`,
    ...(caller.usesPassword ? [`--user=${caller.user}:${PASSWORD}`] : []),
  ];
  const env = minimalEnv({ KVORUMCTL_CONTEXTS: join(tlsDir, "no-contexts.json") });
  const options = { env, cwd: tlsDir, timeoutMs: STATUS_TIMEOUT_MS };
  const { code, stdout, stderr } = await runCommand(program, args, options).catch((error: Error) =>
    Promise.reject(new PermanentError(error.message)),
  );
  return { code, output: stdout + stderr };
}

/** Samples until the diagnosis is complete, and fails at the first violation. Resolves to the last sample's text. */
export function checkStatus(
  cluster: FaultCluster,
  effects: readonly Effect[],
  query: Query,
): Promise<string> {
  const { hosts, tlsDir } = cluster;
  const probe = () => Promise.all(hosts.map((host) => probeMember(host, query.caller, tlsDir)));
  const sample = async (): Promise<string> => {
    const before = await probe();
    const { code, output } = await runStatus(cluster, query);
    const isDivergent = code === 0 && (await haveDifferentHashes(cluster));
    const after = await probe();
    const isFailing = hosts.some((_, i) => before[i] !== undefined && after[i] !== undefined);
    const observed = {
      nodes: hosts,
      endpoints: query.endpoints,
      code,
      output,
      isFailing,
      isDivergent,
    };
    const { violations, pending } = judge(effects, observed, SECRET);
    const clients = hosts.map(
      ({ name }, i) => `client of ${name}: ${before[i] ?? "ok"}, then ${after[i] ?? "ok"}`,
    );
    const text = [`${describeQuery(query)}: exit ${code}`, ...clients, output].join("\n");
    if (violations.length > 0) throw new PermanentError(`status ${violations.join("; ")}\n${text}`);
    if (pending.length > 0) throw new Error(`status ${pending.join("; ")}\n${text}`);
    if (effects.length === 0 && after.some(Boolean)) throw new Error(`a client fails\n${text}`);
    return text;
  };
  const description = effects.length === 0 ? "recovery" : "the diagnosis";
  return waitFor(sample, description, { timeoutMs: SETTLE_TIMEOUT_MS, intervalMs: 500 });
}
