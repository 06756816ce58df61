/**
 * Converts the command line, environment variables and an optional file into a `Config`, or into output to
 * print before exiting. Pure: it reads only through `ConfigInput`, and never writes or logs.
 */
import { formatDurationMs, quote } from "@kvorum/proto/go";
import { redact, redactArguments } from "@kvorum/proto/text";
import { applyAutoJoinName, applyAutoJoinUrls } from "./auto-join-settings.ts";
import { applyConfigFile, FileUrlError } from "./config-file.ts";
import { buildConfig, type Config } from "./config.ts";
import {
  applyEnvironment,
  type Environment,
  environmentName,
  ShadowedVariableError,
} from "./environment.ts";
import { ExitCode } from "./exit-codes.ts";
import { expandPath, expandPaths, type PathInput } from "./expand-paths.ts";
import { FlagSet, FlagSyntaxError, HelpRequested } from "./flags/flag-set.ts";
import { FLAGS } from "./flags/flags.ts";
import { formatSyntaxError } from "./flags/subcommand.ts";
import { ValueError } from "../base/lib/value-error.ts";
import { normalizeRecipients } from "./backup-values.ts";
import { formatHelp, USAGE, type VersionInfo, formatVersion } from "./help.ts";
import { findIgnoredSecurity, type UnknownSetting } from "./ignored-security.ts";
import { findJoinSource, type JoinFiles, type JoinStep } from "./join-step.ts";
import { applyLegacySettings } from "./legacy-settings.ts";
import { type ConfigNotice, warn } from "./notice.ts";
import { readTextFile } from "./text-file.ts";
import { applyTlsMode } from "./tls-mode.ts";
import { validateConfig } from "./validate.ts";
import { tlsWarnings } from "./validate-tls.ts";
import type { Yaml } from "./yaml-file.ts";

export interface ConfigInput extends JoinFiles, PathInput {
  /** The arguments, without the binary name. */
  readonly argv: readonly string[];
  readonly versions: VersionInfo;
  /** The default name with `--auto-join`. */
  readonly hostName?: string;
  readonly resolveJoin: JoinStep;
  /** Called only for a configuration file. */
  readonly loadYaml: () => Yaml;
}

/**
 * `notices` are log lines, in order. For `exit`, the caller prints `stdout` and `stderr` verbatim, logs the
 * notices, and exits with `code`.
 */
export type ConfigResult =
  | { readonly kind: "run"; readonly config: Config; readonly notices: readonly ConfigNotice[] }
  | {
      readonly kind: "exit";
      readonly code: number;
      readonly stdout: string;
      readonly stderr: string;
      /** True if the notices describe why the configuration of a dry run is invalid. */
      readonly isDryRun?: boolean;
      readonly notices: readonly ConfigNotice[];
    };

type Exit = Extract<ConfigResult, { kind: "exit" }>;

const LARGE_QUOTA_BYTES = 8 * 1024 ** 3;
const LARGE_REQUEST_BYTES = 10 * 1024 ** 2;
const USE_CONFIG_FILE = "--config reads no file; use --config-file";
/** `version` is here because images keep a release number in its variable. */
const READ_BESIDE_FILE: ReadonlySet<string> = new Set([
  "config-file",
  "version",
  "dry-run",
  "adopt-etcd-data",
  "adopt-all-at-once",
  "revert-to-etcd",
  "storage-engine",
  "audit-log",
  "join",
  "join-file",
]);

function exit(code: ExitCode, parts: Partial<Exit> = {}): Exit {
  return {
    kind: "exit",
    code,
    stdout: "",
    notices: [],
    ...parts,
    stderr: redact(parts.stderr ?? ""),
  };
}

function parseCommandLine(flags: FlagSet, input: ConfigInput): Exit | readonly string[] {
  try {
    return flags.parse(input.argv);
  } catch (error) {
    if (error instanceof HelpRequested) {
      return exit(ExitCode.success, { stdout: USAGE + formatHelp() });
    }
    if (!(error instanceof FlagSyntaxError)) throw error;
    const stderr = formatSyntaxError(error, { words: "", flags: [...FLAGS.values()] });
    return exit(ExitCode.usage, { stderr });
  }
}

function runningNotice(input: ConfigInput): ConfigNotice {
  return {
    level: "info",
    msg: "Running: ",
    fields: { args: ["kvorum", ...input.argv] },
  };
}

function verifyFailure(
  input: ConfigInput,
  reason: string,
  earlierNotices: readonly ConfigNotice[] = [],
): Exit {
  const notice = warn("failed to verify flags", { error: reason });
  return exit(ExitCode.failure, { notices: [runningNotice(input), ...earlierNotices, notice] });
}

/** Never throws on invalid operator input. */
export function parseConfig(input: ConfigInput): ConfigResult {
  if (input.argv[0] === "grpc-proxy") {
    return exit(ExitCode.failure, {
      stderr: "Error: kvorum grpc-proxy is not supported by this version\n",
    });
  }
  const flags = new FlagSet(FLAGS);
  const rest = parseCommandLine(flags, input);
  if ("kind" in rest) return rest;
  const stray = redactArguments(input.argv)[input.argv.length - rest.length];
  if (stray !== undefined) {
    const hint = flags.isSet("config") ? `: ${USE_CONFIG_FILE}` : "";
    const failure = verifyFailure(input, `${quote(stray)} is not a valid flag${hint}`);
    return { ...failure, isDryRun: asksForDryRun(input, flags) };
  }
  if (flags.get("version", "bool")) {
    return exit(ExitCode.success, { stdout: formatVersion(input.versions) });
  }
  return resolve(flags, input);
}

/** For callers that report errors themselves. Throws `ValueError`. */
export function requireConfig(input: ConfigInput): Config {
  const result = parseConfig(input);
  if (result.kind === "run") return result.config;
  const reason = result.notices.at(-1)?.fields["error"];
  throw new ValueError(typeof reason === "string" ? reason : result.stderr.split("\n", 1)[0]!);
}

function resolve(commandLine: FlagSet, input: ConfigInput): ConfigResult {
  const path = commandLine.get("config-file", "string") || (input.env["ETCD_CONFIG_FILE"] ?? "");
  const notices: ConfigNotice[] = [];
  const flags = path === "" ? commandLine : new FlagSet(FLAGS);
  try {
    const hasConfigFile = path !== "";
    let unknownKeys: readonly UnknownSetting[] = [];
    if (hasConfigFile) {
      const file = loadFile(flags, expandPath("config-file", path, input), input);
      notices.push(...file.notices);
      unknownKeys = file.unknownKeys;
      applyBesideFile(flags, commandLine, input.env);
      if (flags.get("dry-run", "bool")) notices.push(...ignoredBesideFile(commandLine, input.env));
    }
    const given = findJoinSource(commandLine, input.env, flags);
    const source = given && { ...given, file: expandPath("join-file", given.file, input) };
    const onCommandLine = hasConfigFile ? new Set<string>() : commandLine.setNames;
    if (!hasConfigFile) notices.push(...applyEnvironment(flags, input.env));
    applyLegacySettings(flags, onCommandLine);
    expandPaths(flags, input);
    notices.push(...normalizeRecipients(flags).map((message) => warn(message)));
    applyAutoJoinName(flags, input.hostName ?? "");
    const explicit = new Set(flags.setNames);
    const joinInput = { ...input, source, hasConfigFile };
    const { notices: joinNotices, ...joining } = input.resolveJoin(flags, joinInput);
    notices.push(...joinNotices);
    applyAutoJoinUrls(flags);
    const tlsMode = applyTlsMode(flags, input.readSaved, explicit);
    const config = { ...buildConfig(flags, hasConfigFile, joining), tlsMode };
    // etcd ignores this flag. A member that has data still starts, but none is created without the intended settings.
    // ETCD_CONFIG does not count, because startup scripts have variables of their own with that name.
    if (onCommandLine.has("config") && !/^(true|false|)$/.test(flags.getRaw("config") ?? "")) {
      if (input.exists?.(`${config.dataDir}/member`) !== true)
        throw new ValueError(USE_CONFIG_FILE);
      notices.push(warn(USE_CONFIG_FILE));
    }
    validateConfig(config, flags);
    const besideFile = hasConfigFile ? commandLine : undefined;
    const settings = { flags, besideFile, env: input.env, unknownKeys };
    return {
      kind: "run",
      config: { ...config, ignoredSecurity: findIgnoredSecurity(config, settings) },
      notices: [runningNotice(input), ...notices, ...configWarnings(config, flags)],
    };
  } catch (error) {
    return { ...exitForError(error, input, notices), isDryRun: asksForDryRun(input, flags) };
  }
}

/** An error may have ended parsing before the flag or its variable was reached. */
function asksForDryRun({ argv, env }: ConfigInput, flags: FlagSet): boolean {
  return (
    flags.get("dry-run", "bool") ||
    argv.some((argument) => /^--?dry-run(=(1|t|true))?$/i.test(argument)) ||
    /^(1|t|true)$/i.test(env[environmentName("dry-run")] ?? "")
  );
}

function loadFile(
  flags: FlagSet,
  path: string,
  input: ConfigInput,
): ReturnType<typeof applyConfigFile> {
  const file = { path, text: readTextFile(path, input.readFile) };
  const loaded: ConfigNotice = {
    level: "info",
    msg:
      "loaded server configuration, other configuration command line flags and " +
      "environment variables will be ignored if provided",
    fields: { path },
  };
  const { notices, unknownKeys } = applyConfigFile(flags, file, input.loadYaml());
  return { notices: [loaded, ...notices], unknownKeys };
}

/**
 * Unlike other flags, these apply beside a configuration file: a wrong engine cannot be changed later, actions that
 * were not audited cannot be recorded later, and a dry run or a conversion must not turn into an ordinary start.
 */
function applyBesideFile(file: FlagSet, commandLine: FlagSet, env: Environment): void {
  for (const name of ["dry-run", "adopt-etcd-data", "adopt-all-at-once", "revert-to-etcd"]) {
    const given = commandLine.getRaw(name) ?? env[environmentName(name)];
    if (given) file.set(name, given);
  }
  const values = {
    "storage-engine":
      commandLine.getRaw("storage-engine") || env["ETCD_STORAGE_ENGINE"] || undefined,
    // An empty flag turns off the audit log that the data directory has saved.
    "audit-log": commandLine.getRaw("audit-log") ?? (env["ETCD_AUDIT_LOG"] || undefined),
  };
  for (const [name, given] of Object.entries(values)) {
    if (given === undefined) continue;
    const inFile = file.get(name, "string");
    if (inFile !== "" && inFile !== given) {
      throw new ValueError(
        `--${name} is ${quote(given)}, but the configuration file has ${quote(inFile)}: remove one of them`,
      );
    }
    file.set(name, given);
  }
}

function ignoredBesideFile(commandLine: FlagSet, env: Environment): ConfigNotice[] {
  const names = [...FLAGS.keys()].filter((name) => !READ_BESIDE_FILE.has(name)).sort();
  const ignored = [
    ...names.filter((name) => commandLine.setNames.has(name)).map((name) => `--${name}`),
    ...names.map(environmentName).filter((variable) => env[variable]),
  ];
  if (ignored.length === 0) return [];
  return [warn(`ignored beside --config-file: ${ignored.join(", ")}; use the file instead`)];
}

function exitForError(
  error: unknown,
  input: ConfigInput,
  earlierNotices: readonly ConfigNotice[],
): Exit {
  if (error instanceof ValueError) return verifyFailure(input, error.message, earlierNotices);
  if (error instanceof FileUrlError) {
    return exit(ExitCode.failure, { stderr: `${error.message}\n` });
  }
  if (error instanceof ShadowedVariableError) {
    const fields = { "environment-variable": error.variable };
    return exit(ExitCode.failure, {
      notices: [{ level: "fatal", msg: error.message, fields }],
    });
  }
  throw error;
}

function flagWarnings(flags: FlagSet): ConfigNotice[] {
  const notices: ConfigNotice[] = [];
  for (const name of [...flags.setNames].sort()) {
    const flag = FLAGS.get(name);
    if (flag?.deprecation !== undefined) notices.push(warn(flag.deprecation));
    if (flag?.kind === "ignored") {
      notices.push(warn("flag is no longer supported - ignoring", { "flag-name": name }));
    }
    if (flag?.support === "noop" && flag.deprecation === undefined && !flags.isDefault(name)) {
      notices.push(warn("flag has no effect", { "flag-name": name }));
    }
  }
  return notices;
}

function raisedTimeoutNotices(config: Config, flags: FlagSet): ConfigNotice[] {
  return (["raft-read-timeout", "raft-write-timeout"] as const)
    .filter((name) => flags.get(name, "duration") !== config.flags[name])
    .map((name) => ({
      level: "info",
      msg: `${name} increased to minimum value: ${formatDurationMs(config.flags[name])}`,
      fields: {},
    }));
}

function configWarnings(config: Config, flags: FlagSet): ConfigNotice[] {
  const notices = [
    ...flagWarnings(flags),
    ...raisedTimeoutNotices(config, flags),
    ...tlsWarnings(config),
  ];
  if (config.authToken.kind === "jwt" && config.authToken.unknownOptions !== undefined) {
    notices.push(warn("unknown JWT options", { keys: config.authToken.unknownOptions }));
  }
  if (config.flags["discovery-fallback"] === "proxy") {
    notices.push(warn("flag has no effect", { "flag-name": "discovery-fallback" }));
  }
  if (config.name === "default") {
    notices.push(
      warn(
        "it isn't recommended to use default name, please set a value for --name. Note that " +
          "members which share a name may be taken for one another when they join",
        { name: config.name },
      ),
    );
  }
  if (flags.get("data-dir", "string") === "") {
    notices.push(warn("'data-dir' was empty; using default", { "data-dir": config.dataDir }));
  }
  const { "quota-backend-bytes": quota, "max-request-bytes": requestBytes } = config.flags;
  if (quota > LARGE_QUOTA_BYTES) {
    notices.push(
      warn("quota exceeds the recommended maximum", {
        "quota-size-bytes": quota,
        "quota-maximum-size-bytes": LARGE_QUOTA_BYTES,
      }),
    );
  }
  const [given, cost] = [flags.get("bcrypt-cost", "uint"), config.flags["bcrypt-cost"]];
  if (given !== cost) {
    notices.push(warn("invalid bcrypt cost; using default", { given, default: cost }));
  }
  if (requestBytes > LARGE_REQUEST_BYTES) {
    notices.push(
      warn("exceeded recommended request limit", {
        "max-request-bytes": requestBytes,
        "recommended-request-bytes": LARGE_REQUEST_BYTES,
      }),
    );
  }
  return notices;
}
