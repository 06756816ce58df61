/** The transport-independent lifecycle of a call: it is open until its handler ends it or it is canceled. */
import { GrpcCode, Lease, MEMORY_REFUSAL } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { runWithAdmission } from "../../base/memory/read-memory.ts";
import type {
  Call,
  CallClient,
  CallMeter,
  Exchange,
  Interceptor,
  LongCallKind,
} from "./service.ts";
import type { MethodCounts } from "./method-counts.ts";
import { type ReadAdmission, type Reservation, SMALL_READ_BYTES } from "./memory/read-admission.ts";
import { RpcError } from "./status.ts";

const CANCELED = new RpcError(GrpcCode.Canceled, "context canceled");
const EXPIRED = new RpcError(GrpcCode.DeadlineExceeded, "context deadline exceeded");
const RETIRED = new RpcError(
  GrpcCode.Unavailable,
  `${MEMORY_REFUSAL}too many connections; close the unused ones, or use another member`,
);

/** A call that is younger than this may end by itself: an uncontended Lock or Campaign, or a single lease renewal. */
const SHORT_CALL_MS_MAX = 1_000;

export interface BaseCallContext {
  readonly clock: Clock;
  readonly interceptors: readonly Interceptor[];
  /** If omitted, reads are never queued. */
  readonly reads?: ReadAdmission | undefined;
}

export abstract class BaseCall implements Call {
  abstract readonly path: string;
  abstract readonly isStream: boolean;
  abstract readonly isOpenEnded: boolean;
  abstract readonly peer: string;
  abstract readonly certificateName: string | undefined;
  abstract readonly client: CallClient;
  abstract readonly exchange: Exchange | undefined;
  onRequest: ((request: unknown) => void) | undefined = undefined;
  beforeAbort: (() => Promise<void>) | undefined = undefined;
  meter: CallMeter | undefined = undefined;
  requestBytes = 0;
  /** Monotonic milliseconds; Infinity if the client set no deadline. */
  deadlineMs: number = Infinity;
  protected abstract readonly context: BaseCallContext;
  /** Monotonic milliseconds. */
  protected abstract readonly startedMs: number;
  protected readonly counts: MethodCounts;
  protected reservation: Reservation | undefined = undefined;
  #state: "open" | "canceled" | "ended" = "open";
  /** The number of interceptors that have accepted the call. Only those are notified when it ends. */
  #acceptedBy = 0;
  #listeners: (() => void)[] | undefined = undefined;
  #controller: AbortController | undefined = undefined;
  #isAborting = false;

  constructor(counts: MethodCounts) {
    this.counts = counts;
  }

  abstract get(key: string): string | undefined;
  abstract setHeader(key: string, value: string | Uint8Array): void;
  abstract setTrailer(key: string, value: string | Uint8Array): void;
  abstract sendInitialMetadata(): void;
  /** Like `abort`, without the handler's last responses. */
  abstract abortNow(status: RpcError): void;
  /** Releases the call's resources. Runs whether the call completed or was canceled. */
  protected abstract onClosed(durationMs: number): void;
  /** The transport releases the reservation once it has sent or discarded the response. */
  protected abstract openReservation(reads: ReadAdmission): Reservation;

  get isOpen(): boolean {
    return this.#state === "open";
  }

  get isCanceled(): boolean {
    return this.#state === "canceled";
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      const controller = new AbortController();
      this.#controller = controller;
      this.onCancel(() => controller.abort());
    }
    return this.#controller.signal;
  }

  onCancel(listener: () => void): void {
    if (this.#state === "canceled") listener();
    else if (this.#state === "open") (this.#listeners ??= []).push(listener);
  }

  get readBytesMax(): number {
    return this.context.reads?.readBytesMax ?? Infinity;
  }

  reserve(bytes: number, certainBytes?: number): void {
    if (bytes <= SMALL_READ_BYTES && this.reservation === undefined) return;
    this.#ensureReservation()?.reserve(bytes, certainBytes);
  }

  async reserveUntilEnd(kind: LongCallKind, bytes: number): Promise<void> {
    await runWithAdmission(() => this.#ensureReservation()?.reserveUntilEnd(kind, bytes));
  }

  #ensureReservation(): Reservation | undefined {
    const { reads } = this.context;
    if (reads === undefined) return undefined;
    if (!this.isOpen) throw CANCELED;
    return (this.reservation ??= this.openReservation(reads));
  }

  /** Runs the interceptors. Throws if one of them rejects the call. */
  intercept(): void {
    const { interceptors } = this.context;
    while (this.#acceptedBy < interceptors.length) {
      interceptors[this.#acceptedBy]!.begin?.(this);
      this.#acceptedBy += 1;
    }
  }

  abort(status: RpcError): void {
    if (this.beforeAbort === undefined) return this.abortNow(status);
    if (this.#isAborting || !this.isOpen) return;
    this.#isAborting = true;
    void this.beforeAbort().then(() => this.abortNow(status));
  }

  /** See `StreamOwner`. */
  onRetire(): void {
    if (this.isOpenEnded) this.abort(RETIRED);
  }

  /** Aborts a call that may never end by itself, because the server stops. */
  abortForStop(status: RpcError): void {
    const { clock } = this.context;
    const leftMs = this.startedMs + SHORT_CALL_MS_MAX - clock.monotonicMs();
    const mayBeShort = !this.isStream || this.path === Lease.leaseKeepAlive.path;
    if (!mayBeShort || leftMs <= 0) this.abort(status);
    else clock.setTimer(leftMs, () => this.abort(status));
  }

  onDeadline(): void {
    this.abortNow(EXPIRED);
  }

  /** Called when the client disconnects or resets the stream. */
  onCanceled(): void {
    this.cancel(CANCELED);
  }

  /** Called when the handler ends the call. The status is OK if `error` is omitted. Idempotent. */
  markEnded(error?: RpcError): void {
    if (this.#state === "open") {
      this.#close("ended", error?.code ?? GrpcCode.OK, error?.message ?? "");
    }
  }

  /** `sendStatus` sends the status to the client. It runs before the handler is notified. */
  protected cancel(error: RpcError, sendStatus?: (error: RpcError) => void): void {
    if (this.#state !== "open") return;
    const listeners = this.#listeners;
    this.#close("canceled", error.code, error.message);
    sendStatus?.(error);
    if (listeners !== undefined) for (const listener of listeners) listener();
  }

  #close(state: "canceled" | "ended", code: number, message: string): void {
    this.#state = state;
    this.#listeners = undefined;
    const { clock, interceptors } = this.context;
    const durationMs = clock.monotonicMs() - this.startedMs;
    this.reservation?.callEnded();
    this.onClosed(durationMs);
    this.counts.handled[code]! += 1;
    this.counts.onHandled?.(durationMs / 1000);
    for (let index = 0; index < this.#acceptedBy; index++) {
      interceptors[index]!.end?.(this, code, message, durationMs);
    }
  }
}
