/**
 * The interfaces through which the daemon accesses time, randomness, the disk and logging.
 *
 * No code outside this directory and `main.ts` may use the clock, timers, `node:fs`, random sources or the
 * standard streams directly. The simulator replaces every member of `Env` with a deterministic fake and
 * controls time, so a whole cluster can run from one seed.
 */
import type { FileSystem } from "./file-system.ts";

/** A pending timer created by `Clock.setTimer`. */
export interface Timer {
  /** Idempotent; after it returns the callback will not run. */
  cancel(): void;
}

export interface Clock {
  /** Fractional milliseconds since an arbitrary origin. Never decreases. Use this for durations. */
  monotonicMs(): number;
  /** Milliseconds since the Unix epoch. May jump in either direction, so use `monotonicMs` for timeouts. */
  wallMs(): number;
  /** Runs `callback` once, not before `delayMs` milliseconds have passed. Does not keep the process alive. */
  setTimer(delayMs: number, callback: () => void): Timer;
  /** Runs `callback` in the next event-loop iteration, after pending I/O callbacks. */
  defer(callback: () => void): void;
}

export interface Random {
  /** A uniform integer in `[0, exclusiveMax)`; `exclusiveMax` is in `[1, 2^32]`. */
  nextInt(exclusiveMax: number): number;
  /** 64 uniform bits. */
  nextUint64(): bigint;
  /** `length` uniform bytes, owned by the caller. */
  bytes(length: number): Uint8Array;
}

export type LogLevel = "debug" | "info" | "warn" | "error" | "dpanic" | "panic" | "fatal";

/** `console` is the human-readable format: the same content in columns, with only the fields as JSON. */
export type LogFormat = "json" | "console";

/** Extra fields of a log line. A `bigint` is printed in decimal, and an `Error` as its message. */
export type LogFields = Readonly<Record<string, unknown>>;

/**
 * Structured logging, usually one JSON object per line: `level`, `ts`, `caller`, `msg`, then the fields. A line is
 * passed to the operating system before the call returns. `fatal` only logs; the caller is responsible for exiting.
 */
export interface Log {
  debug(msg: string, fields?: LogFields): void;
  info(msg: string, fields?: LogFields): void;
  warn(msg: string, fields?: LogFields): void;
  error(msg: string, fields?: LogFields): void;
  fatal(msg: string, fields?: LogFields): void;
  /** Reports whether this level is enabled. Use it to guard fields that are expensive to build. */
  enabled(level: LogLevel): boolean;
}

/** Compresses to raw deflate at the fastest level, on another thread. Resolves to consecutive chunks. */
export type Deflate = (bytes: Uint8Array) => Promise<Uint8Array[]>;

export interface Env {
  readonly clock: Clock;
  readonly random: Random;
  readonly fs: FileSystem;
  readonly log: Log;
  /** The simulator omits this, because it has no other threads. */
  readonly deflate?: Deflate | undefined;
}
