/**
 * The process entry point. Apart from `base/env/` and `daemon/dev/`, only this code deals with arguments, signals and exit codes.
 */
import {
  dieFromSignal,
  getSharedOutput,
  handleSignals,
  ignoreUnnamedSignals,
  nameProcess,
  protectStandardStreams,
} from "@kvorum/proto/unix";
import { shellQuote, redact } from "@kvorum/proto/text";
import type { Config } from "./config/config.ts";
import { ExitCode } from "./config/exit-codes.ts";
import { UsageRequested } from "./config/flags/subcommand.ts";
import type { ConfigNotice } from "./config/notice.ts";
import { type ConfigInput, parseConfig } from "./config/parse-config.ts";
import { openLogOutput } from "./daemon/log/log-output.ts";
import type { ServiceNotifier } from "./daemon/service-notifier.ts";
import { loadConfigInput } from "./daemon/embed/config-input.ts";
import type { Env, LogFormat, LogLevel } from "./base/env/env.ts";
import { notifyLauncher } from "./base/env/launcher.ts";
import { createNodeEnv } from "./base/env/node-env.ts";
import { SERVICE_NAME } from "./base/env/own-service.ts";
import { findServiceManager } from "./base/env/service-manager.ts";
import { stayAlive } from "./base/env/stay-alive.ts";
import { toError } from "./base/lib/error-code.ts";
import { CannotApplyError } from "./store/state/cannot-apply-error.ts";
import { DiscoveryError, ExcludedError, StartError } from "./member/bootstrap/bootstrap.ts";
import { ListenError } from "./transport/rpc/listener.ts";
import { CertificateError } from "./transport/tls/certificate-error.ts";

function logNotices(env: Env, notices: readonly ConfigNotice[]): void {
  for (const { level, msg, fields } of notices) env.log[level](msg, fields);
}

/** Returns the log message for a failed start. The texts are etcd's, because scripts search for them. */
function failureMessage(error: unknown): string {
  if (error instanceof ListenError || error instanceof CertificateError) return "listener failed";
  return error instanceof DiscoveryError ? "discovery failed" : "failed to start etcd";
}

/** Read at startup, because `findServiceManager` removes the variable. */
const IS_SERVICE = SERVICE_NAME !== undefined || Boolean(process.env["NOTIFY_SOCKET"]);

/** A service manager must know when a restart is useless. Scripts get etcd's code. */
function failureCode(error: unknown): ExitCode {
  return IS_SERVICE && error instanceof ExcludedError ? ExitCode.excluded : ExitCode.failure;
}

/** A member cannot listen on its old address once its host has another. */
function moveRemedy(error: unknown, { name, dataDir }: Config): { remedy?: string } {
  if (!(error instanceof ListenError) || error.code !== "EADDRNOTAVAIL") return {};
  return {
    remedy: `if this member's address has changed, run kvorumctl member move ${shellQuote(`${name}=ADDRESS`)} --data-dir ${shellQuote(dataDir)}`,
  };
}

/**
 * Re-raises the signal, so that the parent process sees it as the cause of death. PID 1 cannot be killed that way, so
 * it exits instead.
 */
function exitWithSignal(signal: NodeJS.Signals): void {
  if (process.pid === 1) process.exit(0);
  for (const fd of [1, 2]) getSharedOutput(fd)?.flushSync();
  dieFromSignal(signal);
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
  ignoreUnnamedSignals();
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

/** Logs to stderr, because the member's log files belong to the running process. */
async function runDry(
  config: Config,
  input: ConfigInput,
  notices: readonly ConfigNotice[],
): Promise<void> {
  const env = createNodeEnv({ logLevel: "warn", logFormat: "console" });
  const { dryRun } = await import("./daemon/startup/dry-run.ts");
  const { text, isOk } = await dryRun({ config, input, env }, notices);
  process.stdout.write(text, () => process.exit(isOk ? ExitCode.success : ExitCode.failure));
}

async function runRevert(config: Config, input: ConfigInput): Promise<void> {
  const env = createNodeEnv({ logLevel: "error", logFormat: "console" });
  const { runReversion } = await import("./daemon/startup/run-reversion.ts");
  await runReversion(config, env, (line) => process.stdout.write(`${line}\n`), input.env).catch(
    reportSubcommandError,
  );
}

async function run(args: readonly string[]): Promise<void> {
  const input = await loadConfigInput(args, process.env);
  const result = parseConfig(input);
  if (result.kind === "exit") {
    process.exitCode = result.code;
    process.stdout.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code !== "EPIPE") throw error;
      dieFromSignal("SIGPIPE");
    });
    if (result.isDryRun === true && result.notices.length > 0) {
      const { formatInvalidConfig } = await import("./daemon/startup/dry-run.ts");
      process.stdout.write(formatInvalidConfig(result.notices));
      return;
    }
    process.stdout.write(result.stdout);
    process.stderr.write(result.stderr);
    logNotices(createNodeEnv({ logLevel: "info" }), result.notices);
    return;
  }
  if (result.config.flags["revert-to-etcd"]) return runRevert(result.config, input);
  if (result.config.flags["dry-run"]) return runDry(result.config, input, result.notices);
  const env = createLoggingEnv(result.config);
  if (env === undefined) {
    process.exitCode = ExitCode.failure;
    return;
  }
  logNotices(env, result.notices);
  await serve(result.config, input, env);
}

async function serve(config: Config, input: ConfigInput, env: Env): Promise<void> {
  // Imported lazily, because `--version` and flag errors do not need it.
  const { MemberRunner } = await import("./daemon/startup/member-runner.ts");
  const { setMemberDirectories } = await import("./daemon/startup/member-directories.ts");
  const onStopped = (failure: Error | undefined): void => exitOnStop(env, failure);
  const runner = new MemberRunner({ config, input, env, onStopped });
  const notifier = await openServiceNotifier(() => runner.describe(), env);
  const stop = async (): Promise<void> => {
    await notifier?.stopping();
    await runner.stop();
  };
  stopOnSignal({ stop }, env);
  notifier?.starting();
  try {
    setMemberDirectories(env.fs, config, input);
    await runner.start();
    notifyLauncher(true, runner.config.memoryLimit);
    notifier?.ready();
  } catch (error) {
    env.log.fatal(failureMessage(error), { error, ...moveRemedy(error, runner.config) });
    process.exit(failureCode(error));
  }
}

function exitOnStop(env: Env, failure: Error | undefined): void {
  if (failure instanceof StartError) env.log.fatal("failed to start etcd", { error: failure });
  else if (failure instanceof CannotApplyError) {
    env.log.fatal("member failed and must stop", {
      error: failure,
      stacktrace: failure.stacktrace,
    });
  } else if (failure !== undefined) {
    env.log.fatal("member failed and must stop", { error: failure, stacktrace: failure.stack });
  }
  process.exit(failure === undefined ? ExitCode.success : failureCode(failure));
}

/** A subcommand, which runs until a signal stops it. */
type Subcommand = (argv: readonly string[], env: Env) => Promise<{ stop(): Promise<void> }>;

interface SubcommandEntry {
  readonly logLevel: LogLevel;
  readonly load: () => Promise<Subcommand>;
}

const DEV: SubcommandEntry = {
  logLevel: "warn",
  load: async () => (await import("./daemon/dev/dev-command.ts")).startDev,
};

const GATEWAY: SubcommandEntry = {
  logLevel: "info",
  load: async () => (await import("./daemon/tcp-proxy/gateway-command.ts")).startGateway,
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
  const { initCommand } = await import("./daemon/init/init-command.ts");
  const warn = (text: string): void => void process.stderr.write(`Warning: ${text}\n`);
  const result = await initCommand(args, process.env, warn).catch(reportSubcommandError);
  if (result === undefined) return;
  for (const warning of result.warnings) warn(warning);
  process.stdout.write(result.output);
  if (result.memberArgs !== undefined) await run(result.memberArgs);
}

const SUBCOMMANDS = new Map<string, (args: readonly string[]) => Promise<void>>([
  ["dev", (args) => runSubcommand(DEV, args)],
  ["gateway", (args) => runSubcommand(GATEWAY, args)],
  ["init", runInit],
  ["version", ([, ...rest]) => run(["--version", ...rest])],
  ["help", ([, ...topic]) => dispatch([...topic, "--help"])],
]);

async function dispatch(args: readonly string[]): Promise<void> {
  const [word = "-"] = args;
  const subcommand = SUBCOMMANDS.get(word);
  await (subcommand ?? run)(args);
  if (subcommand !== undefined || word.startsWith("-")) return;
  const names = [...SUBCOMMANDS.keys()].join(", ");
  process.stderr.write(
    `The commands are ${names}. Without one, kvorum runs a member; kvorumctl is the client.\n`,
  );
}

protectStandardStreams();
handleSignals();
nameProcess();
const argv = process.argv.slice(2);
// No top-level await: this module is bundled as CommonJS so that its compiled code can be cached.
void stayAlive(dispatch(argv));
