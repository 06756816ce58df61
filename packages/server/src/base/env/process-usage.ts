/** Resource usage of this process, from the operating system and Node.js. */
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { availableParallelism, totalmem } from "node:os";
import { performance } from "node:perf_hooks";

import type * as V8 from "node:v8";
import { readProc } from "@kvorum/proto/unix";
import { Cgroup } from "./cgroup.ts";

export interface ProcessUsage {
  /** The executable and its arguments. */
  readonly commandLine: readonly string[];
  readonly nodeVersion: string;
  readonly cpuSeconds: number;
  /** Seconds since the Unix epoch. */
  readonly startedAtSeconds: number;
  readonly residentBytes: number;
  readonly heapUsedBytes: number;
  readonly heapTotalBytes: number;
  /** Off-heap memory used by buffers. */
  readonly externalBytes: number;
  /** The event loop's total active and idle time since the process started. */
  readonly loopActiveSeconds: number;
  readonly loopIdleSeconds: number;
  /** Undefined where there is no `/proc`. */
  readonly system: SystemUsage | undefined;
}

export interface SystemUsage {
  readonly virtualBytes: number;
  /** Anonymous resident memory (`RssAnon`), which the kernel cannot reclaim because no file backs it. */
  readonly anonymousBytes: number;
  /** The host's total memory or the limit of the cgroup, whichever is lower. */
  readonly memoryBytesMax: number;
  readonly openFiles: number;
  readonly openFilesMax: number;
}

const MICROSECONDS = 1e6;
/** For systems that hide both /proc/meminfo and sysinfo, where Node.js reports no memory at all. */
const ASSUMED_MEMORY_BYTES = 2 * 1024 ** 3;

export function readProcessUsage(memoryLimit?: number | string): ProcessUsage {
  const { user, system } = readCpuUsage();
  const { rss, heapUsed, heapTotal, external } = readMemoryUsage();
  const { active, idle } = performance.eventLoopUtilization();
  return {
    commandLine: process.argv.slice(1),
    nodeVersion: process.version,
    cpuSeconds: (user + system) / MICROSECONDS,
    startedAtSeconds: performance.timeOrigin / 1000,
    residentBytes: rss,
    heapUsedBytes: heapUsed,
    heapTotalBytes: heapTotal,
    externalBytes: external,
    loopActiveSeconds: active / 1000,
    loopIdleSeconds: idle / 1000,
    system: readSystemUsage(memoryLimit),
  };
}

function readCpuUsage(): NodeJS.CpuUsage {
  try {
    return process.cpuUsage();
  } catch {
    // A seccomp filter may deny getrusage.
    return { user: 0, system: 0 };
  }
}

function readMemoryUsage(): Omit<NodeJS.MemoryUsage, "arrayBuffers"> {
  try {
    return process.memoryUsage();
  } catch {
    // Reading the resident size needs /proc and a free file descriptor. Without them, V8's own usage is the
    // best estimate.
    const heap = (createRequire(import.meta.url)("node:v8") as typeof V8).getHeapStatistics();
    return {
      rss: heap.total_physical_size + heap.external_memory,
      heapUsed: heap.used_heap_size,
      heapTotal: heap.total_heap_size,
      external: heap.external_memory,
    };
  }
}

function readBytesField(status: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(status)?.[1]) * 1024;
}

/** See `SystemUsage.anonymousBytes`. Returns undefined without `/proc` or a free file descriptor. */
export function readAnonymousBytes(): number | undefined {
  return readBytesField(readProc("self", "status"), "RssAnon") || undefined;
}

function readSystemUsage(memoryLimit?: number | string): SystemUsage | undefined {
  try {
    const status = readFileSync("/proc/self/status", "latin1");
    return {
      virtualBytes: readBytesField(status, "VmSize"),
      anonymousBytes: readBytesField(status, "RssAnon"),
      memoryBytesMax: memoryBytesMax(memoryLimit),
      openFiles: readdirSync("/proc/self/fd").length,
      openFilesMax: openFilesMax(),
    };
  } catch {
    // Only Linux has these `/proc` files.
    return undefined;
  }
}

let cgroup: Cgroup | undefined;

/** The cores that the process may keep busy. A CPU quota can make this a fraction. */
export function coresMax(): number {
  cgroup ??= new Cgroup();
  return Math.min(availableParallelism(), cgroup.coresMax());
}

/** The number of threads that libuv shares between disk I/O and hashing. */
export function threadPoolSize(): number {
  return Number(process.env["UV_THREADPOOL_SIZE"]) || 4;
}

/** Bytes of memory beyond which the process is killed. A size from `--memory-limit` replaces the detected one. */
export function hardMemoryBytesMax(configured?: number | string): number {
  if (typeof configured === "number") return configured;
  // If there is no limit, Node.js returns 0 or a number larger than the total memory.
  const reported = process.constrainedMemory() || Infinity;
  cgroup ??= new Cgroup();
  const allowed = cgroup.isSoftLimit(reported) ? Infinity : reported;
  return Math.min(allowed, cgroup.memoryBytesMax(), totalmem() || ASSUMED_MEMORY_BYTES);
}

/** Bytes of memory that the process may use without being throttled. Caches and buffers are sized by it. */
export function memoryBytesMax(configured?: number | string): number {
  if (typeof configured === "number") return configured;
  cgroup ??= new Cgroup();
  return Math.min(hardMemoryBytesMax(), cgroup.memoryHighBytes());
}

/** The typical limit, assumed on systems that do not report one. */
const DEFAULT_LIMIT = 1024;

/** Returns the limit on open files for this process. Node.js has already raised it as far as it can. */
export function openFilesMax(fallback: number = DEFAULT_LIMIT): number {
  // Only Linux has this file.
  const limits = readProc("self", "limits");
  const soft = /^Max open files +(\d+|unlimited)/m.exec(limits)?.[1] ?? String(fallback);
  return soft === "unlimited" ? Infinity : Number(soft);
}

export function processVariables(): Readonly<Record<string, string | undefined>> {
  return process.env;
}
