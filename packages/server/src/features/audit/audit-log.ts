/**
 * Queues audit records for a sink that may be slow, stalled or failing. Adding a record never waits. Each class of
 * records has its own share of memory, and what does not fit is counted and reported in a gap record.
 */
import type { Clock, Log, Timer } from "../../base/env/env.ts";
import { formatTimestamp } from "../../base/env/timestamp.ts";
import { withTimeout } from "../../base/env/with-timeout.ts";
import { counter, gauge, labels, type MetricFamily } from "../../base/metrics/metric-family.ts";
import { TokenBucket } from "../../transport/rpc/http2/token-bucket.ts";
import type { WriteResult } from "./audit-file.ts";
import { type AuditEvent, formatRecord } from "./record.ts";

const CLASSES = ["admin", "login", "denial"] as const;
/** `denial` holds every record that a client can cause without any privilege. */
export type RecordClass = (typeof CLASSES)[number];

const MIB = 1024 * 1024;
const QUEUE_BYTES_MAX: Readonly<Record<RecordClass, number>> = {
  admin: 4 * MIB,
  login: MIB,
  denial: MIB,
};
/** Bounds how fast one source of denials can fill the disk, and leaves room in the queue for other sources. */
export const DENIAL_BURST = 1000;
const DENIALS_PER_SECOND = 20;
const SOURCES_MAX = 1024;
const BATCH_LINES_MAX = 512;
const RETRY_MS = 100;
const GAP_INTERVAL_MS = 1000;
const WARNING_INTERVAL_MS = 60_000;
const CLOSE_TIMEOUT_MS = 2000;

export interface AuditSink {
  /** Never rejects. Only one write is in progress at a time. */
  write(lines: readonly string[], shouldSync: boolean): Promise<WriteResult>;
  /** Blocks until the lines are written, after those of a write in progress. */
  writeAtExit(lines: readonly string[], timeoutMs: number): void;
  close(): void;
}

export interface AuditLogOptions {
  readonly sink: AuditSink;
  readonly clock: Clock;
  readonly log: Log;
  readonly member: string;
  readonly getMemberId: () => string | undefined;
}

interface Queued {
  readonly line: string;
  readonly bytes: number;
  readonly kind: RecordClass | "gap" | "lifecycle";
}

interface Gap {
  readonly fromMs: number;
  toMs: number;
  readonly dropped: Record<RecordClass, number>;
  readonly reasons: Set<string>;
}

const zeroCounts = (): Record<RecordClass, number> => ({ admin: 0, login: 0, denial: 0 });

export class AuditLog {
  readonly #options: AuditLogOptions;
  readonly #queue: Queued[] = [];
  readonly #queuedBytes = { ...zeroCounts(), gap: 0, lifecycle: 0 };
  readonly #dropped = zeroCounts();
  /** By source, least recently seen first. */
  readonly #denialRates = new Map<string, TokenBucket>();
  #sequence = 0;
  #written = 0;
  #writeErrors = 0;
  #gap: Gap | undefined;
  #gapTimer: Timer | undefined;
  /** The number of records at the head of the queue that the sink is writing. */
  #inFlight = 0;
  #isWriting = false;
  #isFailing = false;
  readonly #warnedMs = new Map<string, number>();
  #closed: PromiseWithResolvers<void> | undefined;
  #isSinkClosed = false;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    this.#enqueue("lifecycle", { category: "audit", action: "audit.start" });
  }

  /** `source` names the client for the rate limit on denials. `describe` is not called for a dropped record. */
  add(kind: RecordClass, source: string, describe: () => AuditEvent): void {
    if (this.#closed !== undefined) return;
    if (this.#queuedBytes[kind] >= QUEUE_BYTES_MAX[kind]) this.#drop(kind, "queue-full");
    else if (kind === "denial" && !this.#admitDenial(source)) this.#drop(kind, "rate-limit");
    else this.#enqueue(kind, describe());
  }

  /** Writes the queued records, and gives up on a sink that does not take them in time. Never rejects. */
  async close(): Promise<void> {
    if (this.#closed !== undefined) return this.#closed.promise;
    const { clock, log, sink } = this.#options;
    const closed = this.#finish();
    await withTimeout(clock, CLOSE_TIMEOUT_MS, closed.promise, closed.resolve);
    this.#isSinkClosed = true;
    sink.close();
    if (this.#queue.length > 0) {
      log.error("stopped with audit records unwritten", {
        records: this.#queue.length,
        "dropped-since-start": CLASSES.reduce((sum, kind) => sum + this.#dropped[kind], 0),
      });
    }
  }

  /** Like `close`, for a process whose event loop will not run again. */
  closeAtExit(): void {
    if (this.#isSinkClosed) return;
    if (this.#closed === undefined) this.#finish();
    const lines = this.#queue.slice(this.#inFlight).map(({ line }) => line);
    this.#options.sink.writeAtExit(lines, CLOSE_TIMEOUT_MS);
  }

  metrics(): MetricFamily[] {
    return [
      counter("kvorum_audit_records_total", "Records written to the audit log.", this.#written),
      counter(
        "kvorum_audit_dropped_records_total",
        "Audit records dropped because the queue was full or a client exceeded the rate limit on denials.",
        CLASSES.map((kind) => [labels({ class: kind }), this.#dropped[kind]]),
      ),
      counter(
        "kvorum_audit_write_errors_total",
        "Failed attempts to write to the audit log.",
        this.#writeErrors,
      ),
      gauge("kvorum_audit_queued_records", "Audit records not yet written.", this.#queue.length),
    ];
  }

  #finish(): PromiseWithResolvers<void> {
    this.#gapTimer?.cancel();
    this.#enqueueGap();
    this.#enqueue("lifecycle", { category: "audit", action: "audit.stop" });
    this.#closed = Promise.withResolvers();
    return this.#closed;
  }

  #admitDenial(source: string): boolean {
    const rates = this.#denialRates;
    const rate = rates.get(source) ?? new TokenBucket(DENIAL_BURST, DENIALS_PER_SECOND);
    rates.delete(source);
    rates.set(source, rate);
    if (rates.size > SOURCES_MAX) rates.delete(rates.keys().next().value!);
    return rate.take(this.#options.clock.monotonicMs());
  }

  #enqueue(kind: Queued["kind"], event: AuditEvent): void {
    const { clock, member, getMemberId } = this.#options;
    const [wallMs, sequence, memberId] = [clock.wallMs(), ++this.#sequence, getMemberId()];
    const line = formatRecord({ wallMs, sequence, member, memberId }, event);
    const bytes = Buffer.byteLength(line);
    this.#queue.push({ line, bytes, kind });
    this.#queuedBytes[kind] += bytes;
    if (this.#isWriting) return;
    this.#isWriting = true;
    clock.defer(() => void this.#writeBatch());
  }

  #drop(kind: RecordClass, reason: string): void {
    const nowMs = this.#options.clock.wallMs();
    if (this.#gap === undefined) {
      this.#gap = { fromMs: nowMs, toMs: nowMs, dropped: zeroCounts(), reasons: new Set() };
      this.#scheduleGap();
      this.#warn("dropping audit records", { class: kind, reason });
    }
    this.#gap.toMs = nowMs;
    this.#gap.dropped[kind]++;
    this.#gap.reasons.add(reason);
    this.#dropped[kind]++;
  }

  /** Gap records are never dropped. To bound their number, a gap stays open while the previous one is unwritten. */
  #scheduleGap(): void {
    this.#gapTimer = this.#options.clock.setTimer(GAP_INTERVAL_MS, () => {
      if (this.#queuedBytes.gap > 0) this.#scheduleGap();
      else this.#enqueueGap();
    });
  }

  #enqueueGap(): void {
    if (this.#gap === undefined) return;
    const { fromMs, toMs, dropped, reasons } = this.#gap;
    this.#gap = undefined;
    const [from, to] = [formatTimestamp(fromMs), formatTimestamp(toMs)];
    const gap = { from, to, dropped, reasons: [...reasons] };
    this.#enqueue("gap", { category: "audit", action: "audit.gap", gap });
  }

  async #writeBatch(): Promise<void> {
    if (this.#isSinkClosed) return;
    const { clock, sink } = this.#options;
    const batch = this.#queue.slice(0, BATCH_LINES_MAX);
    // Clients without privileges must not be able to keep a disk that may hold the WAL busy with syncs.
    const shouldSync = batch.some(({ kind }) => kind === "admin" || kind === "lifecycle");
    this.#inFlight = batch.length;
    const lines = batch.map(({ line }) => line);
    const { taken, error } = await sink.write(lines, shouldSync);
    this.#inFlight = 0;
    this.#written += taken;
    for (const { kind, bytes } of this.#queue.splice(0, taken)) this.#queuedBytes[kind] -= bytes;
    this.#report(error);
    if (error !== undefined) clock.setTimer(RETRY_MS, () => void this.#writeBatch());
    else if (this.#queue.length > 0) clock.defer(() => void this.#writeBatch());
    else {
      this.#isWriting = false;
      this.#closed?.resolve();
    }
  }

  #report(error: WriteResult["error"]): void {
    if (error === undefined) {
      if (this.#isFailing) this.#options.log.info("writing to the audit log again");
      this.#isFailing = false;
      return;
    }
    // A full pipe is backpressure. It becomes a problem only when records are dropped.
    if (error.code === "EAGAIN") return;
    this.#writeErrors++;
    const hasNoReader = error.code === "ENXIO" || error.code === "EPIPE";
    const fields = { error: hasNoReader ? "the pipe has no reader" : error.message };
    if (this.#warn("cannot write to the audit log; queuing its records", fields)) {
      this.#isFailing = true;
    }
  }

  /** Returns false if the message was logged too recently. */
  #warn(message: string, fields: Readonly<Record<string, string>>): boolean {
    const { clock, log } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - (this.#warnedMs.get(message) ?? -Infinity) < WARNING_INTERVAL_MS) return false;
    this.#warnedMs.set(message, nowMs);
    log.warn(message, fields);
    return true;
  }
}
