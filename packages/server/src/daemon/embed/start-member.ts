/** Runs members in-process, for tests and for programs that embed the store. */
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type ConfigInput, requireConfig } from "../../config/parse-config.ts";
import { MemberRunner } from "../startup/member-runner.ts";
import type { LogFormat, LogLevel } from "../../base/env/env.ts";
import { createNodeEnv } from "../../base/env/node-env.ts";
import { joinHostPort } from "../../base/lib/member-url.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { expandPath } from "../../config/expand-paths.ts";
import { loadConfigInput } from "./config-input.ts";
import { findFreePorts, findLoopbackAddress } from "../../base/env/free-ports.ts";

export interface MemberOptions {
  /** Default: `default`, or `m1`, `m2`, … in a cluster. */
  readonly name?: string;
  /** The data directory. Default: a temporary directory, which `stop` removes. */
  readonly dataDir?: string;
  /** The engine of a new data directory. Default: the one that the directory records, or `leveldb`. */
  readonly storageEngine?: "leveldb" | "rocksdb" | undefined;
  /** The client port on the loopback address. Default: a free port. */
  readonly clientPort?: number;
  /** The peer port on the loopback address. Default: a free port. */
  readonly peerPort?: number;
  /** Additional `kvorum` flags, without the leading dashes: `{ "quota-backend-bytes": 1e9 }`. */
  readonly flags?: Readonly<Record<string, string | number | boolean>>;
  /** Receives the member's log, one JSON line at a time. Default: the log is discarded. */
  readonly onLog?: (line: string) => void;
}

/** A member that is serving clients. */
export interface RunningMember {
  readonly name: string;
  /** The client endpoint, such as `127.0.0.1:40123`. */
  readonly endpoint: string;
  /** For example `http://127.0.0.1:40123`. */
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly dataDir: string;
  /** Resolves when the member stops on its own: with the error if it failed, or with undefined if it was removed. */
  readonly ended: Promise<Error | undefined>;
  /** Stops the member, and removes its data directory if it is temporary. Idempotent. */
  stop(): Promise<void>;
  /** Calls `stop`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The members of a cluster. `await using` stops all of them. */
export type RunningCluster = readonly RunningMember[] & AsyncDisposable;

/** The ports and the directory of a member that is not running yet. */
interface MemberPlan {
  readonly host: string;
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly dataDir: string;
  readonly isTemporary: boolean;
  readonly options: MemberOptions;
}

/**
 * Starts a single-member cluster and resolves once it is serving. Rejects with the error that `kvorum` would
 * have printed.
 */
export async function startMember(options: MemberOptions = {}): Promise<RunningMember> {
  const [member] = await startCluster([{ name: "default", ...options }]);
  return member!;
}

/** Starts a cluster of the given members and resolves once all of them are serving. */
export async function startCluster(members: readonly MemberOptions[]): Promise<RunningCluster> {
  requireNode();
  const ports = await findFreePorts(members.length * 2);
  const host = await findLoopbackAddress();
  const plans: MemberPlan[] = [];
  for (const [index, options] of members.entries()) {
    plans.push({
      name: options.name ?? `m${index + 1}`,
      host,
      clientPort: options.clientPort ?? ports[index * 2]!,
      peerPort: options.peerPort ?? ports[index * 2 + 1]!,
      dataDir: resolve(
        expandPath("data-dir", options.dataDir ?? (await mkdtemp(join(tmpdir(), "kvorum-"))), {
          env: process.env,
          exists: existsSync,
        }),
      ),
      isTemporary: options.dataDir === undefined,
      options,
    });
  }
  const initialCluster = plans
    .map((plan) => `${plan.name}=${loopbackUrl(plan, plan.peerPort)}`)
    .join(",");
  // After one failure, the others could wait for a quorum forever.
  const failure = Promise.withResolvers<Error>();
  const starts = plans.map((plan) => start(plan, initialCluster, failure.promise));
  for (const started of starts) started.catch(failure.resolve);
  const results = await Promise.allSettled(starts);
  const failed = results.find((result) => result.status === "rejected");
  const running = results.flatMap((result) =>
    result.status === "fulfilled" ? [result.value] : [],
  );
  const stopAll = async (): Promise<void> => {
    await Promise.all(running.map((member) => member.stop()));
  };
  if (failed === undefined) return Object.assign(running, { [Symbol.asyncDispose]: stopAll });
  await stopAll();
  throw failed.reason;
}

/** The server uses parts of V8 and Node.js that other runtimes lack. */
function requireNode(): void {
  const runtime = ["Bun", "Deno"].find((name) => name.toLowerCase() in process.versions);
  if (runtime === undefined) return;
  throw new Error(
    `an embedded member needs Node.js, but this is ${runtime}: run this program with node, or start "npx kvorum dev" and connect to it`,
  );
}

async function start(
  plan: MemberPlan,
  initialCluster: string,
  otherFailure: Promise<Error>,
): Promise<RunningMember> {
  const { name, dataDir, isTemporary, options } = plan;
  const ended = Promise.withResolvers<Error | undefined>();
  let runner: MemberRunner | undefined;
  const stop = async (): Promise<void> => {
    await runner?.stop();
    if (isTemporary) await rm(dataDir, { recursive: true, force: true });
  };
  try {
    const input = await createInput(plan, initialCluster);
    const config = requireConfig(input);
    for (const flag of ["dry-run", "revert-to-etcd"] as const) {
      if (config.flags[flag]) throw new ValueError(`${flag} starts no member: remove that flag`);
    }
    const env = createNodeEnv({
      logLevel: config.flags["log-level"] as LogLevel,
      logFormat: config.flags["log-format"] as LogFormat,
      writeLog: (line) => options.onLog?.(line),
    });
    runner = new MemberRunner({ config, input, env, onStopped: ended.resolve });
    await Promise.race([
      runner.start(),
      ended.promise.then(failStart),
      otherFailure.then(failStart),
    ]);
  } catch (error) {
    await stop();
    throw error;
  }
  let stopping: Promise<void> | undefined;
  const stopOnce = (): Promise<void> => (stopping ??= stop());
  return {
    name,
    endpoint: joinHostPort(plan.host, plan.clientPort),
    clientUrl: loopbackUrl(plan, plan.clientPort),
    peerUrl: loopbackUrl(plan, plan.peerPort),
    dataDir,
    ended: ended.promise,
    stop: stopOnce,
    [Symbol.asyncDispose]: stopOnce,
  };
}

function failStart(failure: Error | undefined): never {
  throw failure ?? new Error("the member was removed from its cluster");
}

/** These flags tell a member its cluster, in place of `initial-cluster`. */
const CLUSTER_FLAGS = ["join", "join-file", "discovery-srv", "discovery-endpoints"];

function createInput(plan: MemberPlan, initialCluster: string): Promise<ConfigInput> {
  const clientUrl = loopbackUrl(plan, plan.clientPort);
  const peerUrl = loopbackUrl(plan, plan.peerPort);
  const { storageEngine } = plan.options;
  const hasCluster = CLUSTER_FLAGS.some((flag) => Boolean(plan.options.flags?.[flag]));
  const flags = {
    name: plan.name,
    "data-dir": plan.dataDir,
    "listen-client-urls": clientUrl,
    "advertise-client-urls": clientUrl,
    "listen-peer-urls": peerUrl,
    "initial-advertise-peer-urls": peerUrl,
    ...(!hasCluster && { "initial-cluster": initialCluster }),
    ...(storageEngine !== undefined && { "storage-engine": storageEngine }),
    ...plan.options.flags,
  };
  const argv = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
  return loadConfigInput(argv, {});
}

function loopbackUrl({ host }: MemberPlan, port: number): string {
  return `http://${joinHostPort(host, port)}`;
}
