/**
 * A command that names a context but uses endpoints that the context does not list. This is allowed if the endpoints
 * are other members of the context's cluster.
 *
 * Endpoints from the environment must appear in that cluster's member list. Their cluster ID is not enough, because any
 * server can claim an ID and unrelated clusters may share one. Endpoints from `--endpoints` are deliberate and may be
 * tunnels, so they are rejected only if their cluster ID differs.
 */
import type { ClientOptions } from "@kvorum/client";
import { EtcdErrors, hasStatus } from "@kvorum/proto";
import { badArguments, type CtlError } from "../ctl-error.ts";
import { formatError } from "../format-error.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import { clientOptions } from "../connection/client-options.ts";
import { hasAddress, isLocal } from "./address.ts";
import { withContextEndpoints, contextEndpoints, ENDPOINT_FLAGS } from "./choose-context.ts";
import type { Context } from "./context-file.ts";
import { readCachedId } from "./cluster-id-cache.ts";
import { readRecord, withLearnedEndpoints } from "./member-record.ts";
import { credentialsFromVariables } from "./credentials.ts";
import { leadsToCluster } from "./leads-to-cluster.ts";
import { probeAny } from "./probe.ts";

export interface Conflict {
  readonly context: Context;
  /** The command-line flags only. */
  readonly cliFlags: FlagValues;
  /** The flags merged with the environment and the context. */
  readonly flags: FlagValues;
  /** The options that the command would connect with. */
  readonly options: ClientOptions;
}

/** Returns the context's endpoints and the client URLs of its cluster's members. */
async function fetchClusterAddresses(conflict: Conflict, io: Io): Promise<readonly string[]> {
  const { context, flags, options } = conflict;
  const contextOptions = await clientOptions(
    withContextEndpoints(flags, withLearnedEndpoints(io.env, context)),
    io,
    options.authToken,
  );
  const timeoutMs = flags.milliseconds("command-timeout");
  const members = await probeAny(contextOptions, (probe) => probe.members(timeoutMs));
  const urls = members.flatMap(({ clientURLs }) => clientURLs);
  // Trust advertised loopback URLs only if the cluster runs on this host, not behind a tunnel or on another host.
  const isOnThisHost = contextOptions.endpoints.some(
    (address) => isLocal(address) && hasAddress(urls, address),
  );
  return [...contextOptions.endpoints, ...urls.filter((url) => isOnThisHost || !isLocal(url))];
}

function conflictError({ context, cliFlags }: Conflict, reason: string): CtlError {
  const sources = ENDPOINT_FLAGS.filter((name) => cliFlags.changed(name))
    .map((name) => cliFlags.sourceOf(name))
    .join(" and ");
  const contextSource = cliFlags.sourceOf("context");
  const text = cliFlags.changed("context")
    ? `${sources} and ${contextSource}=${context.name} conflict: ${reason}; remove one of them`
    : `${sources} and the current context ${context.name} conflict: ${reason}; use --context='' to ignore the context`;
  return badArguments(text);
}

const noMemberMessage = (endpoint: string): string =>
  `the context's cluster has no member at ${endpoint}`;

function describeFailure(failure: unknown): string {
  const errors: readonly unknown[] = failure instanceof AggregateError ? failure.errors : [failure];
  const isTimeout = (error: unknown): boolean =>
    hasStatus(error, EtcdErrors.contextCanceled, EtcdErrors.contextDeadlineExceeded);
  const specific = errors.find((error) => !isTimeout(error));
  return specific === undefined ? "no response" : formatError(specific);
}

/** Returns undefined if no endpoint responds. Sends no password. */
async function fetchClusterId(
  options: ClientOptions,
  timeoutMs: number,
): Promise<bigint | undefined> {
  const anonymous = { ...options, authToken: undefined };
  const identity = probeAny(anonymous, (probe) => probe.identify(timeoutMs));
  return (await identity.catch(() => undefined))?.clusterId;
}

async function checkClusterId(conflict: Conflict, io: Io): Promise<void> {
  const { context, flags, options } = conflict;
  const contextOptions = await clientOptions(
    withContextEndpoints(flags, withLearnedEndpoints(io.env, context)),
    io,
    undefined,
  );
  const timeoutMs = flags.milliseconds("dial-timeout");
  const expected =
    (await fetchClusterId(contextOptions, timeoutMs)) ?? readCachedId(io.env, context);
  if (expected === undefined) return;
  const ids = await Promise.all(
    options.endpoints.map((address) =>
      fetchClusterId({ ...options, endpoints: [address] }, timeoutMs),
    ),
  );
  const recorded = readRecord(io.env, context)?.clusterId;
  const mismatch = options.endpoints.find(
    (_, i) => (ids[i] ?? expected) !== expected && ids[i]?.toString(16) !== recorded,
  );
  if (mismatch !== undefined) throw conflictError(conflict, noMemberMessage(mismatch));
}

/** Throws CtlError if the endpoints do not belong to the context's cluster. */
export async function checkConflict(conflict: Conflict, io: Io): Promise<void> {
  const findUnknown = (known: readonly string[]): string | undefined =>
    conflict.options.endpoints.find((endpoint) => !hasAddress(known, endpoint));
  const unlisted = findUnknown(contextEndpoints(conflict.context));
  if (unlisted === undefined) return;
  if (conflict.cliFlags.isGiven("endpoints")) return checkClusterId(conflict, io);
  // Reading the member list takes a login, and credentials from variables belong to the endpoints from variables.
  if (credentialsFromVariables(conflict.cliFlags).length > 0) {
    const { context, flags, options } = conflict;
    const tls = ["cacert", "cert", "key"]
      .filter((name) => flags.changed(name))
      .map((name) => [name, flags.string(name)] as const);
    const cluster = { ...context, flags: new Map([...tls, ...context.flags]) };
    if (!(await leadsToCluster(options.endpoints, cluster, flags, io))) {
      throw conflictError(
        conflict,
        `${unlisted} does not respond as a member of the context's cluster`,
      );
    }
  }
  const known = await fetchClusterAddresses(conflict, io).catch((error: unknown) => {
    const reason = `the context does not list ${unlisted}, and its cluster cannot confirm it`;
    throw conflictError(conflict, `${reason} (${describeFailure(error)})`);
  });
  const mismatch = findUnknown(known);
  if (mismatch === undefined) return;
  throw conflictError(conflict, noMemberMessage(mismatch));
}
