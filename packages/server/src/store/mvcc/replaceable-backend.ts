/**
 * The only way to a member's backend, which a Raft snapshot or a live restore can replace at any time.
 *
 * A reader that spans event-loop iterations keeps the backend, view or iterator that it started with. Once the backend
 * is retired, every call to them fails with `StoreReplacedError`, and so does every call that was in flight. A reader
 * therefore needs no check of its own: it never reaches a closed engine, and never continues in the new store.
 */
import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { FileDamage } from "../../base/env/file-damage.ts";
import type { SlabArena } from "../../base/lib/slab-arena.ts";
import type {
  AppliedSource,
  AppliedState,
  Backend,
  BucketIterator,
  BucketRange,
  BucketSpan,
  FrozenView,
  PackedRead,
  RecordScanner,
} from "../storage/backend.ts";
import type { Bucket } from "../storage/buckets.ts";
import type { FileExtent } from "../storage/engine.ts";

/** Unavailable, because clients retry reads that fail with that code. */
export class StoreReplacedError extends EtcdError {
  constructor() {
    super(GrpcCode.Unavailable, "a snapshot replaced the member's store during the request; retry");
  }
}

interface Closeable {
  close(): Promise<void>;
}

export class ReplaceableBackend implements Backend {
  readonly #inner: Backend;
  /** Reads that the engine is serving. */
  readonly #reads = new Set<Promise<unknown>>();
  /** Closes each open view, iterator or other resource. They are in the order in which they were opened. */
  readonly #resources = new Set<() => Promise<void>>();
  #isRetired = false;

  constructor(inner: Backend) {
    this.#inner = inner;
  }

  /**
   * Fails all calls from now on. Resolves when the engine serves no reader, so that it can be closed. It waits only for
   * the disk and never for a reader, whose client may be stalled. Never rejects.
   */
  async retire(): Promise<void> {
    this.#isRetired = true;
    await Promise.allSettled(this.#reads);
    // An iterator must be closed before its view.
    for (const close of [...this.#resources].reverse()) await close().catch(() => undefined);
  }

  /** Runs work that depends on this backend. Its outcome is discarded if the backend is retired in the meantime. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    this.#check();
    try {
      return await work();
    } finally {
      this.#check();
    }
  }

  /** Opens a resource with `run`, and closes it at the latest when the backend is retired. */
  async open<T extends Closeable>(
    open: () => Promise<T>,
  ): Promise<{ readonly resource: T } & Closeable> {
    let resource: T | undefined;
    try {
      await this.run(async () => (resource = await open()));
      this.#check();
    } catch (error) {
      await resource?.close().catch(() => undefined);
      throw error;
    }
    return { resource: resource!, close: this.#own(resource!) };
  }

  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void {
    this.#live.put(bucket, key, value);
  }

  delete(bucket: Bucket, key: Uint8Array): void {
    this.#live.delete(bucket, key);
  }

  deleteRecords(first: Uint8Array, last: Uint8Array, lastBytes?: number): void {
    this.#live.deleteRecords(first, last, lastBytes);
  }

  append(key: Uint8Array, value: Uint8Array): void {
    this.#live.append(key, value);
  }

  pack(bucket: Bucket, key: Uint8Array, entry: Uint8Array): void {
    this.#live.pack(bucket, key, entry);
  }

  get(bucket: Bucket, key: Uint8Array): Uint8Array | undefined {
    return this.#live.get(bucket, key);
  }

  estimateRecordBytes(key: Uint8Array): number {
    return this.#live.estimateRecordBytes(key);
  }

  findRecordBlock(key: Uint8Array): Uint8Array {
    return this.#live.findRecordBlock(key);
  }

  get recordBlocks(): number {
    return this.#inner.recordBlocks;
  }

  locateRecord(key: Uint8Array): FileExtent | undefined {
    return this.#live.locateRecord(key);
  }

  getMany(
    bucket: Bucket,
    keys: readonly Uint8Array[],
    memory?: SlabArena,
  ): Promise<(Uint8Array | undefined)[]> {
    return this.#read(() => this.#inner.getMany(bucket, keys, memory));
  }

  readPacked(bucket: Bucket, from: Uint8Array, bytesMax: number): Promise<PackedRead> {
    return this.#read(() => this.#inner.readPacked(bucket, from, bytesMax));
  }

  iterate(bucket: Bucket, range?: BucketRange): BucketIterator {
    return this.#iterator(this.#live.iterate(bucket, range));
  }

  get pendingBytes(): number {
    return this.#inner.pendingBytes;
  }

  get pendingAppendedBytes(): number {
    return this.#inner.pendingAppendedBytes;
  }

  get writtenBytes(): number {
    return this.#inner.writtenBytes;
  }

  get appendedBytes(): number {
    return this.#inner.appendedBytes;
  }

  get isCheckpointing(): boolean {
    return this.#inner.isCheckpointing;
  }

  get checkpointNumber(): number {
    return this.#inner.checkpointNumber;
  }

  get needsReopen(): boolean {
    return this.#inner.needsReopen;
  }

  checkpoint(applied: AppliedSource): Promise<void> {
    return this.run(() => this.#inner.checkpoint(this.#whileLive(applied)));
  }

  async frozenView(applied: AppliedSource): Promise<FrozenView> {
    return this.#view(await this.open(() => this.#inner.frozenView(this.#whileLive(applied))));
  }

  pendingView(applied: AppliedSource): FrozenView {
    const resource = this.#live.pendingView(applied);
    return this.#view({ resource, close: this.#own(resource) });
  }

  idleView(): FrozenView | undefined {
    const resource = this.#live.idleView();
    return resource && this.#view({ resource, close: this.#own(resource) });
  }

  #view(opened: { readonly resource: FrozenView } & Closeable): FrozenView {
    const view = (): FrozenView => {
      this.#check();
      return opened.resource;
    };
    return {
      get applied(): AppliedState {
        return view().applied;
      },
      get: (bucket, key) => view().get(bucket, key),
      iterate: (bucket, range) => this.#iterator(view().iterate(bucket, range)),
      scanRecords: (blocks, memory) => this.#scanner(view().scanRecords(blocks, memory)),
      close: () => opened.close(),
    };
  }

  onDurable(callback: (applied: AppliedState) => void): void {
    this.#inner.onDurable(callback);
  }

  /** Errors after retirement are ignored. The engine may have been waiting for free disk space. */
  onFatal(callback: (error: Error) => void): void {
    this.#inner.onFatal((error) => {
      if (!this.#isRetired) callback(error);
    });
  }

  loadApplied(): AppliedState | undefined {
    return this.#inner.loadApplied();
  }

  defragment(span?: BucketSpan): Promise<void> {
    return this.run(() => this.#inner.defragment(span));
  }

  noteError(error: unknown): void {
    this.#inner.noteError(error);
  }

  /** The files of a retired backend are about to be removed, so damage to them does not count. */
  async findDamage(): Promise<FileDamage[]> {
    const damage = this.#isRetired ? [] : await this.#inner.findDamage();
    return this.#isRetired ? [] : damage;
  }

  sizeBytes(): Promise<number> {
    return this.#read(() => this.#inner.sizeBytes());
  }

  spanBytes(span: BucketSpan): Promise<number> {
    return this.#read(() => this.#inner.spanBytes(span));
  }

  rewriteBlobFile(garbageRatioMin: number): Promise<boolean> {
    return this.run(() => this.#inner.rewriteBlobFile(garbageRatioMin));
  }

  snapshotsClosed(): Promise<void> {
    return this.run(() => this.#inner.snapshotsClosed());
  }

  expunge(): Promise<void> {
    return this.run(() => this.#inner.expunge());
  }

  obsoleteFiles(): Promise<string[]> {
    return this.run(() => this.#inner.obsoleteFiles());
  }

  flush(): Promise<void> {
    return this.run(() => this.#inner.flush());
  }

  reopen(): Promise<void> {
    return this.run(() => this.#inner.reopen());
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  #check(): void {
    if (this.#isRetired) throw new StoreReplacedError();
  }

  get #live(): Backend {
    this.#check();
    return this.#inner;
  }

  /** A queued checkpoint must not start after retirement, because it would record the new store's state. */
  #whileLive(applied: AppliedSource): AppliedSource {
    return () => {
      this.#check();
      return applied();
    };
  }

  /**
   * Like `run`, but `retire` waits for the work. It does not wait for writes and maintenance, which can block on a full
   * disk, and which the engine itself waits for when it closes.
   */
  async #read<T>(work: () => Promise<T>): Promise<T> {
    const reading = this.run(work);
    this.#reads.add(reading);
    try {
      return await reading;
    } finally {
      this.#reads.delete(reading);
    }
  }

  /** Returns an idempotent `close`, which `retire` calls if the reader has not. */
  #own(resource: Closeable): () => Promise<void> {
    let closing: Promise<void> | undefined;
    const close = (): Promise<void> =>
      (closing ??= resource.close().finally(() => this.#resources.delete(close)));
    this.#resources.add(close);
    return close;
  }

  #iterator(iterator: BucketIterator): BucketIterator {
    return {
      next: (maxItems) => this.#read(() => iterator.next(maxItems)),
      close: this.#own(iterator),
    };
  }

  #scanner(scanner: RecordScanner): RecordScanner {
    return {
      get hasCorrupt(): boolean {
        return scanner.hasCorrupt;
      },
      read: () => this.#read(() => scanner.read()),
      take: () => {
        this.#check();
        return scanner.take();
      },
      close: this.#own(scanner),
    };
  }
}
