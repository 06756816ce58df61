/**
 * Selects the guard that blocks writes to the cluster of a read-only context. If there is no such context, no guard is
 * loaded and no RPC is sent.
 */
import type { Client, ClientOptions } from "@kvorum/client";
import type { ContextSelection } from "../contexts/choose-context.ts";
import type { Context } from "../contexts/context-file.ts";
import type { WriteGuard } from "../contexts/read-only.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";

const UNGUARDED: WriteGuard = {
  guard: undefined,
  checkWritable: () => Promise.resolve(),
  close: () => undefined,
};

const isReadOnly = (context: Context | undefined): context is Context =>
  context?.isReadOnly === true;

/**
 * Returns the guard for a client whose endpoints did not come from a context. It checks the named context,
 * the current context and `others`.
 */
export async function guardExplicitEndpoints(
  { named, current, others = [] }: ContextSelection & { readonly others?: readonly Context[] },
  options: ClientOptions,
  flags: FlagValues,
  io: Io,
): Promise<WriteGuard> {
  const readOnly = [...new Set([named, current, ...others])].filter(isReadOnly);
  if (readOnly.length === 0 || flags.bool("allow-changes")) return UNGUARDED;
  const permitted = named?.isReadOnly === false ? named : undefined;
  const { ClusterWriteGuard } = await import("../contexts/cluster-write-guard.ts");
  return new ClusterWriteGuard({ readOnly, permitted }, options, flags, io);
}

/**
 * Returns the guard for a session's client. A writable context permits writes even if another context for the
 * same cluster is read-only.
 */
export async function guardSession(
  contexts: ContextSelection,
  options: ClientOptions,
  flags: FlagValues,
  io: Io,
): Promise<WriteGuard> {
  const { applied } = contexts;
  if (applied === undefined) return guardExplicitEndpoints(contexts, options, flags, io);
  if (!applied.isReadOnly || flags.bool("allow-changes")) return UNGUARDED;
  return (await import("../contexts/read-only.ts")).rejectAllWrites(applied.name);
}

/**
 * Records the cluster ID of a read-only context in the background, until the client closes. The saved ID may be missing or
 * stale: the cluster may have been down when the context was added, or restored from a snapshot since.
 */
export async function recordClusterId(context: Context, client: Client, io: Io): Promise<void> {
  const { cacheClusterId } = await import("../contexts/cluster-id-cache.ts");
  void client.cluster.identify().then(
    ({ clusterId }) => cacheClusterId(io.env, context, clusterId),
    () => undefined, // The command itself reports an unreachable cluster.
  );
}
