/**
 * Transfers snapshots between members. The sender streams a frozen view of its backend that is at least as
 * new as the snapshot Raft requested. The receiver writes it to a staging store next to the live one. The
 * snapshot is passed to Raft only once that store is durable, and the member switches stores only if Raft
 * accepts it. A crash at any point leaves either the old state or the new one intact.
 */
import type { Clock, Log } from "../../base/env/env.ts";
import { assert } from "../../base/lib/assert.ts";
import { formatVersions, type VersionId } from "../../store/mvcc/records/corrupt-records.ts";
import type { Message, SnapshotMetadata } from "../../consensus/raft/messages.ts";
import { buckets } from "../../store/storage/buckets.ts";
import type { StagedStore } from "../../store/storage/store-dir.ts";
import type { Wal } from "../../consensus/wal/wal.ts";
import { decodeApplied, encodeApplied } from "../../store/state/applied.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { StableLog } from "../log/stable-log.ts";
import type { Transport } from "../interfaces.ts";
import { encodeSnapshot, SnapshotReader } from "./snapshot-stream.ts";
import type { Backend } from "../../store/storage/backend.ts";
import type { SnapshotSource } from "../interfaces.ts";

export interface SnapshotTransferOptions {
  readonly state: StateMachine;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly stageStore: () => Promise<StagedStore>;
  /** Transfers leadership to another member, whose data may be intact. Returns false if there is none. */
  readonly delegateSnapshots: () => boolean;
  /** An estimate of a snapshot's size, for the receiver's log. Default 0. */
  readonly storeBytes?: () => number;
  readonly log: Log;
}

interface ReceivedSnapshot {
  readonly metadata: SnapshotMetadata;
  readonly staged: StagedStore;
}

/** Received records are flushed in batches of this size. Larger batches are slow to assemble. */
const FLUSH_BYTES = 8 * 1024 * 1024;

/** Stops a member that has no memory for a second index. The next start opens the snapshot's store. */
export class RestartForSnapshotError extends Error {
  constructor() {
    super("the member must restart to load a snapshot");
  }
}

export class SnapshotTransfer {
  readonly #options: SnapshotTransferOptions;
  /** A locally durable snapshot that Raft has not yet accepted or rejected. */
  #received: ReceivedSnapshot | undefined;
  /** An accepted snapshot that replaces the live store once the member has stopped. */
  #deferred: StagedStore | undefined;
  #progress: { bytes: number; readonly totalBytes: number } | undefined;
  #isClosed = false;

  constructor(options: SnapshotTransferOptions) {
    this.#options = options;
  }

  /**
   * Sends the current state, which may be newer than the snapshot that the message describes. Rejects with
   * `CorruptRecordError` if a record is corrupt and another member can send the snapshot instead.
   */
  async send(message: Message, onSent: (bytes: number) => void = () => {}): Promise<void> {
    const { state } = this.#options;
    await state.store.repairPages();
    const view = await state.freeze();
    const snapshot = { metadata: decodeApplied(view.applied), data: new Uint8Array(0) };
    const totalBytes = this.#options.storeBytes?.() ?? 0;
    const context = encodeSizeHint(totalBytes);
    const chunks = encodeSnapshot(view, (version) => this.#onCorruptRecord(version, message.to));
    try {
      await this.#options.transport.sendSnapshot(
        { ...message, snapshot, context },
        counted(chunks, onSent),
      );
    } finally {
      // Finish any interrupted read, so that the view is not in use when it is closed.
      await chunks.return(undefined);
      await view.close();
    }
  }

  #onCorruptRecord(version: VersionId, to: bigint): void {
    const { state, delegateSnapshots, log } = this.#options;
    const corruption = state.store.corruptRecords.report(version);
    if (delegateSnapshots()) throw corruption;
    const fields = { to: to.toString(16), "left-out": formatVersions([version]) };
    log.warn("a snapshot for another member omits a corrupt record", fields);
  }

  /** Resolves once the snapshot is durable locally. Rejects if another snapshot is being received. */
  async receive(message: Message, source: SnapshotSource): Promise<void> {
    const metadata = message.snapshot?.metadata;
    if (metadata === undefined) throw new Error("message carries no snapshot");
    if (this.isReceiving) throw new Error("another snapshot is being received");
    const totalBytes = decodeSizeHint(message.context);
    const progress = { bytes: 0, totalBytes };
    const count = (bytes: number): void => void (progress.bytes += bytes);
    const input = typeof source === "function" ? source : counted(source, count);
    this.#progress = progress;
    try {
      // By the next event-loop iteration, the previous snapshot is either being installed or was rejected and
      // can be discarded.
      await new Promise<void>((resolve) => this.#options.clock.defer(resolve));
      await this.discardRejected();
      const staged = await this.#options.stageStore();
      await writeStagedStore(staged, metadata, input);
      this.#received = { metadata, staged };
      if (this.#isClosed) await this.discardRejected();
    } finally {
      this.#progress = undefined;
    }
  }

  /** Returns the staged store for the snapshot that Raft accepted, and transfers ownership to the caller. */
  take(metadata: SnapshotMetadata): StagedStore | undefined {
    const received = this.#received;
    if (received?.metadata.index !== metadata.index) return undefined;
    this.#received = undefined;
    return received.staged;
  }

  /** Keeps a store from `take` for `activateDeferred`. */
  async defer(staged: StagedStore, metadata: SnapshotMetadata): Promise<void> {
    this.#deferred = staged;
    this.#options.state.resetHistory(staged.backend);
    await staged.backend.checkpoint(() => encodeApplied(metadata));
  }

  /** Leaves the store ahead of the log, as a crash during `installSnapshot` does. Nothing may use the old store. */
  async activateDeferred(): Promise<void> {
    await this.#deferred?.activate();
  }

  get isReceiving(): boolean {
    return this.#progress !== undefined;
  }

  /** The snapshot that is being received. `totalBytes` is the sender's estimate, or 0. */
  get progress(): { readonly bytes: number; readonly totalBytes: number } | undefined {
    return this.#progress;
  }

  /** Deletes a received snapshot that Raft rejected. Must not be called while one is being received or installed. */
  async discardRejected(): Promise<void> {
    const received = this.#received;
    this.#received = undefined;
    await received?.staged.discard();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.discardRejected();
  }
}

/** The hint goes in the message's context, which Raft ignores. Without the suffix, 0.9.0 would write no blob files. */
function encodeSizeHint(totalBytes: number): Uint8Array {
  return Buffer.from(`${totalBytes} blob-files`);
}

/** Returns an estimate of the snapshot's size, or 0. */
function decodeSizeHint(context: Uint8Array): number {
  return Number.parseInt(Buffer.from(context).toString(), 10) || 0;
}

async function* counted(
  chunks: AsyncIterable<Uint8Array>,
  onChunk: (bytes: number) => void,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    onChunk(chunk.length);
    yield chunk;
  }
}

async function writeStagedStore(
  staged: StagedStore,
  metadata: SnapshotMetadata,
  source: SnapshotSource,
): Promise<void> {
  const { backend } = staged;
  try {
    await (typeof source === "function" ? source(backend) : readStream(backend, metadata, source));
    await backend.checkpoint(() => encodeApplied(metadata));
  } catch (error) {
    await staged.discard();
    throw error;
  }
}

async function readStream(
  backend: Backend,
  metadata: SnapshotMetadata,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  const reader = new SnapshotReader((bucket, key, value) => {
    if (bucket === buckets.keyValue) backend.append(key, value);
    else backend.put(bucket, Buffer.from(key), Buffer.from(value));
  });
  let flushed = Promise.resolve();
  for await (const chunk of chunks) {
    reader.push(chunk);
    // The next batch is received while the disk writes this one.
    if (backend.pendingBytes >= 2 * FLUSH_BYTES) await flushed;
    if (backend.isCheckpointing || backend.pendingBytes < FLUSH_BYTES) continue;
    await flushed;
    flushed = backend.checkpoint(() => encodeApplied(metadata));
    flushed.catch(() => undefined);
  }
  await flushed;
  reader.finish();
}

export interface InstallTarget {
  readonly snapshots: SnapshotTransfer;
  readonly state: StateMachine;
  readonly wal: Wal;
  readonly stableLog: StableLog;
  /** Set if the old and the new state may not fit into memory together. */
  readonly mustRestart?: boolean;
}

/**
 * Installs the snapshot that Raft accepted, replacing the in-memory state, the durable store and the log, in that
 * order. A crash in between leaves the store ahead of the log, and the next start continues from the store.
 */
export async function installSnapshot(
  message: Message,
  target: InstallTarget,
): Promise<SnapshotMetadata> {
  const { snapshots, state, wal, stableLog } = target;
  const metadata = message.snapshot?.metadata;
  assert(metadata !== undefined, "install without a snapshot");
  const staged = snapshots.take(metadata);
  assert(staged !== undefined, `snapshot at ${metadata.index} was never received`);
  if (target.mustRestart === true) {
    await snapshots.defer(staged, metadata);
    throw new RestartForSnapshotError();
  }
  const { index, term } = metadata;
  await state.switchTo(staged);
  const stored = stableLog.initialState().hardState;
  const hardState =
    message.term === 0
      ? { ...stored, commit: Math.max(stored.commit, index) }
      : { term: message.term, vote: message.vote, commit: message.commit };
  await wal.append({ snapshot: { index, term }, hardState }, { sync: true });
  stableLog.reset(metadata);
  stableLog.setHardState(hardState);
  return metadata;
}
