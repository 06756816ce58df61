/**
 * The process: command line in, exit code out. The only file, beside `env/`, that knows it runs in a
 * process at all.
 */
import type { Config } from "./config/config.ts";
import { ExitCode } from "./config/exit-codes.ts";
import { UsageRequested } from "./config/flags/subcommand.ts";
import type { ConfigNotice } from "./config/notice.ts";
import { type ConfigInput, parseConfig } from "./config/parse-config.ts";
import type { Daemon } from "./daemon/daemon.ts";
import { openLogOutput } from "./daemon/log/log-output.ts";
import type { ServiceReports } from "./daemon/service-reports.ts";
import { configInput } from "./embed/config-input.ts";
import type { Env, LogFormat, LogLevel } from "./env/env.ts";
import { tellLauncher } from "./env/launcher.ts";
import { createNodeEnv } from "./env/node-env.ts";
import { findServiceManager } from "./env/service-manager.ts";
import { stayAlive } from "./env/stay-alive.ts";
import { toError } from "./lib/error-code.ts";
import { CannotApplyError } from "./member/apply/cannot-apply-error.ts";
import { StartError } from "./member/founding/founding.ts";
import { ListenError } from "./rpc/listener.ts";
import { CertificateError } from "./tls/certificate-error.ts";

function logNotices(env: Env, notices: readonly ConfigNotice[]): void {
  for (const { level, msg, fields } of notices) env.log[level](msg, fields);
}

/** The log message for a failed start. It is the same as in etcd, because scripts search for it. */
function failureMessage(error: unknown): string {
  if (error instanceof ListenError || error instanceof CertificateError) return "listener failed";
  return error instanceof StartError ? "discovery failed" : "failed to start etcd";
}

/** Dies of the signal that it was stopped by, as its parent expects; process 1 cannot, and exits. */
function dieOf(signal: NodeJS.Signals): void {
  if (process.pid === 1) process.exit(0);
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

function watchSignals(program: { stop(): Promise<void> }, env: Env): void {
  let stopping = false;
  const onSignal = (signal: NodeJS.Signals): void => {
    if (stopping) return;
    stopping = true;
    env.log.info("received signal; shutting down", {
      signal: signal === "SIGINT" ? "interrupt" : "terminated",
    });
    program.stop().then(
      () => dieOf(signal),
      (error: unknown) => {
        env.log.error("failed to stop cleanly", { error });
        process.exit(ExitCode.failure);
      },
    );
  };
  process.on("SIGINT", onSignal);
  process.on("SIGTERM", onSignal);
}

/** Undefined when a log file cannot be opened, which is then told on standard error. */
function createLoggingEnv(config: Config): Env | undefined {
  const { logOutputs: outputs, logRotation: rotation } = config;
  const format = config.logFormat as LogFormat;
  try {
    const writeLog = openLogOutput({ format, outputs, rotation });
    return createNodeEnv({ logLevel: config.logLevel as LogLevel, logFormat: format, writeLog });
  } catch (error) {
    createNodeEnv({ logLevel: "warn" }).log.warn("failed to verify flags", { error });
    return undefined;
  }
}

/** Reports to systemd or a similar service manager. Undefined if there is none, or if it cannot be reached. */
async function openServiceReports(daemon: Daemon, env: Env): Promise<ServiceReports | undefined> {
  try {
    const manager = await findServiceManager(process.env);
    if (manager === undefined) return undefined;
    const { ServiceReports } = await import("./daemon/service-reports.ts");
    return new ServiceReports(manager, env.clock, () => daemon.describe());
  } catch (error) {
    env.log.warn("the service manager cannot be told when this member is ready", { error });
    return undefined;
  }
}

/** Joins the cluster that `--join` names, if that is still to be done. Returns the settings to start with. */
async function settled(config: Config, input: ConfigInput, env: Env): Promise<Config> {
  const { join } = config;
  if (join === undefined) return config;
  const { joinCluster } = await import("./discovery/joining/join-cluster.ts");
  await joinCluster(config, join, env);
  const result = parseConfig(input);
  if (result.kind === "run") return result.config;
  const reason = result.notices.at(-1)?.fields["error"];
  throw new StartError(`the settings of the cluster do not fit this machine: ${String(reason)}`);
}

async function run(): Promise<void> {
  const input = await configInput(process.argv.slice(2), process.env);
  const result = parseConfig(input);
  if (result.kind === "exit") {
    process.stdout.write(result.stdout);
    process.stderr.write(result.stderr);
    logNotices(createNodeEnv({ logLevel: "info" }), result.notices);
    process.exitCode = result.code;
    return;
  }
  const env = createLoggingEnv(result.config);
  if (env === undefined) {
    process.exitCode = ExitCode.failure;
    return;
  }
  logNotices(env, result.notices);
  let config: Config;
  try {
    config = await settled(result.config, input, env);
  } catch (error) {
    env.log.fatal(failureMessage(error), { error });
    process.exit(ExitCode.failure);
  }
  // Loaded late, because `--version` and errors in flags do not need it.
  const { Daemon } = await import("./daemon/daemon.ts");
  const daemon = new Daemon({ config, env, onStopped: (failure) => end(env, failure) });
  const reports = await openServiceReports(daemon, env);
  const stop = async (): Promise<void> => {
    await reports?.stopping();
    await daemon.stop();
  };
  watchSignals({ stop }, env);
  try {
    await daemon.start();
    tellLauncher(true);
    reports?.ready();
  } catch (error) {
    env.log.fatal(failureMessage(error), { error });
    process.exit(ExitCode.failure);
  }
}

function end(env: Env, failure: Error | undefined): void {
  if (failure instanceof StartError) env.log.fatal("failed to start etcd", { error: failure });
  else if (failure instanceof CannotApplyError) {
    env.log.fatal("member failed and must stop", { error: failure });
  } else if (failure !== undefined) {
    env.log.fatal("member failed and must stop", { error: failure, stacktrace: failure.stack });
  }
  process.exit(failure === undefined ? ExitCode.success : ExitCode.failure);
}

/** Runs until a signal ends it. */
type Program = (argv: readonly string[], env: Env) => Promise<{ stop(): Promise<void> }>;

interface ProgramEntry {
  readonly logLevel: LogLevel;
  readonly load: () => Promise<Program>;
}

/** The programs beside the member itself, by the first word of the command line. */
const PROGRAMS: Readonly<Record<string, ProgramEntry>> = {
  dev: {
    logLevel: "warn",
    load: async () => (await import("./embed/dev-command.ts")).startDev,
  },
  gateway: {
    logLevel: "info",
    load: async () => (await import("./tcp-proxy/gateway-command.ts")).startGateway,
  },
};

async function runProgram(
  { load, logLevel }: ProgramEntry,
  words: readonly string[],
): Promise<void> {
  const env = createNodeEnv({ logLevel });
  try {
    const program = await load();
    watchSignals(await program(words, env), env);
    tellLauncher(false);
  } catch (error) {
    const isUsage = error instanceof UsageRequested;
    const isHelp = isUsage && error.code === 0;
    const text = isUsage ? error.message : `Error: ${toError(error).message}\n`;
    (isHelp ? process.stdout : process.stderr).write(text);
    process.exitCode = isHelp ? ExitCode.success : ExitCode.failure;
  }
}

const argv = process.argv.slice(2);
const program = PROGRAMS[argv[0] ?? ""];
// No top-level await: the package bundles this module as CommonJS, which has none, to keep compiled code.
void stayAlive(program === undefined ? run() : runProgram(program, argv));
