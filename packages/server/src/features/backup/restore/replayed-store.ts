/**
 * A state machine without a member: a snapshot file plus log entries, applied by the code that applied them in the
 * cluster. There is no leader and no lease expiry, so the result does not depend on time.
 */
import { createHash } from "node:crypto";
import {
  AlarmType,
  type BackupHash,
  EtcdError,
  KeyValue,
  RangeRequest,
  type RecordedBackupSettings,
  type RestorePurge,
} from "@kvorum/proto";
import {
  openSnapshotStream,
  type SnapshotStream,
} from "../../../store/snapshot-file/snapshot-stream.ts";
import { sleep } from "../../../base/env/sleep.ts";
import { stayAlive } from "../../../base/env/stay-alive.ts";
import { toError } from "../../../base/lib/error-code.ts";
import { encodeApplied } from "../../../store/state/applied.ts";
import { findEtcdSubstitute, applyRequest } from "../../../store/state/entry-kinds.ts";
import { hashPlainPassword, hasPlainPassword } from "../../../store/state/etcd-passwords.ts";
import { saveRecordCounts, StateMachine } from "../../../store/state/state-machine.ts";
import { writeRestoredPoint } from "../../../store/state/restored-point.ts";
import type { RaftRequest } from "../../../store/state/raft-request.ts";
import { etcdBuckets } from "../../../store/snapshot-file/etcd-buckets.ts";
import { bumpRevision } from "../../../store/mvcc/compaction/compact-marks.ts";
import { COMPACTION_PENDING_BYTES_MAX } from "../../../store/mvcc/compaction/compact-pages.ts";
import { rangeStream } from "../../../store/mvcc/range/range-stream.ts";
import { CorruptRecordError } from "../../../store/mvcc/records/corrupt-records.ts";
import { LongWrite } from "../../../store/mvcc/txn/long-write.ts";
import type { FrozenView } from "../../../store/storage/backend.ts";
import { buckets } from "../../../store/storage/buckets.ts";
import { entryBatches } from "../../../store/storage/entry-batches.ts";
import { openBackend } from "../../../store/storage/open-backend.ts";
import type { RestoreDeps } from "../../../member/snapshot-restore/restore.ts";
import {
  describeSecurity,
  type SourceSecurity,
} from "../../../member/snapshot-restore/source-security.ts";
import type { RawSettings } from "../../../store/state/setting-values.ts";
import { readSourceCluster } from "../../../store/state/source-cluster.ts";
import {
  readStateContents,
  type SnapshotContents,
} from "../../../store/snapshot-file/offline/snapshot-contents.ts";
import {
  readRecordedSettings,
  toRecordChange,
} from "../../../store/state/recorded-backup-settings.ts";

/** A compaction pauses above this many pending bytes. */
const CHECKPOINT_BYTES = COMPACTION_PENDING_BYTES_MAX;
const CHECKPOINT_POLL_MS = 5;
const PAGE_BYTES = 1024 * 1024;
const ALL_KEYS = Uint8Array.of(0);

export class ReplayedStore {
  /** That of the snapshot file. By default it is Kvorum's, which an older etcd cannot open. */
  storageVersion: string | undefined;
  readonly #state: StateMachine;
  readonly #initialSettings: RawSettings;
  readonly #failure: { error?: unknown };
  readonly #closed = Promise.withResolvers<void>();
  #checkpoint: Promise<unknown> = Promise.resolve();
  #view: FrozenView | undefined;

  private constructor(state: StateMachine, failure: { error?: unknown }) {
    this.#state = state;
    this.#initialSettings = state.settings.rawValues;
    this.#failure = failure;
    state.store.capturesRecords = false;
    void stayAlive(this.#closed.promise);
  }

  /** Opens the engine's files, which `importFile` has written. The caller must close the store. */
  static async open({ env, engines }: RestoreDeps, directory: string): Promise<ReplayedStore> {
    const backend = await openBackend(await engines.open(directory));
    const failure: { error?: unknown } = {};
    const onFatal = (error: unknown): void => void (failure.error ??= error);
    try {
      // The member that serves the leases applies its own minimum TTL.
      const options = { backend, clock: env.clock, leaseTtlSecondsMin: 0, onFatal };
      return new ReplayedStore(await StateMachine.load(options), failure);
    } catch (error) {
      await backend.close();
      throw error;
    }
  }

  get revision(): number {
    return this.#state.store.currentRevision;
  }

  get keys(): number {
    return this.#state.store.keysTotal;
  }

  /** If it returns a promise, that must settle before the next call. */
  apply(request: RaftRequest): Promise<void> | undefined {
    if (hasPlainPassword(request)) {
      return hashPlainPassword(BigInt(this.revision), request).then((hashed) => this.apply(hashed));
    }
    try {
      const applied = findEtcdSubstitute(this.#state, request) ?? request;
      const result = applyRequest(this.#state, applied, false);
      if (result instanceof LongWrite) return result.run().then(() => this.#finish(result));
    } catch (error) {
      ignoreRejection(error);
    }
    return this.#afterApply();
  }

  #finish(write: LongWrite<unknown>): Promise<void> | undefined {
    try {
      write.finish();
    } catch (error) {
      ignoreRejection(error);
    }
    return this.#afterApply();
  }

  #afterApply(): Promise<void> | undefined {
    const { backend, store } = this.#state;
    const isBehind = backend.pendingBytes > 2 * CHECKPOINT_BYTES || store.compactionsQueued > 1;
    this.#checkpointIfDue();
    return isBehind ? this.#settle() : undefined;
  }

  /** Returns undefined if a later compaction makes the hashes incomparable. */
  async matches({ revision, compactRevision, hash }: BackupHash): Promise<boolean | undefined> {
    const { store } = this.#state;
    if (compactRevision !== store.compactRevision || revision > store.currentRevision) {
      return undefined;
    }
    await this.#settle();
    return (await store.hashByRevision(revision)).hash === hash;
  }

  /** Hashes what a restore must bring back: the revision, the live keys, the lease IDs, the users and the roles. */
  async contentHash(): Promise<string> {
    const hash = createHash("sha256").update(`${this.revision} ${this.#state.auth.isEnabled}`);
    for await (const page of this.range(ALL_KEYS, ALL_KEYS)) {
      for (const pair of page) hash.update(KeyValue.encode(pair));
    }
    const view = await this.#state.freeze();
    try {
      for (const bucket of [buckets.lease, buckets.authUsers, buckets.authRoles]) {
        for await (const entries of entryBatches(view.iterate(bucket))) {
          // A stored TTL depends on the minimum of the member that applied the grant.
          for (const [key, value] of entries) hash.update(bucket === buckets.lease ? key : value);
        }
      }
    } finally {
      await view.close();
    }
    return hash.digest("hex");
  }

  contents(purges: readonly RestorePurge[]): SnapshotContents {
    return readStateContents(this.#state, purges);
  }

  async *range(key: Uint8Array, rangeEnd: Uint8Array): AsyncGenerator<readonly KeyValue[]> {
    const request = RangeRequest.create({ key, rangeEnd });
    for await (const { kvs } of rangeStream(this.#state.store, request, PAGE_BYTES)) yield kvs;
  }

  get security(): SourceSecurity {
    const { auth, backend, settings } = this.#state;
    return describeSecurity({
      peerUrls: readSourceCluster(backend)?.members.flatMap(({ peerURLs }) => peerURLs) ?? [],
      settings: settings.rawValues,
      settingsBeforeReplay: this.#initialSettings,
      isAuthEnabled: auth.isEnabled,
      root: backend.get(buckets.authUsers, Buffer.from("root")),
    });
  }

  get backupSettings(): RecordedBackupSettings | undefined {
    return readRecordedSettings(this.#state.settings.rawValues);
  }

  recordBackupSettings(settings: RecordedBackupSettings): void {
    this.#state.settings.change(toRecordChange(settings));
  }

  /** Records that the state was restored from this timeline. */
  recordSource(timeline: string): void {
    writeRestoredPoint(this.#state.backend, { timeline, revision: this.revision });
  }

  /** Makes the state durable as the contents of a new cluster. Nothing can be applied or read afterward. */
  async finish(newRevision = 0): Promise<void> {
    const { alarms, store, backend, applied } = this.#state;
    // The alarms name members that the new cluster does not have, so nothing would clear them.
    for (const { memberID, alarm } of alarms.list(AlarmType.NONE)) {
      alarms.deactivate(memberID, alarm);
    }
    await this.#settle();
    store.close();
    if (newRevision > this.revision) bumpRevision(backend, newRevision);
    saveRecordCounts(backend, undefined);
    await backend.checkpoint(() => encodeApplied(applied));
  }

  /** Call after `finish`. The stream is valid until the store is closed. */
  async openSnapshot(): Promise<SnapshotStream> {
    const { backend, applied } = this.#state;
    this.#view = await backend.frozenView(() => encodeApplied(applied));
    return openSnapshotStream(await etcdBuckets(this.#view, undefined, this.storageVersion));
  }

  async close(): Promise<void> {
    const { store, backend } = this.#state;
    try {
      store.close();
      await store.compacted;
      await this.#view?.close();
      await backend.close();
    } finally {
      this.#closed.resolve();
    }
  }

  #checkpointIfDue(): void {
    const { backend } = this.#state;
    if (backend.pendingBytes <= CHECKPOINT_BYTES || backend.isCheckpointing) return;
    this.#checkpoint = this.#state.checkpoint().catch((error: unknown) => {
      this.#failure.error ??= error;
    });
  }

  /** Waits for the background work, which bounds memory, and rejects if any of it has failed. */
  async #settle(): Promise<void> {
    const { store, clock } = this.#state;
    const compacted = store.compacted.then(() => true);
    // A compaction pauses until its deletes have been checkpointed, and no later entry will cause that.
    while (this.#failure.error === undefined) {
      if (await Promise.race([compacted, sleep(clock, CHECKPOINT_POLL_MS)])) break;
      this.#checkpointIfDue();
    }
    await this.#checkpoint;
    if (this.#failure.error !== undefined) throw toError(this.#failure.error);
  }
}

/** The cluster rejected the request too. */
function ignoreRejection(error: unknown): void {
  if (!(error instanceof EtcdError) || error instanceof CorruptRecordError) throw error;
}
