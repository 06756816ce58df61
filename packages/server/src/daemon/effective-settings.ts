/**
 * The effective values of the settings that members compare with each other, keyed by flag name, regardless
 * of whether they come from flags, environment variables, a file or the defaults.
 */
import type { ComparedSetting } from "@kvorum/proto";
import type { Config } from "../config/config.ts";

type Values = Readonly<Record<ComparedSetting, string | number | boolean>>;

export function effectiveSettings(config: Config): Readonly<Record<string, string>> {
  const { clientTls } = config;
  const compared: Values = {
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
  const listening = config.listenClientUrls.map(({ text }) => text).join(",");
  return {
    ...Object.fromEntries(Object.entries(compared).map(([name, value]) => [name, String(value)])),
    // Not compared. Included because it shows who can reach the member.
    "listen-client-urls": listening,
  };
}
