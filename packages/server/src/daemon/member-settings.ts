/** Converts the validated configuration into member settings. */
import { type AutoCompaction, parseCompaction } from "../config/auto-compaction.ts";
import type { Config } from "../config/config.ts";
import type { Env } from "../env/env.ts";
import { memoryBytesMax } from "../env/process-usage.ts";
import { assert } from "../lib/assert.ts";
import { parseInitialCluster } from "../lib/initial-cluster.ts";
import type { BootstrapOptions } from "../member/bootstrap/bootstrap.ts";
import type { MemberSettings } from "../member/member-options.ts";
import { memoryBudgets } from "./resource-limits.ts";
import { UrlResolver } from "./url-resolver.ts";

export function memberSettings(config: Config, walDirectory: string): MemberSettings {
  const isGateEnabled = (gate: string): boolean => config.featureGates.get(gate) === true;
  return {
    name: config.name,
    clientURLs: config.advertiseClientUrls.map((url) => url.text),
    tickMs: config.heartbeatMs,
    electionTicks: Math.floor(config.electionMs / config.heartbeatMs),
    preVote: config.preVote,
    leaderPriority: config.leaderPriority,
    strictReconfigCheck: config.strictReconfigCheck,
    snapshotCount: config.snapshotCount,
    catchupEntries: config.snapshotCatchupEntries,
    logBytesMax: memoryBudgets(memoryBytesMax()).raftLog,
    quotaBytes: config.quotaBackendBytes,
    txnOpsMax: config.maxTxnOps,
    requestBytesMax: config.maxRequestBytes,
    learnersMax: config.maxLearners,
    joinTimeoutMs: config.joinTimeoutMs,
    watchProgressIntervalMs: config.watchProgressNotifyMs,
    autoCompaction: autoCompaction(config),
    slowApplyMs: config.warningApplyMs,
    corruptionCheckMs: config.corruptCheckMs,
    compactionHashCheckMs: isGateEnabled("CompactHashCheck") ? config.compactHashCheckMs : 0,
    initialCorruptCheck: isGateEnabled("InitialCorruptCheck"),
    leaseCheckpoints: isGateEnabled("LeaseCheckpoint"),
    defragmentGainBytesMin: config.bootstrapDefragBytes,
    tokenTtlMs: config.authToken.ttlMs,
    usesCertificates: config.clientTls.clientCertAuth,
    forceNewCluster: config.forceNewCluster,
    historyRetentionMs: config.historyRetentionMs,
    historyBytesMax: config.historyMaxBytes,
    walDirectory,
  };
}

function autoCompaction(config: Config): AutoCompaction {
  const { autoCompactionMode: mode, autoCompactionRetention: retention } = config;
  const compaction = parseCompaction({ mode, retention });
  assert(compaction !== undefined, `--auto-compaction-retention=${retention} was not validated`);
  return compaction;
}

/** Throws ValueError with etcd's message if `--initial-cluster` is malformed. */
export function bootstrapOptions(
  config: Config,
  env: Env,
  fetchMembership: BootstrapOptions["fetchMembership"],
): BootstrapOptions {
  const { discovery, joined } = config;
  const resolver = new UrlResolver(env.clock);
  return {
    name: config.name,
    advertisePeerURLs: config.advertisePeerUrls.map((url) => url.text),
    initialCluster: parseInitialCluster(config.initialCluster),
    initialClusterState: config.initialClusterState,
    memberId: joined && BigInt(`0x${joined.memberId}`),
    dataDirectory: config.dataDir,
    initialClusterToken:
      discovery?.kind === "service" ? discovery.token : config.initialClusterToken,
    discover:
      discovery &&
      (async () => {
        const { discoverInitialMembers } = await import("../discovery/discover-initial-members.ts");
        return discoverInitialMembers(discovery, config, env);
      }),
    resolveUrl: (url) => resolver.resolve(url),
    fetchMembership,
  };
}
