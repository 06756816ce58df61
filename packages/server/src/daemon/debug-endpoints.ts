/** The `/debug/` endpoints on the client ports. `--enable-pprof` and the `debug` log level enable additional ones. */
import type { ComparedSetting } from "@kvorum/proto";
import type { Config } from "../config/config.ts";
import type { Env } from "../env/env.ts";
import { readProcessUsage } from "../env/process-usage.ts";
import type { DocumentSource } from "../http/client-http.ts";
import { RecentRequests } from "../http/recent-requests.ts";
import type { Member } from "../member/member.ts";
import type { Interceptor } from "../rpc/interceptor.ts";
import { debugVars } from "./debug-vars.ts";

export interface DebugEndpoints {
  readonly documents: ReadonlyMap<string, DocumentSource>;
  /** Interceptors that run before the API's own. */
  readonly interceptors: readonly Interceptor[];
}

export async function createDebugEndpoints(
  member: Member,
  { config, env }: { readonly config: Config; readonly env: Env },
): Promise<DebugEndpoints> {
  const isDebug = env.log.enabled("debug");
  const settings = (): Readonly<Record<string, string>> => ({
    ...effectiveSettings(config),
    ...member.settings.clusterValues,
  });
  const documents = new Map<string, DocumentSource>([
    ["/debug/vars", () => debugVars(readProcessUsage(), member.core.node.status(), settings())],
  ]);
  if (config.enablePprof || isDebug) {
    // Loaded lazily to keep startup fast when it is not needed.
    const { pprofDocuments } = await import("../http/pprof.ts");
    for (const [path, source] of pprofDocuments(env.clock)) documents.set(path, source);
  }
  if (!isDebug) return { documents, interceptors: [] };
  const requests = new RecentRequests(env.clock);
  documents.set("/debug/requests", (query) => requests.read(query));
  return { documents, interceptors: [requests] };
}

type ComparedValues = Readonly<Record<ComparedSetting, string | number | boolean>>;

/**
 * The effective values of the settings that members compare with each other, keyed by flag name, regardless
 * of whether they come from flags, environment variables, a file or the defaults.
 */
function effectiveSettings(config: Config): Readonly<Record<string, string>> {
  const { clientTls } = config;
  const compared: ComparedValues = {
    "auth-token": config.authToken.kind,
    "auto-compaction-mode": config.autoCompactionMode,
    "auto-compaction-retention": config.autoCompactionRetention,
    "client-cert-auth": clientTls.clientCertAuth || clientTls.trustedCaFile !== "",
    "election-timeout": config.electionMs,
    "heartbeat-interval": config.heartbeatMs,
    "history-max-bytes": config.historyMaxBytes,
    "history-retention": `${config.historyRetentionMs / 1000}s`,
    "max-request-bytes": config.maxRequestBytes,
    "max-txn-ops": config.maxTxnOps,
    "quota-backend-bytes": config.quotaBackendBytes,
  };
  const listenUrls = config.listenClientUrls.map(({ text }) => text).join(",");
  return {
    ...Object.fromEntries(Object.entries(compared).map(([name, value]) => [name, String(value)])),
    // Not compared. Included because it shows who can reach the member.
    "listen-client-urls": listenUrls,
  };
}
