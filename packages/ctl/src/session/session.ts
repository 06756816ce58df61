/**
 * Opens a session: the cluster client and the printer for the output format. Flags and environment variables
 * are validated in the same order as in etcdctl.
 */
import type { CallOptions, Client, ClientOptions } from "@kvorum/client";
import { hideEndpointPasswords, hideUrlPasswords, isTransient } from "@kvorum/proto";
import { getScope } from "../advice/invocation-scope.ts";
import {
  chooseContexts,
  type ContextSelection,
  withContextDefaults,
  targetsOtherCluster,
} from "../contexts/choose-context.ts";
import type { Context } from "../contexts/context-file.ts";
import { chooseMembers } from "../contexts/member-choice.ts";
import type { RemovalNotice } from "../contexts/removal-notice.ts";
import { expectedCluster } from "../contexts/expected-cluster.ts";
import { commandError, CtlError, SilentExit } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import {
  type CommandPath,
  type FlagSpec,
  inheritedFlags,
  isExtensionCommand,
} from "../grammar/command-spec.ts";
import {
  applyVariables,
  describeIgnored,
  findConflict,
  findUnrecognized,
  toEnvName,
} from "../grammar/environment.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import { logLine, logWarning } from "../io/log.ts";
import type { Printer } from "../printers/printer.ts";
import { createAuthenticatedClient, createClientWithRetries } from "./authenticated-client.ts";
import { type ContextRoute, type OwnEndpoints, routeContext } from "./context-route.ts";
import type { Connection, ConnectionCache } from "./connection-cache.ts";
import { choosePrinter } from "./choose-printer.ts";
import {
  checkConnectionFlags,
  clientOptions,
  readAuthentication,
} from "../connection/client-options.ts";
import type { Login } from "../connection/token-source.ts";
import { guardExplicitEndpoints, guardSession, recordClusterId } from "./write-guard.ts";

/** These commands diagnose a cluster that may be unable to issue a token, which takes a quorum. */
const DIAGNOSTIC_COMMANDS = [
  "status",
  "doctor",
  "ui",
  "cluster rescue",
  "cluster exec",
  "member ok-to-stop",
];

/** These commands need a quorum only for a password login. */
const MEMBER_LOCAL_COMMANDS = [
  "top",
  "client list",
  "client kill",
  "block set",
  "block unset",
  "block list",
  "limit list",
];

const REMOVING_COMMANDS = ["member remove", "member replace", "member prune"];

/** These global flags do not affect the connection. */
const PER_COMMAND_FLAGS = ["write-out", "output", "hex", "yes", "command-timeout"];

const ENV_CONFLICT_MESSAGE =
  "conflicting environment variable is shadowed by corresponding command-line flag " +
  "(either unset environment variable or disable flag))";

export interface Session {
  /** The merged flags from the command line, the environment and the context. */
  readonly flags: FlagValues;
  /** Rejects if a read-only context would block a write. Call it before prompting or starting work. */
  readonly checkWritable: () => Promise<void>;
  readonly printer: Printer;
  readonly endpoints: readonly string[];
  /** Set if `endpoints` also has members that a context has learned. */
  readonly own?: OwnEndpoints | undefined;
  /** Reports whether a context has added one of `endpoints` to those that the user chose. */
  readonly isLearned?: Connection["isLearned"];
  /** The password or token, for requests that cannot use the client. */
  readonly login?: Login | undefined;
  /** Reports whether a call to the endpoint fails with `clusterIdMismatch` if that belongs to another cluster. */
  readonly verifies?: (endpoint: string) => boolean;
  readonly openProbe?: Connection["openProbe"];
  readonly client: Client;
  /**
   * Creates an additional client for the same cluster, with its own connections. It is closed with the session.
   * `overrides` replaces options of the first client; `guard: undefined` exempts it from a read-only context.
   */
  readonly createExtraClient: (overrides?: Partial<ClientOptions>) => Client;
  /** Runs an RPC with `--command-timeout`. */
  readonly call: <T>(rpc: (options: CallOptions) => Promise<T>) => Promise<T>;
}

export interface OpenSession extends Session {
  readonly close: () => void;
  /** Like `close`, but returns the connection to its cache. The command must have left no call running. */
  readonly release: () => void;
}

/** The global flags that have ETCDCTL_* variables. */
function etcdctlFlags(path: CommandPath): FlagSpec[] {
  return inheritedFlags(path).filter((flag) => flag.extension !== true);
}

/** The environments whose problems have been reported, so that a shell reports them once. */
const checkedEnvironments = new WeakSet<NodeJS.ProcessEnv>();

function warnAboutVariables(path: CommandPath, io: Io): void {
  const { env } = io;
  if (checkedEnvironments.has(env)) return;
  checkedEnvironments.add(env);
  for (const name of findUnrecognized(path, env)) {
    // etcdctl logs the value too. A mistyped variable may hold a secret.
    const showsValue = !io.stderrIsTTY && /^ETCDCTL_(?!.*(?:PAS|PW|USE|TOK|JWT))/.test(name);
    const value = hideUrlPasswords(hideEndpointPasswords(env[name] ?? ""));
    const variable = showsValue ? `${name}=${value}` : name;
    logWarning(io, "unrecognized environment variable", { "environment-variable": variable });
  }
  if (path[0].isDropIn !== true) {
    for (const text of describeIgnored(path, env)) logWarning(io, text);
  }
}

/**
 * Merges in flags from the environment. If a flag is also set by etcdctl's variable, etcdctl-compatible commands fail,
 * and Kvorum's own commands use the command-line flag.
 */
export function withEnvironment(path: CommandPath, flags: FlagValues, io: Io): FlagValues {
  const conflict = findConflict(path, flags, io.env);
  if (conflict === undefined) warnAboutVariables(path, io);
  else if (!isExtensionCommand(path)) {
    if (io.stderrIsTTY) {
      throw commandError(`both ${conflict} and its flag are set; remove one of them`);
    }
    logLine(io, "fatal", ENV_CONFLICT_MESSAGE, { "environment-variable": conflict });
    throw new SilentExit(ExitCode.error);
  }
  return applyVariables(path, flags, io.env);
}

const SECRET_PARTS: Readonly<Record<string, RegExp>> = {
  password: /.+/s,
  "auth-jwt-token": /.+/s,
  user: /(?<=:).+/s,
};

/** Prints every flag under the name of its variable, for `--debug`. */
function printFlags(path: CommandPath, flags: FlagValues, io: Io): void {
  const lines = etcdctlFlags(path).map((flag) => {
    const secret = SECRET_PARTS[flag.name];
    const text = secret === undefined ? flags.text(flag) : flags.text(flag).replace(secret, "***");
    return `${toEnvName(flag.name)}=${text}\n`;
  });
  for (const line of lines.toSorted()) io.err(line);
}

function explainLoginFailure(error: unknown, commandName: string, io: Io): never {
  const cause = error instanceof CtlError ? error.cause : undefined;
  if (isTransient(cause) && MEMBER_LOCAL_COMMANDS.includes(commandName)) {
    io.err(
      "A password login needs a quorum. If the cluster has none, use --cert and --key instead of --user.\n",
    );
  }
  throw error;
}

/**
 * Opens a client for another cluster, which `context` describes if it is set. The caller must close it. `prompt` is shown
 * if the password is missing.
 */
export async function openClient(
  flags: FlagValues,
  io: Io,
  prompt: string,
  context?: Context,
): Promise<Client> {
  const { authToken } = await readAuthentication(flags, io, prompt);
  const options = await clientOptions(flags, io, authToken);
  const route =
    context !== undefined && flags.string("discovery-srv") === ""
      ? routeContext({ context, choice: "any", options, flags }, io)
      : undefined;
  const settings = { ...route, timeoutMs: flags.milliseconds("command-timeout") };
  return (await createAuthenticatedClient({ ...options, ...route?.options }, settings)).client;
}

/**
 * Runs `work` with a client for a destination cluster that it will modify. Rejects immediately if a read-only
 * context protects that cluster.
 */
export async function withDestination<T>(
  flags: FlagValues,
  io: Io,
  prompt: string,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const contexts = chooseContexts(flags, io.env);
  const { authToken } = await readAuthentication(flags, io, prompt);
  const options = await clientOptions(flags, io, authToken);
  // The current context describes the source cluster, so check every saved context against the destination.
  const writeGuard = await guardExplicitEndpoints(
    { ...contexts, others: contexts.all ?? [] },
    options,
    flags,
    io,
  );
  const { client } = await createAuthenticatedClient(
    { ...options, guard: writeGuard.guard },
    { timeoutMs: flags.milliseconds("command-timeout") },
  );
  try {
    await writeGuard.checkWritable(client).catch((error: unknown) => {
      // Ignore connection errors: `work` may wait for the cluster to come up, and the guard then checks its first
      // write.
      if (error instanceof CtlError) throw error;
    });
    return await work(client);
  } finally {
    writeGuard.close();
    client.close();
  }
}

interface Target {
  readonly commandName: string;
  readonly contexts: ContextSelection;
  /** The flags from the command line and the environment. */
  readonly flagsWithEnv: FlagValues;
  /** The context fills in the settings that `flagsWithEnv` leaves unset. */
  readonly flags: FlagValues;
}

/** Returns undefined if the command does not depend on what a context has learned. */
function chooseRoute(
  { commandName, contexts: { applied: context, named }, flagsWithEnv, flags }: Target,
  options: ClientOptions,
  io: Io,
): ContextRoute | undefined {
  if (context === undefined || flags.string("discovery-srv") !== "") return undefined;
  if (!flagsWithEnv.changed("endpoints")) {
    const choice = chooseMembers(commandName, flags);
    const isDiagnostic = DIAGNOSTIC_COMMANDS.includes(commandName);
    // An unattended job could otherwise back up old members for months.
    const surveysMembers = commandName === "snapshot save";
    return routeContext({ context, choice, options, flags, isDiagnostic, surveysMembers }, io);
  }
  // `checkConflict` decides on the endpoints that the user combines with a named context.
  if (named !== undefined && targetsOtherCluster(flagsWithEnv, named)) return undefined;
  const hasOwnLogin = flagsWithEnv.changed("user") || flagsWithEnv.changed("auth-jwt-token");
  if (options.authToken === undefined || hasOwnLogin) return undefined;
  return routeContext({ context, choice: "explicit", options, flags }, io);
}

async function createRemovalNotice(
  { commandName, contexts: { all = [] }, flags }: Target,
  io: Io,
): Promise<RemovalNotice | undefined> {
  if (all.length === 0 || !REMOVING_COMMANDS.includes(commandName)) return undefined;
  return new (await import("../contexts/removal-notice.ts")).RemovalNotice(all, flags, io);
}

function describeEndpoints(
  client: Client,
  { endpoints, authToken }: ClientOptions,
  route: ContextRoute | undefined,
): Pick<Connection, "getEndpoints" | "getOwn" | "isLearned" | "isIntact" | "verifies"> {
  return {
    getEndpoints: route?.getEndpoints ?? (() => endpoints),
    getOwn: route?.getOwn,
    isLearned: (endpoint) => route !== undefined && !endpoints.includes(endpoint),
    isIntact: route?.isIntact ?? (() => client.endpoints.join() === [...new Set(endpoints)].join()),
    verifies: (endpoint) =>
      route?.isVerified() === true || (authToken !== undefined && !endpoints.includes(endpoint)),
  };
}

/** A backup job should take longer rather than fail, and its only endpoint may be a load balancer. */
function chooseFactory(
  { commandName }: Target,
  { endpoints }: ClientOptions,
): typeof createAuthenticatedClient {
  const retries = commandName === "snapshot save" && endpoints.length === 1;
  return retries ? createClientWithRetries : createAuthenticatedClient;
}

async function connect(
  target: Target,
  authentication: Awaited<ReturnType<typeof readAuthentication>>,
  io: Io,
): Promise<Connection> {
  const { commandName, contexts, flagsWithEnv, flags } = target;
  const context = contexts.applied;
  const { login, authToken } = authentication;
  const baseOptions = await clientOptions(flags, io, authToken);
  if (baseOptions.endpoints.length === 0) {
    throw new CtlError(ExitCode.badConnection, "etcdclient: no available endpoints");
  }
  const hasEndpointOverride = context !== undefined && targetsOtherCluster(flagsWithEnv, context);
  if (hasEndpointOverride) {
    const { checkConflict } = await import("../contexts/conflict.ts");
    await checkConflict({ context, cliFlags: flagsWithEnv, flags, options: baseOptions }, io);
  }
  // The overriding endpoints may belong to a cluster that a read-only context protects.
  const createGuard =
    hasEndpointOverride && !context.isReadOnly ? guardExplicitEndpoints : guardSession;
  const writeGuard = await createGuard(contexts, baseOptions, flags, io);
  const isDiagnostic = DIAGNOSTIC_COMMANDS.includes(commandName);
  const timeoutMs = flags.milliseconds("command-timeout");
  // A diagnosis reports endpoints of other clusters by itself.
  const cluster =
    isDiagnostic || baseOptions.endpoints.length === 1
      ? {}
      : expectedCluster(hasEndpointOverride ? undefined : context, baseOptions, timeoutMs, io);
  const route = chooseRoute(target, baseOptions, io);
  const notice = await createRemovalNotice(target, io);
  const onMembers: ClientOptions["onMembers"] = (...list) => {
    notice?.onMembers(...list);
    route?.options.onMembers?.(...list);
  };
  // A roll can resume through other members than the given ones.
  const isPatient = isDiagnostic || commandName === "cluster roll";
  const { client, createExtra } = await chooseFactory(target, baseOptions)(
    { ...baseOptions, ...cluster, ...route?.options, onMembers, guard: writeGuard.guard },
    {
      patienceMs: isPatient ? flags.milliseconds("dial-timeout") : undefined,
      timeoutMs,
      ...route,
    },
  ).catch((error: unknown) => explainLoginFailure(error, commandName, io));
  route?.start(client);
  notice?.start(client, createExtra({ onWait: undefined }), timeoutMs);
  if (context?.isReadOnly === true && !hasEndpointOverride) {
    await recordClusterId(context, client, io);
  }
  const checkWritable = (): Promise<void> => writeGuard.checkWritable(client);
  const close = (): void => {
    route?.close();
    notice?.close();
    writeGuard.close();
    client.close();
  };
  return {
    ...describeEndpoints(client, baseOptions, route),
    ...(login && { login }),
    client,
    openProbe: async (endpoint) => {
      const { Probe } = await import("../contexts/probe.ts");
      return new Probe({ ...baseOptions, authToken: undefined }, endpoint);
    },
    createExtra,
    checkWritable,
    close,
  };
}

/** Returns a text that is equal for commands that can share a connection. */
function connectionKey(
  path: CommandPath,
  { commandName, contexts, flags, flagsWithEnv }: Target,
): string {
  const settings = (path[0].persistentFlags ?? []).filter(
    ({ name }) => !PER_COMMAND_FLAGS.includes(name),
  );
  return JSON.stringify([
    DIAGNOSTIC_COMMANDS.includes(commandName),
    contexts.applied && [chooseMembers(commandName, flags), flagsWithEnv.changed("endpoints")],
    [contexts.applied, contexts.current].map((context) => [context?.name, context?.isReadOnly]),
    settings.map((flag) => flags.text(flag)),
  ]);
}

function toSession(
  connection: Connection,
  flags: FlagValues,
  printer: Printer,
  release: () => void,
): OpenSession {
  const { login, client, checkWritable } = connection;
  const timeoutMs = flags.milliseconds("command-timeout");
  const renewsTimeout = !flags.changed("command-timeout");
  const others: Client[] = [];
  let isClosed = false;
  const end = (endConnection: () => void): void => {
    if (!isClosed) endConnection();
    isClosed = true;
    for (const other of others.splice(0)) other.close();
  };
  return {
    flags,
    checkWritable,
    printer,
    endpoints: connection.getEndpoints(),
    own: connection.getOwn?.(),
    isLearned: connection.isLearned,
    login,
    verifies: connection.verifies,
    openProbe: connection.openProbe,
    client,
    createExtraClient: (overrides) => {
      const extraClient = connection.createExtra(overrides);
      // An interrupted command must not reach the cluster through a new client.
      if (isClosed) extraClient.close();
      else others.push(extraClient);
      return extraClient;
    },
    call: (rpc) => rpc({ timeoutMs, renewsTimeout }),
    close: () => end(connection.close),
    release: () => end(release),
  };
}

/**
 * Throws CtlError or SilentExit with etcdctl's exit status for each error. The session uses the logins of `cache`, and
 * with `isShared` its connections too. A shared connection reports to the `io` of the command that opened it.
 */
export async function openSession(
  path: CommandPath,
  cliFlags: FlagValues,
  io: Io,
  {
    cache,
    isShared = false,
  }: { readonly cache?: ConnectionCache | undefined; readonly isShared?: boolean } = {},
): Promise<OpenSession> {
  const flagsWithEnv = withEnvironment(path, cliFlags, io);
  const contexts = chooseContexts(flagsWithEnv, io.env);
  const context = contexts.applied;
  const flags = context === undefined ? flagsWithEnv : withContextDefaults(flagsWithEnv, context);
  const hasAlternatives = (contexts.all?.length ?? 0) > 1;
  getScope().context = context && { name: context.name, hasAlternatives };
  const commandName = path
    .slice(1)
    .map(({ name }) => name)
    .join(" ");
  const target = { commandName, contexts, flagsWithEnv, flags };
  // A removal starts with a fresh member list.
  const shared = isShared && !REMOVING_COMMANDS.includes(commandName) ? cache : undefined;
  const key = shared === undefined ? "" : connectionKey(path, target);
  const finish = (printer: Printer, connection: Connection): OpenSession =>
    toSession(connection, flags, printer, () =>
      shared ? shared.release(key, connection) : connection.close(),
    );
  if (shared?.has(key)) return finish(await choosePrinter(path, cliFlags, flags), shared.take(key));
  for (const warning of contexts.warnings ?? []) io.err(warning);
  if (flags.bool("debug")) printFlags(path, flags, io);
  checkConnectionFlags(flags);
  const authentication = await (cache?.authenticate(flags, io) ?? readAuthentication(flags, io));
  const printer = await choosePrinter(path, cliFlags, flags);
  return finish(printer, await connect(target, authentication, io));
}
