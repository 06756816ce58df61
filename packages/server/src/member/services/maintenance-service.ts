/** Serves per-member maintenance requests: status, hashes, snapshot files, leader transfer and defragmentation. */
import {
  AlarmRequest_AlarmAction,
  type AlarmMember,
  type AlarmRequest,
  AlarmResponse,
  AlarmType,
  DowngradeInfo,
  EtcdError,
  EtcdErrors,
  getExact,
  GrpcCode,
  type HashKVRequest,
  HashKVResponse,
  HashResponse,
  quorumSize,
  ResponseHeader,
  setExact,
  StatusResponse,
} from "@kvorum/proto";
import type { GetCaller } from "../../store/auth/caller.ts";
import {
  openSnapshotStream,
  type SnapshotFile,
  type SnapshotFileOptions,
} from "../../store/snapshot-file/snapshot-stream.ts";
import type { Clock, Log, Timer } from "../../base/env/env.ts";
import { sleep } from "../../base/env/sleep.ts";
import { ETCD_VERSION, KVORUM_VERSION, STORAGE_VERSION } from "../../base/lib/version.ts";
import {
  CorruptRecordError,
  formatVersions,
  type VersionId,
} from "../../store/mvcc/records/corrupt-records.ts";
import { NONE } from "../../consensus/raft/messages.ts";
import { alarmName } from "../../store/state/alarm-store.ts";
import { currentHeader } from "../../store/state/apply.ts";
import type { FrozenView } from "../../store/storage/backend.ts";
import { readCheckpointPosition } from "../../store/state/checkpoint-position.ts";
import type { ServiceOptions } from "./service-options.ts";
import type { RaftDriver } from "../log/raft-driver.ts";
import { type Measurements, timed } from "../measurements.ts";
import type { HealthMonitor } from "../health/health-monitor.ts";
import type { SnapshotFileStream, SnapshotOptions, Transport } from "../interfaces.ts";
import { openBoundSnapshotFile } from "../snapshots/bound-snapshot-file.ts";
import { etcdBuckets, hashBuckets } from "../../store/snapshot-file/etcd-buckets.ts";
import type { LowDiskMonitor } from "../space/low-disk-monitor.ts";
import type { SpaceGuard } from "../space/space-guard.ts";
import type { ClusterRules } from "../cluster-rules.ts";

export interface MaintenanceServiceOptions extends ServiceOptions {
  readonly measurements: Measurements;
  readonly driver: RaftDriver;
  readonly transport: Pick<Transport, "activeSince">;
  readonly space: SpaceGuard;
  readonly disk: Pick<LowDiskMonitor, "isFull" | "isLow" | "freeBytes">;
  readonly clock: Clock;
  readonly log: Log;
  readonly clusterId: bigint;
  readonly transferTimeoutMs: number;
  /** See `MemberDeps.openSnapshotFile`. */
  readonly openSnapshotFile: (
    checkpoint: () => Promise<unknown>,
    options: SnapshotFileOptions,
  ) => Promise<SnapshotFile> | undefined;
  readonly rules: ClusterRules;
  readonly isRehearsal?: boolean | undefined;
}

const TRANSFER_POLL_MS = 10;
/** A snapshot waits for about this long for one checkpoint, and then does without it. */
const CHECKPOINT_WAIT_MS = 1_000;

const NO_QUORUM =
  "no quorum confirmed that this member has the latest writes, so nothing was saved; use another member, or if the quorum is lost, " +
  "run kvorumctl snapshot save FILE --require-quorum=false with release 0.10.0 or later, and the same endpoint and credentials";

export class MaintenanceService {
  readonly #options: MaintenanceServiceOptions;
  #defragmentations = 0;
  readonly #snapshots = new Set<AbortController>();
  #reopening: Promise<void> = Promise.resolve();

  constructor(options: MaintenanceServiceOptions) {
    this.#options = options;
  }

  status(): StatusResponse {
    const { state, driver, space } = this.#options;
    const { id, term, commit } = driver.basicStatus();
    return StatusResponse.create({
      header: currentHeader(state),
      version: ETCD_VERSION,
      storageVersion: STORAGE_VERSION,
      ...space.reportedSizes,
      dbSizeQuota: space.quotaBytes,
      leader: driver.leader,
      raftIndex: commit,
      raftTerm: term,
      raftAppliedIndex: state.applied.index,
      errors: this.#errors(),
      isLearner: state.cluster.member(id)?.isLearner ?? false,
      isReadReplica: state.cluster.member(id)?.isReadReplica ?? false,
      downgradeInfo: DowngradeInfo.create(),
    });
  }

  async alarm(request: AlarmRequest, getCaller: GetCaller): Promise<AlarmResponse> {
    const { state, proposals } = this.#options;
    if (request.action !== AlarmRequest_AlarmAction.GET) {
      return proposals.submit("alarm", request, getCaller());
    }
    return AlarmResponse.create({
      header: currentHeader(state),
      alarms: state.alarms.list(request.alarm),
    });
  }

  hash(): Promise<HashResponse> {
    const { clock, measurements } = this.#options;
    return timed(clock, measurements.hash, () => this.#hash());
  }

  async #hash(): Promise<HashResponse> {
    const { state } = this.#options;
    await state.store.repairPages();
    const view = await state.freeze();
    try {
      const hash = await hashBuckets(await etcdBuckets(view));
      return HashResponse.create({ header: currentHeader(state), hash });
    } finally {
      await view.close();
    }
  }

  /**
   * `forComparison` is true if the hash will be compared with those of other members, some of which may already have
   * compacted to this revision.
   */
  async hashKV(
    request: HashKVRequest,
    {
      forComparison = false,
      signal,
    }: { forComparison?: boolean; signal?: AbortSignal | undefined } = {},
  ): Promise<HashKVResponse> {
    const { clock, measurements, state } = this.#options;
    const result = await timed(clock, measurements.hashKv, () =>
      state.store.hashByRevision(
        request.revision,
        forComparison && this.#options.rules.allows("compare-native-hashes"),
        signal,
      ),
    );
    const response = HashKVResponse.create({
      header: ResponseHeader.create({ revision: result.currentRevision }),
      hash: result.hash,
      compactRevision: result.compactRevision,
    });
    // As in etcd, the response repeats any revision but 0, even a negative one.
    return setExact(response, "hashRevision", getExact(request, "revision") || result.revision);
  }

  get isDefragmenting(): boolean {
    return this.#defragmentations > 0;
  }

  async defragment(): Promise<void> {
    const { clock, measurements, state, space } = this.#options;
    this.#defragmentations += 1;
    try {
      await this.#waitForCompactions();
      // Deletions that exist only in memory free no space on disk.
      await state.checkpoint();
      // Wait for any live-data scan, which would pin the files.
      await space.live.refresh();
      await timed(clock, measurements.defragment, () => state.backend.defragment());
      // A scan that started meanwhile pins the replaced files, and LevelDB deletes them only at its next flush.
      await space.live.refresh();
      await state.backend.flush();
    } finally {
      this.#defragmentations -= 1;
    }
    await space.measure();
  }

  /**
   * Waits for every compaction that any member has acknowledged, because scripts often defragment immediately
   * after compacting. Without a leader, waits only for those known locally.
   */
  async #waitForCompactions(): Promise<void> {
    const { driver, reads, state } = this.#options;
    if (driver.leader !== NONE) await Promise.resolve(reads.wait()).catch(() => undefined);
    state.store.expediteCompactions();
    await state.store.compacted;
  }

  async moveLeader(targetId: bigint): Promise<void> {
    const { driver, state } = this.#options;
    if (!driver.isLeader) throw EtcdError.from(EtcdErrors.notLeader);
    const target = state.cluster.member(targetId);
    if (target === undefined || target.isLearner) {
      throw EtcdError.from(EtcdErrors.badLeaderTransferee);
    }
    await this.transferLeadership(targetId);
  }

  /** Resolves when the target is the leader. Rejects on timeout, or when `isPossible` returns false. */
  async transferLeadership(targetId: bigint, isPossible = (): boolean => true): Promise<void> {
    const { driver, clock, transferTimeoutMs } = this.#options;
    const deadlineMs = clock.monotonicMs() + transferTimeoutMs;
    driver.run((node) => node.transferLeader(targetId));
    while (driver.leader !== targetId) {
      if (!isPossible()) throw new Error("too few members remain");
      if (clock.monotonicMs() > deadlineMs) throw EtcdError.from(EtcdErrors.timeoutLeaderTransfer);
      await sleep(clock, TRANSFER_POLL_MS);
    }
  }

  get isSavingSnapshot(): boolean {
    return this.#snapshots.size > 0;
  }

  /** Releases the views of all open snapshot files, and fails their streams with `reason`. */
  abortSnapshots(reason: Error): void {
    for (const snapshot of this.#snapshots) snapshot.abort(reason);
  }

  /**
   * Must not be called while a snapshot file is read, because the snapshot thread reads the engine's current directory.
   * New files wait until the store has reopened.
   */
  async reopenStore(): Promise<void> {
    const reopening = this.#options.state.backend.reopen();
    this.#reopening = reopening.catch(() => undefined);
    await reopening;
  }

  /** Serves a client. A member without a quorum may hold stale data or the only copy, so the client must ask for that. */
  async currentSnapshot(
    { isPartial = false, allowsUnconfirmed = false }: SnapshotOptions,
    health: Pick<HealthMonitor, "faults">,
    onBackup?: () => void,
  ): Promise<SnapshotFileStream> {
    const { clock, clusterId, driver, log, reads, state } = this.#options;
    // The read waits through an election.
    const isConfirmed = (driver.leader !== NONE || !allowsUnconfirmed) && (await this.#catchUp());
    // An outdated copy must not pass for a backup while others are current. Without a leader, they may be lost.
    if (!isConfirmed && reads.refusal !== undefined && driver.leader !== NONE) throw reads.refusal;
    const hasDiskFault = !isConfirmed && this.#isBlockedByDisk(health);
    // etcd's clients would retry Unavailable.
    if (!isConfirmed && !allowsUnconfirmed && !hasDiskFault)
      throw new EtcdError(GrpcCode.FailedPrecondition, NO_QUORUM);
    if (!isConfirmed) log.warn("no quorum confirmed the snapshot; it may lack acknowledged writes");
    const provenance = {
      timeMs: Math.floor(clock.wallMs()),
      clusterId: clusterId.toString(16),
      memberId: driver.basicStatus().id.toString(16),
      originId: state.cluster.originId?.toString(16),
      release: `Kvorum ${KVORUM_VERSION}`,
      isConfirmed,
      isPartial: false,
      revision: state.store.currentRevision,
      index: state.applied.index,
      ...(hasDiskFault && { hasDiskFault }),
      ...(this.#options.isRehearsal === true && { isConfirmed: false, isRehearsal: true }),
    };
    return this.snapshot({ isPartial, provenance }, onBackup);
  }

  /**
   * Disks often fill up together, and then nothing can be elected or applied, so a backup cannot wait for a confirmation.
   * This member is not cut off, and it would redirect its clients if a quorum of the others served them.
   */
  #isBlockedByDisk({ faults }: Pick<HealthMonitor, "faults">): boolean {
    const { driver, reads, state, transport } = this.#options;
    if (reads.refusal !== undefined) return false;
    if (!faults.some(({ kind }) => kind === "diskFull" || kind === "diskStalled")) return false;
    const [localId, voters] = [driver.basicStatus().id, state.cluster.voters()];
    const reached = voters.filter(
      ({ id }) => id === localId || transport.activeSince(id) !== undefined,
    );
    return reached.length >= quorumSize(voters.length);
  }

  /** Resolves to true once the member has applied every write that the cluster has acknowledged. */
  async #catchUp(): Promise<boolean> {
    try {
      await this.#options.reads.wait();
      return true;
    } catch (error) {
      if (error instanceof EtcdError) return false;
      throw error;
    }
  }

  /** Calls `onBackup` once a complete, confirmed file has been read. */
  async snapshot(
    options: SnapshotFileOptions = {},
    onBackup?: () => void,
  ): Promise<SnapshotFileStream> {
    const { clock, measurements, state } = this.#options;
    const startMs = clock.monotonicMs();
    const snapshot = new AbortController();
    this.#snapshots.add(snapshot);
    const { backend } = state;
    const file = await this.#openFile(options).catch((error: unknown) => {
      backend.noteError(error);
      this.#snapshots.delete(snapshot);
      throw error;
    });
    const { corruptRecords: corrupt } = state.store;
    corrupt.add(file.omitted);
    const onError = (error: unknown): void => {
      if (error instanceof CorruptRecordError) corrupt.add(error.versions);
      else backend.noteError(error);
    };
    const read = trackOutcome(file.chunks, onError, () => {
      const isBackup = options.provenance?.isConfirmed !== false && file.omitted.length === 0;
      if (isBackup) onBackup?.();
    });
    const chunks = withCleanup(read, snapshot.signal, async () => {
      this.#snapshots.delete(snapshot);
      await file.close();
      measurements.saveSnapshot.observe((clock.monotonicMs() - startMs) / 1000);
    });
    const release = (chunk: Buffer): void => file.release(chunk);
    const { totalBytes, position } = file;
    const omitted = formatVersions(file.omitted);
    return { totalBytes, version: STORAGE_VERSION, omitted, position, chunks, release };
  }

  /**
   * A backup must work whenever the member can read, so it needs no write. A checkpoint is only the cheaper way, because a
   * thread can then read the store's files.
   */
  async #openFile(options: SnapshotFileOptions): Promise<SnapshotFile> {
    const { disk, state } = this.#options;
    // A thread opens the files by name, whereas the member can still read deleted ones through its descriptors. A checkpoint
    // would also fail then, and terminate a member that may hold the only copy.
    const hasLostFiles = (await state.backend.findDamage()).some(({ kind }) => kind === "lost");
    if (!hasLostFiles && !disk.isFull) {
      const checkpointed = Promise.withResolvers<void>();
      const opening = this.#openCheckpointedFile(options, checkpointed.resolve);
      const hasStalled = await this.#stallsBefore(Promise.race([checkpointed.promise, opening]));
      if (!hasStalled) return opening;
      opening.then((late) => late.close()).catch(() => undefined);
    }
    return openBoundSnapshotFile(state, () =>
      this.#openFileInline(state.freezeInMemory(), options),
    );
  }

  async #openCheckpointedFile(
    options: SnapshotFileOptions,
    onCheckpoint: () => void,
  ): Promise<SnapshotFile> {
    const { openSnapshotFile, state } = this.#options;
    await state.store.repairPages();
    await this.#reopening;
    return openBoundSnapshotFile(
      state,
      async () =>
        openSnapshotFile(() => state.checkpoint().finally(onCheckpoint), options) ??
        this.#openFileInline(await state.freeze().finally(onCheckpoint), options),
    );
  }

  /** Resolves to true if one checkpoint is in flight at two consecutive checks before `work` has ended. */
  #stallsBefore(work: Promise<unknown>): Promise<boolean> {
    const { clock, state } = this.#options;
    return new Promise((resolve, reject) => {
      let timer: Timer | undefined;
      const check = (previous?: number): void => {
        const { isCheckpointing, checkpointNumber } = state.backend;
        const current = isCheckpointing ? checkpointNumber : undefined;
        if (current !== undefined && current === previous) resolve(true);
        else timer = clock.setTimer(CHECKPOINT_WAIT_MS, () => check(current));
      };
      check();
      void work.then(() => resolve(false), reject).finally(() => timer?.cancel());
    });
  }

  /** Creates the snapshot file in time slices on the event loop. */
  async #openFileInline(
    view: FrozenView,
    { isPartial, provenance }: SnapshotFileOptions,
  ): Promise<SnapshotFile> {
    const omitted: VersionId[] = [];
    try {
      const buckets = await etcdBuckets(view, isPartial ? omitted : undefined);
      const stream = await openSnapshotStream(buckets, undefined, provenance, omitted);
      const position = readCheckpointPosition(view);
      return { ...stream, omitted, position, close: () => view.close() };
    } catch (error) {
      await view.close();
      throw error;
    }
  }

  #errors(): string[] {
    const { state, driver, disk } = this.#options;
    const corrupt = state.store.corruptRecords.size;
    return [
      ...(driver.leader === NONE ? [EtcdErrors.noLeader.message] : []),
      ...state.alarms.list(AlarmType.NONE).map(formatAlarm),
      ...(disk.isLow ? [`disk nearly full: ${mebibytes(disk.freeBytes)} MiB left`] : []),
      // Report only the number of corrupt records, because the caller may not be authorized to see the keys.
      // The log lists them.
      ...(corrupt === 0 ? [] : [`damaged records: ${corrupt}`]),
    ];
  }
}

function mebibytes(bytes = 0): number {
  return Math.floor(bytes / (1024 * 1024));
}

/** Formats the alarm as Go prints the message, omitting zero values. */
function formatAlarm({ memberID, alarm }: AlarmMember): string {
  const member = memberID === 0n ? [] : [`memberID:${memberID}`];
  return [...member, ...(alarm === AlarmType.NONE ? [] : [`alarm:${alarmName(alarm)}`])].join(" ");
}

/** Forwards the chunks, and reports how reading them ends. */
async function* trackOutcome(
  chunks: AsyncGenerator<Buffer>,
  onError: (error: unknown) => void,
  onComplete: () => void,
): AsyncGenerator<Buffer> {
  try {
    yield* chunks;
    onComplete();
  } catch (error) {
    onError(error);
    throw error;
  }
}

/**
 * Forwards the chunks. Calls `close` when they end, a read fails, the signal aborts, or the reader stops,
 * even before the first chunk.
 */
function withCleanup(
  chunks: AsyncGenerator<Buffer>,
  signal: AbortSignal,
  close: () => Promise<void>,
): AsyncIterable<Buffer> {
  let closed: Promise<void> | undefined;
  const end = (): Promise<void> => {
    closed ??= chunks.return(undefined).then(() => close());
    return closed;
  };
  // A close error surfaces on the reader's next call.
  signal.addEventListener("abort", () => void end().catch(() => undefined));
  const iterator: AsyncIterator<Buffer> = {
    async next() {
      const result = await chunks.next().catch(async (error: unknown) => {
        await end();
        throw error;
      });
      if (result.done === true || signal.aborted) await end();
      signal.throwIfAborted();
      return result;
    },
    async return() {
      await end();
      return { done: true, value: undefined };
    },
  };
  return { [Symbol.asyncIterator]: () => iterator };
}
