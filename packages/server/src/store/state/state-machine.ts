/**
 * All replicated state (keys, leases, users, membership, alarms), held in memory and backed by one store. It
 * changes only when log entries are applied, and is replaced entirely by a Raft snapshot or a live restore. It owns
 * that replacement: it hands out the backend only as a `ReplaceableBackend`, and switches all state at once.
 */
import type { Protection, RestorePoint } from "@kvorum/proto";
import { AuthStore } from "../auth/auth-store.ts";
import { GrantLog } from "../auth/grant-log.ts";
import { RequestPermissions } from "../auth/request-permissions.ts";
import { SimpleTokens } from "../auth/simple-tokens.ts";
import { type Position, writeCheckpointPosition } from "./checkpoint-position.ts";
import type { Clock, Log } from "../../base/env/env.ts";
import {
  HistoryStore,
  type HistoryStoreOptions,
  type CompactionMarks,
} from "../history/segments/history-store.ts";
import type { HistoryLimits } from "../history/segments/segments.ts";
import { Purges } from "../history/segments/purges.ts";
import { RevisionMetaStore } from "../history/revision-meta/revision-meta-store.ts";
import { Invitations } from "./invitations.ts";
import { LeaseClock } from "../lease/lease-clock.ts";
import { Lessor } from "../lease/lessor.ts";
import { CorruptionError } from "../../base/lib/corruption-error.ts";
import { Cluster } from "../membership/cluster.ts";
import {
  finishedCompactKey,
  readCompactRevision,
  scheduledCompactKey,
} from "../mvcc/compaction/compact-marks.ts";
import type { IndexImageOptions } from "../mvcc/index/image-policy.ts";
import type { IndexLoader } from "../mvcc/index/restore.ts";
import { LONG_WRITE_KEYS_MIN } from "../mvcc/txn/long-write.ts";
import { ReplaceableBackend, StoreReplacedError } from "../mvcc/replaceable-backend.ts";
import { Store } from "../mvcc/store.ts";
import { Scheduler } from "../../base/scheduler/scheduler.ts";
import {
  createConfState,
  type Entry,
  type SnapshotMetadata,
} from "../../consensus/raft/messages.ts";
import type { AppliedState, Backend, FrozenView } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import type { StagedStore } from "../storage/store-dir.ts";
import { isTrafficRule } from "./traffic-rules.ts";
import { ClusterSettings } from "./cluster-settings.ts";
import { AlarmStore } from "./alarm-store.ts";
import { decodeApplied, encodeApplied } from "./applied.ts";
import { BackupStore } from "./backup-store.ts";
import { LogHash } from "./log-hash.ts";
import { readRestorePoint, recordRestoredTerm } from "./restore-point.ts";
import { RestoreStore } from "./restore-store.ts";
import { ResultTable } from "./write-results/result-table.ts";
import { YieldingView } from "./yielding-view.ts";

export interface StateMachineOptions {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly leaseTtlSecondsMin: number;
  /** True if the leader checkpoints remaining lease TTLs. Default false. */
  readonly leaseCheckpoints?: boolean | undefined;
  /** An unused token expires after this time. Default 5 minutes. */
  readonly tokenTtlMs?: number | undefined;
  /** Writes that visit at least this many keys span multiple event-loop iterations. Default `LONG_WRITE_KEYS_MIN`. */
  readonly longDeleteKeysMin?: number | undefined;
  /** Where the key index is persisted. Without a persisted index, startup reads the metadata of every key. */
  readonly images?: IndexImageOptions;
  readonly cacheBytesMax?: number | undefined;
  /** Where and for how long compacted versions are retained. By default they are discarded. */
  readonly history?: HistorySettings;
  readonly log?: Log;
  readonly onFatal: (error: unknown) => void;
}

export type HistorySettings = Pick<HistoryStoreOptions, "fs" | "directory" | "deflate"> &
  HistoryLimits;

interface SwitchOptions {
  /** The new store's key index, if it has been loaded ahead of time. */
  readonly index?: IndexLoader | undefined;
  /** Called as soon as the new state is in use. */
  readonly onReplaced?: () => void;
}

const TOKEN_TTL_MS = 5 * 60 * 1000;

/**
 * A backend paired with its applied log position, so that a checkpoint of one backend never records the
 * position of another.
 */
interface LiveBackend {
  readonly backend: ReplaceableBackend;
  /** The last entry applied, and the membership after it. */
  applied: SnapshotMetadata;
}

export class StateMachine {
  readonly scheduler: Scheduler;
  readonly logHash: LogHash = new LogHash();
  readonly writeResults: ResultTable;
  readonly lessor: Lessor;
  readonly leaseClock: LeaseClock;
  /** Tokens of authenticated users. They are replicated through the log but not included in snapshots. */
  readonly tokens: SimpleTokens;
  readonly history: HistoryStore | undefined;
  readonly #options: StateMachineOptions;
  #live: LiveBackend;
  #activation: Promise<void> = Promise.resolve();
  #applyFailure: Error | undefined;
  #store!: Store;
  #cluster!: Cluster;
  #alarms!: AlarmStore;
  #auth!: AuthStore;
  #grants!: GrantLog;
  #permissions!: RequestPermissions;
  #revisionMeta!: RevisionMetaStore;
  #purges!: Purges;
  #invitations!: Invitations;
  #settings!: ClusterSettings;
  #backup!: BackupStore;
  #restores!: RestoreStore;
  #restorePoint: RestorePoint | undefined;

  private constructor(
    options: StateMachineOptions,
    backend: ReplaceableBackend,
    lessor: Lessor,
    leaseClock: LeaseClock,
  ) {
    this.#options = options;
    this.scheduler = new Scheduler(options.clock);
    this.lessor = lessor;
    this.leaseClock = leaseClock;
    const { clock, tokenTtlMs: ttlMs = TOKEN_TTL_MS } = options;
    this.tokens = new SimpleTokens({ clock, ttlMs });
    this.writeResults = new ResultTable(clock.monotonicMs() * 1e6);
    this.#live = this.#attachBackend(backend);
    this.history = this.#createHistory(options);
  }

  #createHistory({ history, clock, log }: StateMachineOptions): HistoryStore | undefined {
    if (history === undefined) return undefined;
    const { retentionMs, bytesMax, ...files } = history;
    const limits = (): HistoryLimits => {
      const { historyRetentionMs, historyBytesMax } = this.#settings.values;
      return {
        retentionMs: historyRetentionMs ?? retentionMs,
        bytesMax: historyBytesMax ?? bytesMax,
      };
    };
    const parts = { revisionMeta: () => this.#revisionMeta, purges: () => this.#purges };
    const storeBytes = (): Promise<number> => this.backend.sizeBytes().catch(() => 0);
    return new HistoryStore({ ...files, limits, ...parts, storeBytes, clock, log });
  }

  /** Loads the state of the backend's last checkpoint. */
  static async load(options: StateMachineOptions): Promise<StateMachine> {
    const backend = new ReplaceableBackend(options.backend);
    const { clock, leaseTtlSecondsMin: minTtlSeconds } = options;
    const { leaseCheckpoints: checkpoints = false } = options;
    const leaseClock = new LeaseClock({ clock, minTtlSeconds });
    const lessor = await Lessor.open({ backend, clock: leaseClock, minTtlSeconds, checkpoints });
    const state = new StateMachine(options, backend, lessor, leaseClock);
    state.#cluster = await Cluster.load(backend);
    state.#alarms = await AlarmStore.load(backend);
    state.#setAuth(await AuthStore.load(backend));
    state.#grants = await GrantLog.load(backend, state.#auth);
    checkRecordCounts(backend, state);
    state.#revisionMeta = await RevisionMetaStore.load(backend);
    state.#loadRecords(backend);
    // Open the store last: it may immediately resume a compaction, and nothing can be loaded after that.
    state.#store = await Store.open({
      backend,
      clock,
      scheduler: state.scheduler,
      leases: lessor,
      history: state.history,
      cacheBytesMax: options.cacheBytesMax,
      ...(options.images !== undefined && { images: options.images }),
      freeze: (of) => state.#freeze(of),
      log: options.log,
      onFatal: options.onFatal,
    });
    state.#inferMinRelease();
    return state;
  }

  get clock(): Clock {
    return this.#options.clock;
  }

  get longDeleteKeysMin(): number {
    return this.#options.longDeleteKeysMin ?? LONG_WRITE_KEYS_MIN;
  }

  get backend(): ReplaceableBackend {
    return this.#live.backend;
  }

  get store(): Store {
    return this.#store;
  }

  get cluster(): Cluster {
    return this.#cluster;
  }

  get alarms(): AlarmStore {
    return this.#alarms;
  }

  get auth(): AuthStore {
    return this.#auth;
  }

  /** Since when each user can read which keys. */
  get grants(): GrantLog {
    return this.#grants;
  }

  get permissions(): RequestPermissions {
    return this.#permissions;
  }

  /** The time and author of each revision. */
  get revisionMeta(): RevisionMetaStore {
    return this.#revisionMeta;
  }

  /** The key ranges whose history has been purged. */
  get purges(): Purges {
    return this.#purges;
  }

  get invitations(): Invitations {
    return this.#invitations;
  }

  /** Cluster-wide settings, which override each member's flags. */
  get settings(): ClusterSettings {
    return this.#settings;
  }

  /** The prefixes under which one request may delete only so many keys. */
  get protections(): { readonly all: readonly Protection[] } {
    return { all: this.#settings.rules.protections };
  }

  get backup(): BackupStore {
    return this.#backup;
  }

  get restores(): RestoreStore {
    return this.#restores;
  }

  get restorePoint(): RestorePoint | undefined {
    return this.#restorePoint;
  }

  /** Call after raising the revision as a restore does. */
  loadRestorePoint(): void {
    this.#restorePoint = readRestorePoint(this.backend);
  }

  /** The applied index with its revision, and the current time. */
  get position(): Position {
    const timeMs = Math.floor(this.clock.wallMs());
    const { index } = this.applied;
    const stamp = this.logHash.covers(index) ? this.logHash.stamp : undefined;
    return { index, revision: this.#store.currentRevision, timeMs, ...(stamp && { stamp }) };
  }

  get applied(): SnapshotMetadata {
    return this.#live.applied;
  }

  /** Call once the member has accepted its data directory. Compactions are blocked until then. */
  startHistory(): void {
    const { state, compacted } = this.#store;
    void this.history?.start(state, compactionMarks(this.backend), compacted);
  }

  tick(nowMs: number): void {
    this.leaseClock.tick();
    this.tokens.tick(nowMs);
  }

  /** A rescue forks the log, so neither the backup timelines nor the write IDs of the old cluster may continue. */
  onRescue(): void {
    this.backup.abandonTimelines();
    this.writeResults.endEpoch();
  }

  /** Call after applying each entry. */
  setApplied(applied: SnapshotMetadata, entry: Entry): void {
    this.logHash.append(entry);
    if (recordRestoredTerm(this.backend, this.applied.term, entry.term)) this.loadRestorePoint();
    this.#live.applied = applied;
  }

  /**
   * Persists all applied state together with its log position, and returns that position. Returns undefined
   * if the backend was replaced in the meantime.
   */
  async checkpoint(): Promise<SnapshotMetadata | undefined> {
    const live = this.#live;
    let written = live.applied;
    try {
      await live.backend.checkpoint(() => {
        written = live.applied;
        return this.#onCheckpointStart();
      });
    } catch (error) {
      if (!(error instanceof StoreReplacedError)) throw error;
    }
    return live === this.#live ? written : undefined;
  }

  /** Call when an apply fails. The state may hold part of the entry, which must not become durable. */
  refuseCheckpoints(failure: Error): void {
    this.#applyFailure = failure;
  }

  /** Called synchronously when a checkpoint of the live backend starts. Records written here are included in it. */
  #onCheckpointStart(): AppliedState {
    if (this.#applyFailure !== undefined) throw this.#applyFailure;
    const { backend, applied } = this.#live;
    saveRecordCounts(backend, this);
    this.#revisionMeta.save();
    this.logHash.save(backend);
    this.writeResults.save(backend, applied.index);
    if (this.#backup.timeline !== undefined) writeCheckpointPosition(backend, this.position);
    return encodeApplied(applied);
  }

  /**
   * Takes a checkpoint and returns a view of exactly that state, to be read in time slices. The caller must close it.
   */
  freeze(): Promise<FrozenView> {
    return this.#freeze(this.backend);
  }

  /** Like `freeze`, for a disk that cannot be written. It copies the changes since the last checkpoint instead. */
  freezeInMemory(): FrozenView {
    const view = this.backend.pendingView(() => this.#onCheckpointStart());
    return new YieldingView(view, this.clock, this.scheduler);
  }

  async #freeze(backend: Backend): Promise<FrozenView> {
    const view = await backend.frozenView(() => this.#onCheckpointStart());
    return new YieldingView(view, this.clock, this.scheduler);
  }

  /** Resolves when the store in use is also the one that a restart would open. Rejects if a switch failed. */
  get activated(): Promise<void> {
    return this.#activation;
  }

  /**
   * Replaces the state with the contents of a staged store, and removes the old store. No entries may be applied
   * until `activated` resolves.
   */
  switchTo(staged: Pick<StagedStore, "activate">, options: SwitchOptions = {}): Promise<void> {
    let switching!: Promise<void>;
    this.#activation = new Promise((resolve, reject) => {
      switching = staged.activate((backend) => this.replace(backend, options), resolve);
      switching.then(resolve, reject);
    });
    // The caller handles the same error.
    this.#activation.catch(() => undefined);
    return switching;
  }

  /**
   * The in-memory part of `switchTo`. Readers see the old state until everything is loaded. Resolves when the old
   * backend has no readers, and leaves it open.
   */
  async replace(replacement: Backend, { index, onReplaced }: SwitchOptions = {}): Promise<void> {
    const backend = new ReplaceableBackend(replacement);
    const cluster = await Cluster.load(backend);
    const alarms = await AlarmStore.load(backend);
    const auth = await AuthStore.load(backend);
    const grants = await GrantLog.load(backend, auth);
    const revisionMeta = await RevisionMetaStore.load(backend);
    const leases = await this.lessor.load(backend);
    let retired: Promise<void> | undefined;
    const onSwitch = (): void => {
      retired = this.#live.backend.retire();
      this.#live = this.#attachBackend(backend);
      leases.adopt();
      this.resetHistory(backend);
      this.#cluster = cluster;
      this.#alarms = alarms;
      this.#setAuth(auth);
      this.#grants = grants;
      this.#revisionMeta = revisionMeta;
      this.#loadRecords(backend);
      this.#inferMinRelease();
      checkRecordCounts(backend, this);
      // The entries covered by the snapshot may have deleted users or changed passwords.
      this.tokens.invalidateAll();
      onReplaced?.();
    };
    await this.#store.restore(backend, leases, onSwitch, index);
    await retired;
  }

  /** Discards the history, because `replacement` does not continue it. */
  resetHistory(replacement: Backend): void {
    this.history?.reset(replacement, compactionMarks(replacement));
  }

  /**
   * Earlier builds did not record the minimum release that their log required. Infers it from the stored settings and
   * invitations, because a member that does not support those would diverge.
   */
  #inferMinRelease(): void {
    if (this.#settings.rawValues.size > 0) this.#cluster.requireCapability("settings");
    // A store that was restored from a backup has the rules, but not the record of what they need.
    if ([...this.#settings.rawValues.keys()].some(isTrafficRule)) {
      this.#cluster.requireCapability("traffic-rules");
    }
    if (this.#invitations.all.length > 0) this.#cluster.requireCapability("invitations");
  }

  #loadRecords(backend: Backend): void {
    this.#purges = new Purges(backend);
    this.#invitations = new Invitations(backend);
    this.#settings = new ClusterSettings(backend);
    this.#backup = new BackupStore(backend);
    this.#restores = new RestoreStore(backend);
    this.loadRestorePoint();
  }

  #setAuth(auth: AuthStore): void {
    const keysOf = (id: bigint): Iterable<string> => this.lessor.get(id)?.keys ?? [];
    this.#auth = auth;
    this.#permissions = new RequestPermissions({ auth, getLeaseKeys: keysOf });
  }

  #attachBackend(backend: ReplaceableBackend): LiveBackend {
    backend.onFatal(this.#options.onFatal);
    const applied = loadAppliedPosition(backend);
    this.logHash.load(backend, applied.index);
    this.writeResults.load(backend, applied.index);
    return { backend, applied };
  }
}

function compactionMarks(backend: Backend): CompactionMarks {
  const finished = Math.max(0, readCompactRevision(backend, finishedCompactKey) ?? 0);
  const scheduled = Math.max(finished, readCompactRevision(backend, scheduledCompactKey) ?? 0);
  return { finished, scheduled };
}

function loadAppliedPosition(backend: Backend): SnapshotMetadata {
  const applied = backend.loadApplied();
  return applied === undefined
    ? { index: 0, term: 0, confState: createConfState() }
    : decodeApplied(applied);
}

const KEY = Buffer.from("census");

interface RecordCountSource {
  readonly lessor: Pick<Lessor, "size">;
  readonly cluster: Pick<Cluster, "size" | "removedCount">;
  readonly alarms: Pick<AlarmStore, "size">;
  readonly auth: Pick<AuthStore, "userCount" | "roleCount">;
}

function formatCounts({ lessor, cluster, alarms, auth }: RecordCountSource): string {
  return [
    `leases ${lessor.size}`,
    `members ${cluster.size}`,
    `removed ${cluster.removedCount}`,
    `alarms ${alarms.size}`,
    `users ${auth.userCount}`,
    `roles ${auth.roleCount}`,
  ].join(", ");
}

/**
 * Every checkpoint records the number of leases, members, alarms, users and roles, so that missing records can be
 * detected. Checksums cannot reveal a missing record, and the storage engine neither verifies its blocks nor reports
 * the unreadable ones that it skips.
 *
 * Call synchronously when a checkpoint starts. `source` is undefined if the counts are unknown.
 */
export function saveRecordCounts(
  backend: Pick<Backend, "put" | "delete">,
  source: RecordCountSource | undefined,
): void {
  if (source === undefined) backend.delete(buckets.meta, KEY);
  else backend.put(buckets.meta, KEY, Buffer.from(formatCounts(source)));
}

/** Checks the state loaded from the last checkpoint. Throws `CorruptionError` if a count differs. */
function checkRecordCounts(backend: Pick<Backend, "get">, source: RecordCountSource): void {
  const stored = backend.get(buckets.meta, KEY);
  const found = formatCounts(source);
  if (stored === undefined || Buffer.from(stored).equals(Buffer.from(found))) return;
  const reason = `found ${found}; expected ${Buffer.from(stored).toString()}`;
  throw new CorruptionError("the store", "the last checkpoint", reason);
}
