import type { ClientOptions, TlsOptions, NoLeaderError, UnreachableError } from "@kvorum/client";
import { badArguments } from "../ctl-error.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import type { LoadedTls } from "./read-tls-options.ts";
import type { Login } from "./token-source.ts";

/** Rejects empty file names. Runs before any other check. */
export function checkConnectionFlags(flags: FlagValues): void {
  for (const name of ["cert", "key", "cacert"]) {
    if (flags.string(name) === "" && flags.changed(name)) {
      throw badArguments(`empty string is passed to --${name} option`);
    }
  }
}

export function isTlsEnabled(flags: FlagValues): boolean {
  const hasFiles = ["cert", "key", "cacert"].some((name) => flags.string(name) !== "");
  return hasFiles || !flags.bool("insecure-transport") || flags.bool("insecure-skip-tls-verify");
}

export async function tlsOptions(flags: FlagValues): Promise<LoadedTls | undefined> {
  if (!isTlsEnabled(flags)) return undefined;
  const options = await (await import("./read-tls-options.ts")).readTlsOptions(flags);
  // SRV records can be forged, so server certificates must be valid for the discovery domain unless
  // --insecure-discovery is set.
  const domain = flags.bool("insecure-discovery") ? "" : flags.string("discovery-srv");
  return domain === "" ? options : { ...options, serverName: domain };
}

/** A command such as `watch` or `lock` may run for longer than its certificate is valid. */
async function renewableTlsOptions(flags: FlagValues): Promise<TlsOptions | undefined> {
  const options = await tlsOptions(flags);
  if (options === undefined) return undefined;
  const { rereadTlsFiles } = await import("./read-tls-options.ts");
  return { ...options, isValidated: true, getCertificates: () => rereadTlsFiles(flags) };
}

/** Reads the credentials and creates their token source. Prompts for the password if only a user is given. */
export async function readAuthentication(
  flags: FlagValues,
  io: Io,
  prompt = "Password: ",
): Promise<{ readonly login?: Login; readonly authToken?: ClientOptions["authToken"] }> {
  if (flags.string("user") === "" && flags.string("auth-jwt-token") === "") return {};
  const { readLogin, createTokenSource } = await import("./token-source.ts");
  const login = await readLogin(flags, io, prompt);
  return login === undefined ? {} : { login, authToken: createTokenSource(login, flags) };
}

/** Returns the client's RPC logger for `--debug`. */
async function createDebugLog(flags: FlagValues, io: Io): Promise<ClientOptions["log"]> {
  if (!flags.bool("debug")) return undefined;
  const { logLine } = await import("../io/log.ts");
  return (level, message, fields) =>
    logLine(io, level === "warn" ? "warn" : "info", message, fields);
}

/** Returns the endpoints discovered through `--discovery-srv`, falling back to `--endpoints`. */
async function resolveEndpoints(
  flags: FlagValues,
  io: Io,
  hasCredentials: boolean,
): Promise<readonly string[]> {
  if (flags.string("discovery-srv") !== "") {
    const { discoverEndpoints } = await import("./discover-endpoints.ts");
    const discovered = await discoverEndpoints(flags, io, {
      hasCredentials,
      hasTls: isTlsEnabled(flags),
    });
    if (discovered.length > 0) return discovered;
  }
  return flags.strings("endpoints").map((endpoint) => endpoint.trim());
}

export async function clientOptions(
  flags: FlagValues,
  io: Io,
  authToken: ClientOptions["authToken"],
): Promise<ClientOptions> {
  const endpoints = await resolveEndpoints(flags, io, authToken !== undefined);
  return {
    endpoints,
    givenEndpoints: endpoints,
    // With a random start, successive commands could write to different clusters.
    balancing: "ordered",
    tls: await renewableTlsOptions(flags),
    keepaliveTimeMs: flags.milliseconds("keepalive-time"),
    keepaliveTimeoutMs: flags.milliseconds("keepalive-timeout"),
    maxSendBytes: flags.number("max-request-bytes") || undefined,
    // Node.js renews the window when half of it is used, so this matches the 16 MiB of Go's client.
    receiveWindowBytes: 32 * 1024 * 1024,
    maxRecvBytes: flags.number("max-recv-bytes") || undefined,
    authToken,
    failFast: true,
    onWait: new WaitNotice(io, flags.milliseconds("command-timeout")).update,
    log: await createDebugLog(flags, io),
  };
}

type Cause = UnreachableError | NoLeaderError;

const NOTICE_DELAY_MS = 1000;

/**
 * Reports why a command is waiting. On a TTY, the notice is printed after one second. Otherwise it is logged one second
 * after `--command-timeout` elapses.
 */
class WaitNotice {
  readonly #io: Io;
  readonly #delayMs: number;
  #timer: NodeJS.Timeout | undefined;
  #cause: Cause | undefined;
  #notified = false;

  constructor(io: Io, commandTimeoutMs: number) {
    this.#io = io;
    this.#delayMs = NOTICE_DELAY_MS + (io.stderrIsTTY ? 0 : commandTimeoutMs);
  }

  /** `cause` is undefined when the command resumes or has finished. */
  readonly update = (cause: Cause | undefined): void => {
    this.#cause = cause;
    if (cause === undefined) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
    } else if (!this.#notified) {
      this.#timer ??= setTimeout(() => void this.#notify(), this.#delayMs).unref();
    }
  };

  async #notify(): Promise<void> {
    const { message = "" } = this.#cause ?? {};
    this.#notified = true;
    if (this.#io.stderrIsTTY) return this.#io.err(`${message}; retrying\n`);
    const { logLine } = await import("../io/log.ts");
    return logLine(this.#io, "warn", "waiting for the cluster", { error: message });
  }
}
