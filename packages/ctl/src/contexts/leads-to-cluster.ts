/** Decides whether credentials for a context's cluster may go to other endpoints. It sends no password or token. */
import { clientOptions } from "../connection/client-options.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import { hasAddress } from "./address.ts";
import { contextEndpoints, isDowngrade, withContextConnectionFlags } from "./choose-context.ts";
import { ContextCluster } from "./context-cluster.ts";
import type { Context } from "./context-file.ts";
import { withLearnedEndpoints } from "./member-record.ts";
import { Probe } from "./probe.ts";

/** Resolves to true if one of the endpoints belongs to the cluster, and none to another. `flags` supplies the timeouts. */
export async function leadsToCluster(
  endpoints: readonly string[],
  context: Context,
  flags: FlagValues,
  io: Io,
): Promise<boolean> {
  if (isDowngrade(endpoints, context)) return false;
  const options = await clientOptions(withContextConnectionFlags(flags, context), io, undefined);
  const learned = contextEndpoints(withLearnedEndpoints(io.env, context));
  const cluster = new ContextCluster(context, flags, io);
  const timeoutMs = flags.milliseconds("command-timeout");
  const matches = endpoints.map(async (endpoint) => {
    using probe = new Probe(options, endpoint.trim());
    try {
      return await cluster.matches({ probe, identity: () => probe.identify(timeoutMs) });
    } catch {
      return hasAddress(learned, endpoint) ? "probably" : "unknown";
    }
  });
  const results = await Promise.all(matches).finally(() => cluster.close());
  return !results.includes("no") && results.some((match) => match !== "unknown");
}
