/** The requests made by the clients of a run, and their responses. */
import type { KeyValue, RangeRequest, RangeResponse, TxnRequest, TxnResponse } from "@kvorum/proto";

/** An acknowledged write. `requestText` is the value written, which is unique to the request. */
export interface AcknowledgedWrite {
  readonly requestText: string;
  readonly revision: number;
  readonly startMs: number;
  readonly endMs: number;
}

export interface CompletedRead {
  readonly request: RangeRequest;
  readonly response: RangeResponse;
  readonly linearizable: boolean;
  readonly startMs: number;
}

/** A linearizable transaction, or a single operation in the form of one. */
export interface CompletedTxn {
  readonly request: TxnRequest;
  readonly response: TxnResponse;
  readonly startMs: number;
}

export interface SeenEvent {
  readonly revision: number;
  readonly isDelete: boolean;
  readonly key: string;
  readonly value: string;
}

export interface WatchedEvent extends SeenEvent {
  readonly prevKv: KeyValue | undefined;
  /** True if the member had compacted the revision before the event when the event arrived. */
  readonly isCompacted: boolean;
}

/** One watch on one member, starting at `startRevision`. */
export interface WatchRecord {
  readonly key: string;
  readonly rangeEnd: string;
  readonly startRevision: number;
  readonly wantsPrevKv: boolean;
  readonly events: WatchedEvent[];
  /** The compact revision reported by a cancellation, or undefined if there was none. */
  compactRevision: number | undefined;
}

export interface KeepAlive {
  readonly lease: bigint;
  /** The time at which the client sent it. The lease must live at least until this time plus its TTL. */
  readonly sentMs: number;
  readonly ttlSeconds: number;
  /** Recorded if a live restore may have run concurrently. */
  readonly receivedMs?: number;
}

export class History {
  readonly writes: AcknowledgedWrite[] = [];
  /** The `requestText` of each write that was reported to the client as not applied. */
  readonly unappliedWrites: string[] = [];
  readonly reads: CompletedRead[] = [];
  readonly txns: CompletedTxn[] = [];
  readonly watches: WatchRecord[] = [];
  readonly keepAlives: KeepAlive[] = [];
  /** The leases that a client tried to revoke, regardless of the response. */
  readonly revokedByClients = new Set<bigint>();
  /** Number of failed requests, by error. */
  readonly failures = new Map<string, number>();

  recordFailure(error: unknown): void {
    const message = error instanceof Error ? error.message : String(error);
    this.failures.set(message, (this.failures.get(message) ?? 0) + 1);
  }
}
