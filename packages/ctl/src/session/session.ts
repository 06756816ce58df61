/**
 * Opens a session: the cluster client and the printer for the output format. Flags and environment variables
 * are validated in the same order as in etcdctl.
 */
import { type CallOptions, type Client, type ClientOptions, createClient } from "@kvorum/client";
import {
  chooseContexts,
  withContextDefaults,
  targetsOtherCluster,
} from "../contexts/choose-context.ts";
import { CtlError, SilentExit } from "../ctl-error.ts";
import { errorText } from "../error-text.ts";
import { ExitCode } from "../exit-codes.ts";
import { MILLISECOND } from "../go/duration.ts";
import {
  type CommandPath,
  type FlagSpec,
  inheritedFlags,
  isExtensionCommand,
} from "../grammar/command-spec.ts";
import { flagsFromEnvironment, variableOf } from "../grammar/environment.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Host } from "../host/host.ts";
import type { Printer } from "../printers/printer.ts";
import { choosePrinter } from "./choose-printer.ts";
import {
  authTokenSource,
  checkConnectionFlags,
  clientOptions,
} from "../connection/client-options.ts";
import { guardExplicitEndpoints, guardSession, recordClusterId } from "./write-guard.ts";

/** Environment variables of the watch command that do not correspond to a flag. */
const WATCH_VARIABLES = ["ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END"];

const CONFLICT =
  "conflicting environment variable is shadowed by corresponding command-line flag " +
  "(either unset environment variable or disable flag))";

export interface Session {
  /** The merged flags from the command line, the environment and the context. */
  readonly flags: FlagValues;
  /** Rejects if a read-only context would block a write. Call it before prompting or starting work. */
  readonly checkWritable: () => Promise<void>;
  readonly printer: Printer;
  readonly endpoints: readonly string[];
  readonly client: Client;
  /**
   * Creates an additional client for the same cluster, with its own connections. It is closed with the
   * session. `overrides` replaces options of the first client; `guard: undefined` exempts it from a read-only
   * context.
   */
  readonly createExtraClient: (overrides?: Partial<ClientOptions>) => Client;
  /** Runs an RPC with `--command-timeout`. */
  readonly call: <T>(rpc: (options: CallOptions) => Promise<T>) => Promise<T>;
}

export interface OpenSession extends Session {
  readonly close: () => void;
}

/** The global flags that have ETCDCTL_* variables. */
function etcdctlFlags(path: CommandPath): FlagSpec[] {
  return inheritedFlags(path).filter((flag) => flag.extension !== true);
}

/**
 * Merges in flags from the environment. If a flag is set both ways, etcdctl-compatible commands fail, and
 * Kvorum's own commands use the command-line flag.
 */
export async function withEnvironment(
  path: CommandPath,
  flags: FlagValues,
  host: Host,
): Promise<FlagValues> {
  const found = flagsFromEnvironment(etcdctlFlags(path), flags, host.env);
  const isExtension = isExtensionCommand(path);
  if (found.conflict === undefined ? found.unrecognized.length === 0 : isExtension) {
    return flags.with(found.values);
  }
  const { logLine } = await import("../host/log.ts");
  if (found.conflict !== undefined) {
    if (host.stderrIsTTY) {
      const text = `both ${found.conflict} and its flag are set; remove one of them`;
      throw new CtlError(ExitCode.error, text);
    }
    logLine(host, "fatal", CONFLICT, { "environment-variable": found.conflict });
    throw new SilentExit(ExitCode.error);
  }
  const isWatch = path.some((command) => command.name === "watch");
  for (const variable of found.unrecognized) {
    if (isWatch && WATCH_VARIABLES.some((name) => variable.startsWith(`${name}=`))) continue;
    const fields = { "environment-variable": variable };
    logLine(host, "warn", "unrecognized environment variable", fields);
  }
  return flags.with(found.values);
}

/** Prints every flag under the name of its variable, for `--debug`. */
function showFlags(path: CommandPath, flags: FlagValues, host: Host): void {
  const lines = etcdctlFlags(path).map((flag) => `${variableOf(flag.name)}=${flags.text(flag)}\n`);
  for (const line of lines.toSorted()) host.err(line);
}

/**
 * Creates a client and authenticates before the first RPC, so that a wrong password exits with
 * `ExitCode.badConnection`. The client requests a new token when a server rejects the old one.
 */
async function createAuthenticatedClient(options: ClientOptions): Promise<Client> {
  const { authToken: source } = options;
  if (source === undefined) return createClient(options);
  let first: Promise<string | undefined> | undefined;
  const authToken = (client: Client): Promise<string | undefined> => {
    const token = first ?? source(client);
    first = undefined;
    return token;
  };
  const client = createClient({ ...options, authToken });
  try {
    first = source(client);
    await first;
    return client;
  } catch (error) {
    client.close();
    throw new CtlError(ExitCode.badConnection, errorText(error), { cause: error });
  }
}

/** Opens a client for another cluster. The caller must close it. `prompt` is shown if the password is missing. */
export async function openClient(flags: FlagValues, host: Host, prompt: string): Promise<Client> {
  const authToken = await authTokenSource(flags, host, prompt);
  return createAuthenticatedClient(await clientOptions(flags, host, authToken));
}

/**
 * Runs `work` with a client for a destination cluster that it will modify. Rejects immediately if a read-only
 * context protects that cluster.
 */
export async function withDestination<T>(
  flags: FlagValues,
  host: Host,
  prompt: string,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const contexts = chooseContexts(flags, host.env);
  const options = await clientOptions(flags, host, await authTokenSource(flags, host, prompt));
  // The current context describes the source cluster, so check every saved context against the destination.
  const writes = await guardExplicitEndpoints(
    { ...contexts, others: contexts.all ?? [] },
    options,
    flags,
    host,
  );
  const client = await createAuthenticatedClient({ ...options, guard: writes.guard });
  try {
    await writes.checkWritable(client).catch((error: unknown) => {
      // Ignore connection errors: `work` may wait for the cluster to come up, and the guard then checks its first
      // write.
      if (error instanceof CtlError) throw error;
    });
    return await work(client);
  } finally {
    writes.close();
    client.close();
  }
}

/** Throws CtlError or SilentExit with etcdctl's exit status for each error. */
export async function openSession(
  path: CommandPath,
  cliFlags: FlagValues,
  host: Host,
): Promise<OpenSession> {
  const ownFlags = await withEnvironment(path, cliFlags, host);
  const contexts = chooseContexts(ownFlags, host.env);
  const context = contexts.applied;
  const flags = context === undefined ? ownFlags : withContextDefaults(ownFlags, context);
  const debug = flags.bool("debug");
  if (debug) showFlags(path, flags, host);
  checkConnectionFlags(flags);
  const authToken = await authTokenSource(flags, host);
  const printer = await choosePrinter(path, cliFlags, flags);
  const unguarded = await clientOptions(flags, host, authToken);
  if (unguarded.endpoints.length === 0) {
    throw new CtlError(ExitCode.badConnection, "etcdclient: no available endpoints");
  }
  const isRedirected = context !== undefined && targetsOtherCluster(ownFlags, context);
  if (isRedirected) {
    const { checkConflict } = await import("../contexts/conflict.ts");
    await checkConflict({ context, cliFlags, flags, options: unguarded }, host);
  }
  // The overriding endpoints may belong to a cluster that a read-only context protects.
  const guardOf = isRedirected && !context.isReadOnly ? guardExplicitEndpoints : guardSession;
  const writes = await guardOf(contexts, unguarded, flags, host);
  const options = { ...unguarded, guard: writes.guard };
  const client = await createAuthenticatedClient(options);
  if (context?.isReadOnly === true && !isRedirected) await recordClusterId(context, client, host);
  const timeoutMs = flags.number("command-timeout") / MILLISECOND;
  const others: Client[] = [];
  return {
    flags,
    checkWritable: () => writes.checkWritable(client),
    printer,
    endpoints: options.endpoints,
    client,
    createExtraClient: (overrides) => {
      const other = createClient({ ...options, ...overrides });
      others.push(other);
      return other;
    },
    call: (rpc) => rpc({ timeoutMs }),
    close: () => {
      writes.close();
      for (const each of [client, ...others]) each.close();
    },
  };
}
