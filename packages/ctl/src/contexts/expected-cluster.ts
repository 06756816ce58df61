/** Keeps the commands of a context on one cluster, even if one of its endpoints leads to another. */
import type { ClientOptions } from "@kvorum/client";
import type { Io } from "../io/io.ts";
import { warnOnce } from "../io/log.ts";
import {
  cacheClusterId,
  readCachedId,
  readForeignIds,
  updateForeignIds,
} from "./cluster-id-cache.ts";
import type { Context } from "./context-file.ts";
import { ForeignWarnings } from "./foreign-warnings.ts";

/** Returns the client options with which a context remembers other clusters from one command to the next. */
export function foreignClusters(
  context: Context,
  env: NodeJS.ProcessEnv,
): Pick<ClientOptions, "foreignClusterIds" | "onForeignCluster"> {
  return {
    foreignClusterIds: readForeignIds(env, context),
    onForeignCluster: (id) => updateForeignIds(env, context, (ids) => [...ids, id]),
  };
}

/**
 * Returns the client options that select the cluster and warn of other clusters. A context's endpoints vote in every
 * command until all have reported the same ID, which is then cached. Other endpoints have no record, so the first decides.
 */
export function expectedCluster(
  context: Context | undefined,
  options: ClientOptions,
  timeoutMs: number,
  io: Io,
): Partial<ClientOptions> {
  const { endpoints } = options;
  const cachedId = context && readCachedId(io.env, context, "all");
  const source = context === undefined ? "--endpoints" : `context ${context.name}`;

  const warn = warnOnce(io);
  const warnings = new ForeignWarnings({ options, timeoutMs, warn });
  const others = context && foreignClusters(context, io.env);
  let previousId = cachedId;
  const onClusterId: ClientOptions["onClusterId"] = (id, reported) => {
    const own = id.toString(16);
    if (previousId !== undefined && previousId !== id) {
      warn(
        `the cluster ID has changed from ${previousId.toString(16)} to ${own}, as after a restore`,
      );
    }
    previousId = id;
    const foreign = [...reported].filter(([, other]) => other !== id);
    for (const [endpoint, other] of foreign) {
      warnings.add(
        { id, endpoints },
        endpoint,
        `${endpoint} belongs to cluster ${other.toString(16)}, not to ${own}; remove it from ${source}`,
      );
    }
    if (context === undefined) return;
    if (others?.foreignClusterIds?.includes(id) === true) {
      updateForeignIds(io.env, context, (ids) => ids.filter((other) => other !== id));
    }
    if (endpoints.every((endpoint) => reported.get(endpoint) === id)) {
      cacheClusterId(io.env, context, id, "all");
    } else if (cachedId !== undefined && (cachedId !== id || foreign.length > 0)) {
      cacheClusterId(io.env, context, undefined, "all");
    }
  };
  // Every endpoint has reported the cached ID, so any of them can bring a restored cluster.
  const restore = cachedId !== undefined && { isRestored: () => true };
  return { clusterId: context && (cachedId ?? "majority"), onClusterId, ...restore, ...others };
}
