/** Creates snapshot files outside the event loop, in threads of their own (see `backup-thread.ts`). */
import { on } from "node:events";
import { Worker } from "node:worker_threads";
import { atProcessEnd } from "../env/process-end.ts";
import { assert } from "../lib/assert.ts";
import { errorCode } from "../lib/error-code.ts";
import type { SnapshotFile } from "../member/member-options.ts";
import { DamagedRecordError, type VersionName } from "../mvcc/damaged-records.ts";
import type { EngineSharing } from "../storage/level/classic-level.ts";

/** Each thread takes some tens of megabytes, and a CPU. */
const THREADS_MAX = 2;
/** How long the end of the process waits for a thread to close the database. */
const EXIT_WAIT_MS = 2_000;

export interface ThreadScript {
  readonly url: URL;
  /** Node's flags for the thread, which does not inherit those of the process. */
  readonly flags: readonly string[];
}

const BUILT: ThreadScript = { url: new URL("backup-thread.js", import.meta.url), flags: [] };

/** Tells a thread to create a file. */
export interface BackupOrder {
  readonly directory: string;
  readonly answers: Int32Array;
  /** True if damaged records are left out instead of ending the file. */
  readonly isPartial: boolean;
}

/** The thread's answer to an order: the length of the file, and the records left out. */
export interface BackupHead {
  readonly totalBytes: number;
  readonly leftOut: readonly VersionName[];
}

/** Sent instead of a chunk when records are damaged: the file ends there. */
export interface BackupDamage {
  readonly damaged: readonly VersionName[];
}

/** Tells a thread to close the database, if it has it open, and to end. */
export type EndOrder = "end";

/** A thread that serves one directory. */
interface Thread {
  readonly worker: Worker;
  /** Resolves when it has ended. */
  readonly ended: Promise<void>;
  /** 1 from an order until the thread has closed the database again, otherwise 0. */
  readonly mayHaveOpen: Int32Array;
  /** Its last file is complete. The next one takes less time, because V8 has already compiled the code. */
  isIdle: boolean;
}

export class BackupThreads implements EngineSharing {
  /** By directory, for the databases that are open. */
  readonly #threads = new Map<string, Set<Thread>>();
  readonly #script: ThreadScript;

  constructor(script: ThreadScript = BUILT) {
    this.#script = script;
  }

  opened(directory: string): void {
    assert(!this.#threads.has(directory), `${directory} is open already`);
    this.#threads.set(directory, new Set());
  }

  async closing(directory: string): Promise<void> {
    const threads = this.#threads.get(directory) ?? [];
    this.#threads.delete(directory);
    await Promise.all([...threads].map(end));
  }

  /**
   * Returns the file of the directory's last checkpoint, once `checkpoint` has made it. The thread
   * pauses now and then while `answers` changes. Undefined if the database is closed, enough threads
   * are running, or the system allows no further thread.
   */
  open(
    directory: string,
    checkpoint: () => Promise<unknown>,
    answers: Int32Array,
    isPartial = false,
  ): Promise<SnapshotFile> | undefined {
    const threads = this.#threads.get(directory);
    if (threads === undefined) return undefined;
    const idle = [...threads].find(({ isIdle }) => isIdle);
    if (idle === undefined && threads.size >= THREADS_MAX) return undefined;
    const thread = idle ?? this.#start(threads);
    if (thread === undefined) return undefined;
    thread.isIdle = false;
    return fileOf(thread, checkpoint, { directory, answers, isPartial });
  }

  #start(threads: Set<Thread>): Thread | undefined {
    const { url, flags } = this.#script;
    const mayHaveOpen = new Int32Array(new SharedArrayBuffer(4));
    let worker: Worker;
    try {
      worker = new Worker(url, { execArgv: [...flags], workerData: mayHaveOpen });
    } catch (error) {
      // The process is at its task limit: systemd's TasksMax, or the pids limit of a pod.
      if (errorCode(error) === "ERR_WORKER_INIT_FAILED") return undefined;
      throw error;
    }
    const ended = new Promise<void>((resolve) => worker.once("exit", () => resolve()));
    const thread = { worker, ended, mayHaveOpen, isIdle: false };
    const forget = atProcessEnd(() => endNow(thread));
    threads.add(thread);
    // The reader of the file gets the error. Without a reader it must not end the process.
    worker.on("error", () => undefined);
    worker.on("exit", () => {
      forget();
      threads.delete(thread);
    });
    return thread;
  }
}

/**
 * Threads are never ended by `terminate`. That may happen while an iterator is created, which nobody
 * could then close, and LevelDB aborts the process when a database with an open iterator is closed.
 */
function end({ worker, ended }: Thread): Promise<void> {
  worker.postMessage("end" satisfies EndOrder);
  return ended;
}

/** Called when the process exits: Node then terminates the thread, which must close the database before. */
function endNow(thread: Thread): void {
  void end(thread);
  Atomics.wait(thread.mayHaveOpen, 0, 1, EXIT_WAIT_MS);
}

async function fileOf(
  thread: Thread,
  checkpoint: () => Promise<unknown>,
  order: BackupOrder,
): Promise<SnapshotFile> {
  const messages = on(thread.worker, "message", { close: ["exit"] });
  try {
    // Meanwhile a new thread loads its code.
    await checkpoint();
    Atomics.store(thread.mayHaveOpen, 0, 1);
    thread.worker.postMessage(order);
    return new ThreadsFile(thread, messages, (await nextOf(messages)) as BackupHead);
  } catch (error) {
    await end(thread);
    throw error;
  }
}

class ThreadsFile implements SnapshotFile {
  readonly totalBytes: number;
  readonly leftOut: readonly VersionName[];
  readonly chunks: AsyncGenerator<Buffer>;
  readonly #thread: Thread;
  readonly #messages: AsyncIterator<unknown>;
  #leftBytes: number;
  #isClosed = false;

  constructor(thread: Thread, messages: AsyncIterator<unknown>, head: BackupHead) {
    this.#thread = thread;
    this.#messages = messages;
    this.totalBytes = head.totalBytes;
    this.leftOut = head.leftOut;
    this.#leftBytes = head.totalBytes;
    this.chunks = this.#read();
  }

  /** A chunk returned after the end would count for the thread's next file, so it is dropped. */
  release({ buffer }: Buffer): void {
    if (this.#isClosed) return;
    this.#thread.worker.postMessage(new Uint8Array(buffer), [buffer as ArrayBuffer]);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#messages.return?.();
    if (this.#leftBytes > 0) await end(this.#thread);
    else this.#thread.isIdle = true;
  }

  async *#read(): AsyncGenerator<Buffer> {
    while (this.#leftBytes > 0) {
      const message = (await nextOf(this.#messages)) as Uint8Array | BackupDamage;
      if ("damaged" in message) throw new DamagedRecordError(message.damaged);
      const { buffer, byteOffset, length } = message;
      this.#leftBytes -= length;
      yield Buffer.from(buffer, byteOffset, length);
    }
  }
}

async function nextOf(messages: AsyncIterator<unknown>): Promise<unknown> {
  const result = await messages.next();
  if (result.done === true) throw new Error("the store was closed during its backup");
  return (result.value as unknown[])[0];
}
