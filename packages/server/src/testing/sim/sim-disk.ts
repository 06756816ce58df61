/**
 * A machine's disk as seen by one incarnation of its process. It can stall or be full for a while. It can also fail one
 * operation, after which the process must treat it as broken. Operations do not complete while the process is paused.
 *
 * The data of a failed write stays in the page cache, where the next incarnation reads it as if it were on disk.
 */
import type { DiskSpace, File, FileSystem, OpenOptions } from "../../base/env/file-system.ts";
import {
  ALLOCATING_KINDS,
  type Fault,
  FaultFileSystem,
  type FaultHooks,
  MUTATING_KINDS,
  type Operation,
  type OperationKind,
} from "../../base/env/testing/fault-file-system.ts";
import type { SimClock } from "./sim-clock.ts";

const TOTAL_BYTES = 64 * 1024 * 1024;
const EMPTY_DISK: DiskSpace = { totalBytes: TOTAL_BYTES, freeBytes: TOTAL_BYTES };
const dataKinds: ReadonlySet<OperationKind> = new Set<OperationKind>(["write", "datasync", "sync"]);

export class SimDisk extends FaultFileSystem {
  readonly #clock: SimClock;
  readonly #measure: () => DiskSpace;
  #pendingFailure:
    | { readonly code: string; readonly onFailed: (operation: Operation) => void }
    | undefined;
  #hasFailed = false;
  #currentStall: Promise<void> | undefined;
  /** While true, every operation that needs free space fails with ENOSPC. */
  isFull = false;

  constructor(inner: FileSystem, clock: SimClock, measure = (): DiskSpace => EMPTY_DISK) {
    super(inner);
    this.#measure = measure;
    this.#clock = clock;
    this.decide = (operation) => this.#decide(operation);
  }

  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  async space(): Promise<DiskSpace> {
    await this.#clock.whenIdle();
    const space = this.#measure();
    return this.isFull ? { ...space, freeBytes: 0 } : space;
  }

  /** Makes the next mutating operation fail with this code. `onFailed` receives that operation. */
  failNextMutation(code: string, onFailed: (operation: Operation) => void): void {
    this.#pendingFailure = { code, onFailed };
  }

  /** Stalls the disk: mutations and syncs that start within this duration block until it ends. */
  stall(durationMs: number): void {
    const stalled = this.#clock.sleep(durationMs).then(() => {
      if (this.#currentStall === stalled) this.#currentStall = undefined;
    });
    this.#currentStall = stalled;
  }

  /** Cancels a pending failure. */
  repair(): void {
    this.#pendingFailure = undefined;
  }

  override async guard<T>(
    kind: OperationKind,
    path: string,
    operation: () => Promise<T>,
    hooks?: FaultHooks<T>,
  ): Promise<T> {
    while (this.#currentStall !== undefined && MUTATING_KINDS.has(kind)) await this.#currentStall;
    try {
      return await super.guard(kind, path, operation, hooks);
    } finally {
      await this.#clock.whenIdle();
    }
  }

  #decide(operation: Operation): Fault | undefined {
    const failure = this.#pendingFailure;
    if (this.isFull && ALLOCATING_KINDS.has(operation.kind)) {
      return { kind: "error", code: "ENOSPC" };
    }
    if (failure === undefined || !MUTATING_KINDS.has(operation.kind)) return undefined;
    this.#pendingFailure = undefined;
    this.#hasFailed = true;
    failure.onFailed(operation);
    return { kind: dataKinds.has(operation.kind) ? "cached" : "error", code: failure.code };
  }
}

/**
 * An injected fault: a disk that reports WAL writes as durable when they are not. A crash then loses
 * acknowledged writes, which the checkers must detect.
 */
export class NoWalSyncFileSystem extends FaultFileSystem {
  override open(path: string, options: OpenOptions = {}): Promise<File> {
    return super.open(path, path.endsWith(".wal") ? { ...options, dataSync: false } : options);
  }
}
