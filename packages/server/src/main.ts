/**
 * The process entry point. Apart from `env/`, this is the only code that deals with arguments, signals and exit codes.
 */
import type { Config } from "./config/config.ts";
import { ExitCode } from "./config/exit-codes.ts";
import { UsageRequested } from "./config/flags/subcommand.ts";
import type { ConfigNotice } from "./config/notice.ts";
import { type ConfigInput, parseConfig } from "./config/parse-config.ts";
import type { Daemon } from "./daemon/daemon.ts";
import { openLogOutput } from "./daemon/log/log-output.ts";
import type { ServiceNotifier } from "./daemon/service-notifier.ts";
import type { Admission } from "./lifecycle/join/joiner/join-cluster.ts";
import { loadConfigInput } from "./embed/config-input.ts";
import type { Env, LogFormat, LogLevel } from "./env/env.ts";
import { notifyLauncher } from "./env/launcher.ts";
import { createNodeEnv } from "./env/node-env.ts";
import { hideSecretArguments } from "./env/process-title.ts";
import { findServiceManager } from "./env/service-manager.ts";
import { stayAlive } from "./env/stay-alive.ts";
import { checkNoUnfinishedInit } from "./lifecycle/init/init-journal.ts";
import { toError } from "./lib/error-code.ts";
import { redact } from "./lib/redact.ts";
import { CannotApplyError } from "./state/cannot-apply-error.ts";
import { StartError } from "./member/bootstrap/bootstrap.ts";
import { ListenError } from "./rpc/listener.ts";
import { CertificateError } from "./tls/certificate-error.ts";

/** A leader dials a new member at once, so a longer silence means a wrong address or a firewall. */
const FIRST_CONTACT_TIMEOUT_MS = 30_000;

function logNotices(env: Env, notices: readonly ConfigNotice[]): void {
  for (const { level, msg, fields, site } of notices) env.log[level](msg, fields, site);
}

/** Returns the log message for a failed start. The texts match etcd's, because scripts search for them. */
function failureMessage(error: unknown): string {
  if (error instanceof ListenError || error instanceof CertificateError) return "listener failed";
  return error instanceof StartError ? "discovery failed" : "failed to start etcd";
}

/** A member cannot listen on its old address once its host has another. */
function moveRemedy(error: unknown, { name, dataDir }: Config): { remedy?: string } {
  if (!(error instanceof ListenError) || error.code !== "EADDRNOTAVAIL") return {};
  return {
    remedy: `if this member's address has changed, run kvorumctl member move ${name}=ADDRESS --data-dir ${dataDir}`,
  };
}

/**
 * Re-raises the signal, so that the parent process sees it as the cause of death. PID 1 cannot be killed that way, so
 * it exits instead.
 */
function exitWithSignal(signal: NodeJS.Signals): void {
  if (process.pid === 1) process.exit(0);
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}

function stopOnSignal(program: { stop(): Promise<void> }, env: Env): void {
  let stopping = false;
  const onSignal = (signal: NodeJS.Signals): void => {
    if (stopping) return;
    stopping = true;
    env.log.info("received signal; shutting down", {
      signal: signal === "SIGINT" ? "interrupt" : "terminated",
    });
    program.stop().then(
      () => exitWithSignal(signal),
      (error: unknown) => {
        env.log.error("failed to stop cleanly", { error });
        process.exit(ExitCode.failure);
      },
    );
  };
  process.on("SIGINT", onSignal);
  process.on("SIGTERM", onSignal);
}

/** Returns undefined, after reporting the error on stderr, if a log file cannot be opened. */
function createLoggingEnv({ flags, logRotation: rotation }: Config): Env | undefined {
  const format = flags["log-format"] as LogFormat;
  try {
    const writeLog = openLogOutput({ format, outputs: flags["log-outputs"], rotation });
    return createNodeEnv({ logLevel: flags["log-level"] as LogLevel, logFormat: format, writeLog });
  } catch (error) {
    createNodeEnv({ logLevel: "warn" }).log.warn("failed to verify flags", { error });
    return undefined;
  }
}

/** Connects to systemd or a similar service manager. Returns undefined if there is none or it is unreachable. */
async function openServiceNotifier(
  describe: () => string,
  env: Env,
): Promise<ServiceNotifier | undefined> {
  try {
    const manager = await findServiceManager(process.env);
    if (manager === undefined) return undefined;
    const { ServiceNotifier } = await import("./daemon/service-notifier.ts");
    return new ServiceNotifier(manager, env.clock, describe);
  } catch (error) {
    env.log.warn("cannot notify the service manager of readiness", { error });
    return undefined;
  }
}

/** Joins the cluster given by `--join`. Returns undefined without it, or if the member has already joined. */
async function joinIfNeeded(
  config: Config,
  input: ConfigInput,
  env: Env,
): Promise<Admission | undefined> {
  if (config.join === undefined) return undefined;
  // An unusable engine or audit log must fail before the invitation is used up.
  if (config.flags["audit-log"] !== "") {
    (await import("./audit/audit-file.ts")).checkAuditPath(config.flags["audit-log"]);
  }
  const { checkEngine } = await import("./storage/engines.ts");
  await checkEngine(env, config.dataDir, config.storageEngine);
  const { joinCluster } = await import("./lifecycle/join/joiner/join-cluster.ts");
  return joinCluster(config, config.join, { input, env });
}

async function run(args: readonly string[]): Promise<void> {
  const input = await loadConfigInput(args, process.env);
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
  let admission: Admission | undefined;
  try {
    await checkNoUnfinishedInit(env.fs, result.config.dataDir);
    admission = await joinIfNeeded(result.config, input, env);
  } catch (error) {
    env.log.fatal(failureMessage(error), { error });
    process.exit(ExitCode.failure);
  }
  await serve(admission?.config ?? result.config, env, admission);
}

/** `joined` is set if this run has added the member to a cluster. */
async function serve(config: Config, env: Env, joined: Admission | undefined): Promise<void> {
  let admission = joined;
  // Imported lazily, because `--version` and flag errors do not need it.
  const { Daemon } = await import("./daemon/daemon.ts");
  let undoing: Promise<void> | undefined;
  // A failed first start undoes the join. Later calls queue behind the first, which exits with the original cause.
  const undo = (): Promise<void> => (undoing ??= admission?.withdraw() ?? Promise.resolve());
  const exitAfterUndo = (exit: () => void): void => {
    if (admission === undefined) exit();
    else void undo().then(exit);
  };
  const onStopped = (failure: Error | undefined): void =>
    exitAfterUndo(() => exitOnStop(env, failure));
  let isStopping = false;
  const onRejoin = (removedFrom: bigint): void =>
    void daemon.stop().then(() => {
      if (isStopping) return;
      daemon = new Daemon({ config, env, onStopped, onRejoin, removedFrom });
      return start();
    }, onStopped);
  let daemon: Daemon = new Daemon({ config, env, onStopped, onRejoin });
  const notifier = await openServiceNotifier(() => daemon.describe(), env);
  // A join that the cluster has reached is left alone, so that a restart resumes catching up.
  const isUnreached = (): boolean => admission !== undefined && !daemon.hasHadLeader;
  const stop = async (): Promise<void> => {
    isStopping = true;
    await notifier?.stopping();
    const shouldUndo = isUnreached();
    await daemon.stop();
    if (shouldUndo) await undo();
  };
  stopOnSignal({ stop }, env);
  const peerUrls = config.flags["initial-advertise-peer-urls"];
  env.clock.setTimer(FIRST_CONTACT_TIMEOUT_MS, () => {
    if (isUnreached()) onStopped(unreachedError(peerUrls.map(({ text }) => text)));
  });
  const start = async (): Promise<void> => {
    try {
      await daemon.start();
      if (undoing === undefined) admission = undefined;
      notifyLauncher(true);
      notifier?.ready();
    } catch (error) {
      exitAfterUndo(() => {
        env.log.fatal(failureMessage(error), { error, ...moveRemedy(error, config) });
        process.exit(ExitCode.failure);
      });
    }
  };
  notifier?.starting();
  await start();
}

function unreachedError(peerUrls: readonly string[]): StartError {
  return new StartError(
    `no leader has connected to this member at ${peerUrls.join(", ")}: open that port to the other members, ` +
      "or correct --initial-advertise-peer-urls",
  );
}

function exitOnStop(env: Env, failure: Error | undefined): void {
  if (failure instanceof StartError) env.log.fatal("failed to start etcd", { error: failure });
  else if (failure instanceof CannotApplyError) {
    env.log.fatal("member failed and must stop", { error: failure });
  } else if (failure !== undefined) {
    env.log.fatal("member failed and must stop", { error: failure, stacktrace: failure.stack });
  }
  process.exit(failure === undefined ? ExitCode.success : ExitCode.failure);
}

/** A subcommand, which runs until a signal stops it. */
type Subcommand = (argv: readonly string[], env: Env) => Promise<{ stop(): Promise<void> }>;

interface SubcommandEntry {
  readonly logLevel: LogLevel;
  readonly load: () => Promise<Subcommand>;
}

const DEV: SubcommandEntry = {
  logLevel: "warn",
  load: async () => (await import("./embed/dev-command.ts")).startDev,
};

const GATEWAY: SubcommandEntry = {
  logLevel: "info",
  load: async () => (await import("./tcp-proxy/gateway-command.ts")).startGateway,
};

function reportSubcommandError(error: unknown): void {
  const isUsageText = error instanceof UsageRequested;
  const isHelp = isUsageText && error.code === 0;
  const text = isUsageText ? error.message : `Error: ${redact(toError(error).message)}\n`;
  (isHelp ? process.stdout : process.stderr).write(text);
  process.exitCode = isHelp ? ExitCode.success : ExitCode.failure;
}

async function runSubcommand(
  { load, logLevel }: SubcommandEntry,
  args: readonly string[],
): Promise<void> {
  const env = createNodeEnv({ logLevel });
  try {
    const program = await load();
    stopOnSignal(await program(args, env), env);
    notifyLauncher(false);
  } catch (error) {
    reportSubcommandError(error);
  }
}

async function runInit(args: readonly string[]): Promise<void> {
  const { initCommand } = await import("./lifecycle/init/init-command.ts");
  const result = await initCommand(args, process.env).catch(reportSubcommandError);
  if (result === undefined) return;
  process.stdout.write(result.output);
  if (result.memberArgs !== undefined) await run(result.memberArgs);
}

const SUBCOMMANDS = new Map<string, (args: readonly string[]) => Promise<void>>([
  ["dev", (args) => runSubcommand(DEV, args)],
  ["gateway", (args) => runSubcommand(GATEWAY, args)],
  ["init", runInit],
]);

hideSecretArguments();
const argv = process.argv.slice(2);
// No top-level await: this module is bundled as CommonJS so that its compiled code can be cached.
void stayAlive((SUBCOMMANDS.get(argv[0] ?? "") ?? run)(argv));
