/** Streams over a `SharedDescriptor`. The event loop cannot watch one, so they try again until it is ready. */
import { Readable, Writable } from "node:stream";
import type { SharedDescriptor } from "./shared-descriptor.ts";

const READ_BYTES = 64 * 1024;
/** A process that keeps up needs less than this, and a timer's resolution would limit its throughput. */
const SPIN_MS = 0.3;
const RETRY_MS_MAX = 25;
/** An exit waits this long for a reader that makes no progress. */
const EXIT_WAIT_MS = 1000;

function retry(attempt: () => void, idleSinceMs: number): void {
  const idleMs = performance.now() - idleSinceMs;
  if (idleMs < SPIN_MS) setImmediate(attempt);
  else setTimeout(attempt, Math.min(idleMs / 2, RETRY_MS_MAX));
}

export class SharedInput extends Readable {
  readonly fd = 0;
  readonly #descriptor: SharedDescriptor;
  readonly #buffer = Buffer.allocUnsafe(READ_BYTES);

  constructor(descriptor: SharedDescriptor) {
    super();
    this.#descriptor = descriptor;
  }

  override _read(): void {
    const sinceMs = performance.now();
    const attempt = (): void => {
      if (this.destroyed) return;
      let count: number | undefined;
      try {
        count = this.#descriptor.read(this.#buffer);
      } catch (error) {
        return void this.destroy(error as Error);
      }
      if (count === undefined) retry(attempt, sinceMs);
      else this.push(count === 0 ? null : Buffer.from(this.#buffer.subarray(0, count)));
    };
    // An endless input must not keep timers and signal listeners from running.
    setImmediate(attempt);
  }
}

/** Writes at once if there is room, which keeps the order of stdout, stderr and the output of child processes. */
export class SharedOutput extends Writable {
  readonly fd: number;
  readonly #descriptor: SharedDescriptor;
  #pending: { rest: Uint8Array; readonly done: (error?: Error) => void } | undefined;
  readonly #droppable = new WeakSet<Uint8Array>();
  #progressMs = 0;
  #isRetrying = false;

  constructor(fd: number, descriptor: SharedDescriptor) {
    super();
    this.fd = fd;
    this.#descriptor = descriptor;
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error) => void): void {
    this.#pending = { rest: chunk, done: this.#droppable.has(chunk) ? () => done() : done };
    this.#progressMs = performance.now();
    this.#advance();
  }

  /** Like `write`, but a failure is no error, and later lines are still tried: a FIFO may get a new reader. */
  writeOrDrop(text: string): void {
    const chunk = Buffer.from(text);
    this.#droppable.add(chunk);
    this.write(chunk);
  }

  /** Blocks until the buffered output is written, or the reader has stalled. */
  flushSync(): void {
    while (this.#pending !== undefined && performance.now() - this.#progressMs < EXIT_WAIT_MS) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
      this.#advance();
    }
  }

  #advance(): void {
    const pending = this.#pending;
    if (pending === undefined) return;
    let failure: Error | undefined;
    try {
      while (pending.rest.length > 0) {
        const count = this.#descriptor.write(pending.rest);
        if (count === undefined) return this.#retry();
        pending.rest = pending.rest.subarray(count);
        this.#progressMs = performance.now();
      }
    } catch (error) {
      failure = error as Error;
    }
    this.#pending = undefined;
    pending.done(failure);
  }

  #retry(): void {
    if (this.#isRetrying) return;
    this.#isRetrying = true;
    retry(() => {
      this.#isRetrying = false;
      this.#advance();
    }, this.#progressMs);
  }
}
