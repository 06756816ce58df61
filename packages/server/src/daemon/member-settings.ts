/** Converts the validated configuration into member settings. */
import { resolve } from "node:path";
import { lookUpOne } from "@kvorum/proto/net";
import { type AutoCompaction, parseCompaction } from "../base/lib/auto-compaction.ts";
import type { Config } from "../config/config.ts";
import type { Clock, Env } from "../base/env/env.ts";
import { memoryBytesMax } from "../base/env/process-usage.ts";
import { sleep } from "../base/env/sleep.ts";
import { assert } from "../base/lib/assert.ts";
import { parseInitialCluster } from "../base/lib/initial-cluster.ts";
import { parseUrl } from "../base/lib/member-url.ts";
import type { BootstrapSettings } from "../member/bootstrap/bootstrap.ts";
import type { MemberSettings } from "../member/member-options.ts";
import { fixedBudgets } from "../member/memory/fixed-budgets.ts";

/** Segments are preallocated, and a rehearsal may share its disk with a member. */
const REHEARSAL_WAL_SEGMENT_BYTES = 2 * 1024 * 1024;

export function getWalDirectory({ flags, dataDir }: Config): string {
  return flags["wal-dir"] === "" ? resolve(dataDir, "member", "wal") : resolve(flags["wal-dir"]);
}

export function memberSettings(
  config: Config,
  walDirectory: string,
  isRehearsal = false,
): MemberSettings {
  const { flags } = config;
  const budgets = fixedBudgets(memoryBytesMax(config.memoryLimit));
  const isGateEnabled = (gate: string): boolean => flags["feature-gates"].get(gate) === true;
  return {
    flags,
    name: config.name,
    clientURLs: flags["advertise-client-urls"].map((url) => url.text),
    tickMs: flags["heartbeat-interval"],
    electionTicks: Math.floor(flags["election-timeout"] / flags["heartbeat-interval"]),
    preVote: flags["pre-vote"],
    leaderPriority: flags["leader-priority"],
    strictReconfigCheck: flags["strict-reconfig-check"],
    snapshotCount: flags["snapshot-count"],
    catchupEntries: flags["snapshot-catchup-entries"],
    logBytesMax: budgets.raftLog,
    cacheBytesMax: budgets.cache,
    eventBytesMax: budgets.reads,
    walSegmentBytes: isRehearsal ? REHEARSAL_WAL_SEGMENT_BYTES : budgets.walSegment,
    quotaBytes: flags["quota-backend-bytes"],
    txnOpsMax: flags["max-txn-ops"],
    requestBytesMax: flags["max-request-bytes"],
    watchProgressIntervalMs: flags["watch-progress-notify-interval"],
    autoCompaction: autoCompaction(config),
    corruptionCheckMs: flags["corrupt-check-time"],
    compactionHashCheckMs: isGateEnabled("CompactHashCheck") ? flags["compact-hash-check-time"] : 0,
    initialCorruptCheck: isGateEnabled("InitialCorruptCheck"),
    leaseCheckpoints: isGateEnabled("LeaseCheckpoint"),
    tokenTtlMs: config.authToken.ttlMs,
    usesCertificates: config.clientTls.clientCertAuth,
    forceNewCluster: flags["force-new-cluster"],
    walDirectory,
  };
}

export function autoCompaction({ flags }: Config): AutoCompaction {
  const { "auto-compaction-mode": mode, "auto-compaction-retention": retention } = flags;
  const compaction = parseCompaction({ mode, retention });
  assert(compaction !== undefined, `--auto-compaction-retention=${retention} was not validated`);
  return compaction;
}

/** Throws ValueError with etcd's message if `--initial-cluster` is malformed. */
export function bootstrapOptions(config: Config, env: Env): BootstrapSettings {
  const { discovery, joined, flags } = config;
  const resolver = new UrlResolver(env.clock);
  return {
    name: config.name,
    isReadReplica: flags["read-replica"],
    advertisePeerURLs: config.peerUrls,
    initialCluster: parseInitialCluster(flags["initial-cluster"]),
    initialClusterState: flags["initial-cluster-state"] === "existing" ? "existing" : "new",
    memberId: joined && BigInt(`0x${joined.memberId}`),
    dataDirectory: config.dataDir,
    initialClusterToken:
      discovery?.kind === "service" ? discovery.token : flags["initial-cluster-token"],
    discover:
      discovery &&
      (async () => {
        const { discoverInitialMembers } = await import(
          "../features/discovery/discover-initial-members.ts"
        );
        return discoverInitialMembers(discovery, config, env);
      }),
    resolveUrl: (url) => resolver.resolve(url),
  };
}

/** A host's DNS record may appear only some time after the host starts. */
const WAIT_MS_MAX = 30_000;
const RETRY_MS = 1_000;

/** Rejects when the host has no address. */
export type LookUp = (host: string) => Promise<string>;

/** Resolves the host names in peer URLs to IP addresses. */
export class UrlResolver {
  readonly #clock: Clock;
  readonly #lookUp: LookUp;
  readonly #resolved = new Map<string, Promise<string>>();

  constructor(clock: Clock, lookUp: LookUp = lookUpOne) {
    this.#clock = clock;
    this.#lookUp = lookUp;
  }

  /**
   * Returns the URL with its host replaced by an IP address. The URL is returned unchanged for a unix socket,
   * or if the name does not resolve within 30 seconds.
   */
  resolve(url: string): Promise<string> {
    return this.#resolved.getOrInsertComputed(url, () => this.#resolve(url));
  }

  async #resolve(url: string): Promise<string> {
    const { hostname, port, scheme, socketPath } = parseUrl(url);
    if (socketPath !== "") return url;
    const endMs = this.#clock.monotonicMs() + WAIT_MS_MAX;
    while (this.#clock.monotonicMs() < endMs) {
      try {
        return `${scheme}://${await this.#lookUp(hostname)}:${port}`;
      } catch {
        await sleep(this.#clock, RETRY_MS);
      }
    }
    return url;
  }
}
