/**
 * Serves requests that must not wait for a long apply, yet must not miss a committed change: lease renewals, logins
 * and health checks. After a ReadIndex round, it reads the entries that are committed but not applied, and remembers the
 * few that matter to such requests. A request waits only if it depends on the outcome of one of those.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Caller } from "../../store/auth/caller.ts";
import type { Clock } from "../../base/env/env.ts";
import { Reply, type ReplyListener } from "../../base/lib/reply.ts";
import type { RaftLog } from "../../consensus/raft/log/log.ts";
import type { Entry } from "../../consensus/raft/messages.ts";
import {
  decodeRaftRequest,
  peekRequestKind,
  hasTokenHash,
  type RaftRequest,
} from "../../store/state/raft-request.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";

export interface LogLookaheadOptions {
  readonly state: StateMachine;
  readonly log: Pick<RaftLog, "committed" | "firstIndex" | "slice">;
  readonly reads: {
    readonly isStopped: boolean;
    readonly refusal?: EtcdError | undefined;
    readIndex(isLeaderOnly: boolean): Reply<number>;
  };
  readonly clock: Clock;
  readonly timeoutMs: number;
}

export interface UnappliedRequest {
  readonly index: number;
  readonly caller: Caller;
}

export interface UnappliedGrant extends UnappliedRequest {
  readonly ttlSeconds: number;
  /** The index of the preceding grant of the same ID, or 0. */
  readonly previousIndex: number;
}

export interface UnappliedCheckpoint {
  readonly index: number;
  readonly remainingTtlSeconds: number;
}

/** The last unapplied entry of each kind that names a lease. */
export interface UnappliedLease {
  grant?: UnappliedGrant;
  revocation?: UnappliedRequest;
  checkpoint?: UnappliedCheckpoint;
}

/** Returns a request's result, or undefined to be called again later. `index` is its read index. */
export type Decide<T> = (index: number) => T | undefined;

/** Entries and checkpointed leases read per event-loop iteration. */
const STEP_ITEMS = 1024;
const SLICE_ENTRIES = 64;
const POLL_MS = 2;
/** A member that sends its clients away may still receive entries, and an operator must log in to repair it. */
const COMMIT_PATIENCE_MS = 1_000;
const DECODED_KINDS: ReadonlySet<string> = new Set([
  "leaseGrant",
  "leaseRevoke",
  "leaseCheckpoint",
  "authenticate",
  "liveRestore",
]);

class Waiter<T> extends Reply<T> implements ReplyListener<number> {
  index = 0;
  deadlineMs = Infinity;
  /** The earliest time at which `reads.refusal` ends the wait. */
  refusableMs = 0;
  readonly decide: Decide<T>;
  readonly #onConfirmed: (waiter: Waiter<unknown>) => void;

  constructor(decide: Decide<T>, onConfirmed: (waiter: Waiter<unknown>) => void) {
    super();
    this.decide = decide;
    this.#onConfirmed = onConfirmed;
  }

  onReply(index: number): void {
    this.index = index;
    this.#onConfirmed(this as Waiter<unknown>);
  }

  onFailure(error: unknown): void {
    this.reject(error);
  }
}

export class LogLookahead {
  readonly #options: LogLookaheadOptions;
  /** In the order of each lease's last entry. */
  readonly #leases = new Map<bigint, UnappliedLease & { lastIndex: number }>();
  #scannedIndex = 0;
  /** The last entries read that change users or tokens, change an alarm or a setting, and replace the store. */
  #authIndex = 0;
  #ruleChangeIndex = 0;
  #restoreIndex = 0;
  #waiters: Waiter<unknown>[] = [];
  #isPolling = false;

  constructor(options: LogLookaheadOptions) {
    this.#options = options;
  }

  /** True if users, roles and tokens reflect all entries that have been read. */
  get isAuthCurrent(): boolean {
    return this.isApplied(this.#authIndex) && !this.isRestorePending;
  }

  get isRuleChangePending(): boolean {
    return !this.isApplied(this.#ruleChangeIndex);
  }

  get isRestorePending(): boolean {
    return !this.isApplied(this.#restoreIndex);
  }

  isApplied(index: number): boolean {
    return index <= this.#options.state.applied.index;
  }

  /** Returns undefined if no unapplied entry that has been read names the lease. */
  lease(id: bigint): UnappliedLease | undefined {
    const found = this.#leases.get(id);
    if (found === undefined || this.isApplied(found.lastIndex)) return undefined;
    for (const kind of ["grant", "revocation", "checkpoint"] as const) {
      if (this.isApplied(found[kind]?.index ?? Infinity)) delete found[kind];
    }
    return found;
  }

  /**
   * Calls `decide` once every entry committed before this call has been applied or read. Rejects on timeout, and with
   * `scope` if this member loses leadership during the round. `decide` must not call into Raft.
   */
  run<T>(decide: Decide<T>, scope?: "as-leader"): Reply<T> {
    const waiter = new Waiter(decide, this.#onConfirmed);
    this.#options.reads.readIndex(scope === "as-leader").listen(waiter);
    return waiter;
  }

  /** Resolves once users, roles and tokens reflect every entry committed before this call. */
  async waitForAuth(): Promise<void> {
    await this.run((index) => this.isApplied(index) || this.isAuthCurrent || undefined);
  }

  /** Resolves when a proposal is applied, or earlier if `isCommitted` finds its entry among those read. */
  async waitForCommit(proposal: PromiseLike<unknown>, isCommitted: () => boolean): Promise<void> {
    const waiter = new Waiter<unknown>(() => isCommitted() || undefined, this.#onConfirmed);
    waiter.refusableMs = this.#options.clock.monotonicMs() + COMMIT_PATIENCE_MS;
    proposal.then(
      () => waiter.resolve(true),
      (error: unknown) => waiter.reject(error),
    );
    this.#wait(waiter);
    await waiter;
  }

  readonly #onConfirmed = (waiter: Waiter<unknown>): void => {
    if (!this.#isRead(waiter.index) && !this.#isPolling) this.#scan();
    this.#attempt(waiter);
    if (waiter.isSettled) return;
    waiter.deadlineMs = this.#options.clock.monotonicMs() + this.#options.timeoutMs;
    this.#wait(waiter);
  };

  #isRead(index: number): boolean {
    return index <= this.#scannedIndex || this.isApplied(index);
  }

  #attempt(waiter: Waiter<unknown>): void {
    if (waiter.isSettled || !this.#isRead(waiter.index)) return;
    let result: unknown;
    try {
      result = waiter.decide(waiter.index);
    } catch (error) {
      return waiter.reject(error);
    }
    if (result !== undefined) waiter.resolve(result);
  }

  #wait(waiter: Waiter<unknown>): void {
    this.#waiters.push(waiter);
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#options.clock.setTimer(POLL_MS, () => this.#poll());
  }

  /** Polls, so that committing and applying entries costs nothing while no request waits. */
  #poll(): void {
    const { clock, reads } = this.#options;
    const hasMore = !reads.isStopped && this.#scan();
    const nowMs = clock.monotonicMs();
    for (const waiter of this.#waiters) {
      if (reads.isStopped) waiter.reject(EtcdError.from(EtcdErrors.stopped));
      this.#attempt(waiter);
      const isStuck = !hasMore && waiter.refusableMs <= nowMs;
      if (isStuck && reads.refusal !== undefined) waiter.reject(reads.refusal);
      if (waiter.deadlineMs <= nowMs) {
        waiter.reject(EtcdError.from(EtcdErrors.timeoutWaitAppliedIndex));
      }
    }
    this.#waiters = this.#waiters.filter(({ isSettled }) => !isSettled);
    this.#isPolling = this.#waiters.length > 0;
    if (!this.#isPolling) return;
    if (hasMore) clock.defer(() => this.#poll());
    else clock.setTimer(POLL_MS, () => this.#poll());
  }

  /** Reads some of the committed entries. Returns true if there are more. */
  #scan(): boolean {
    const { state, log } = this.#options;
    this.#forgetApplied();
    this.#scannedIndex = Math.max(this.#scannedIndex, state.applied.index);
    // A snapshot that is being installed has replaced the entries.
    if (this.#scannedIndex + 1 < log.firstIndex()) return false;
    for (let items = 0; this.#scannedIndex < log.committed;) {
      const start = this.#scannedIndex + 1;
      const end = Math.min(start + SLICE_ENTRIES, log.committed + 1);
      for (const entry of log.slice(start, end, Infinity)) {
        if (items >= STEP_ITEMS) return true;
        try {
          items += this.#read(entry);
        } catch {
          // Apply reaches the entry after all earlier ones, and stops the member with a remedy.
          return false;
        }
        this.#scannedIndex = entry.index;
      }
    }
    return false;
  }

  #forgetApplied(): void {
    if (this.isApplied(this.#scannedIndex)) return this.#leases.clear();
    let left = 4 * STEP_ITEMS;
    for (const [id, { lastIndex }] of this.#leases) {
      if (!this.isApplied(lastIndex) || left-- === 0) return;
      this.#leases.delete(id);
    }
  }

  /** Returns the number of items read. */
  #read({ type, index, data }: Entry): number {
    const kind = (type === "EntryNormal" ? peekRequestKind(data) : undefined) ?? "";
    if (DECODED_KINDS.has(kind)) return this.#record(index, decodeRaftRequest(data).request!);
    if (kind.startsWith("auth")) this.#authIndex = index;
    if (kind === "alarm" || kind === "settingsChange") this.#ruleChangeIndex = index;
    return 1;
  }

  #record(index: number, request: RaftRequest): number {
    const { kind, message, caller } = request;
    if (kind === "leaseCheckpoint") {
      for (const { ID, remainingTTL } of message.checkpoints) {
        this.#touch(ID, index).checkpoint = { index, remainingTtlSeconds: remainingTTL };
      }
      return 1 + message.checkpoints.length;
    }
    if (kind === "leaseGrant") {
      const lease = this.#touch(message.ID, index);
      const previousIndex = lease.grant?.index ?? 0;
      lease.grant = { index, caller, ttlSeconds: message.TTL, previousIndex };
    }
    if (kind === "leaseRevoke") this.#touch(message.ID, index).revocation = { index, caller };
    if (kind === "authenticate") {
      if (hasTokenHash(request)) this.#logIn(index, caller, message.simpleToken);
      else this.#authIndex = index;
    }
    if (kind === "liveRestore" && message.commit !== undefined) this.#restoreIndex = index;
    return 1;
  }

  #touch(id: bigint, lastIndex: number): UnappliedLease {
    const lease = this.#leases.get(id) ?? { lastIndex };
    lease.lastIndex = lastIndex;
    this.#leases.delete(id);
    this.#leases.set(id, lease);
    return lease;
  }

  /** Tokens are not replicated state, so a login that is certain to succeed can take effect before it is applied. */
  #logIn(index: number, { user, authRevision }: Caller, tokenHash: string): void {
    const { auth, tokens } = this.#options.state;
    if (this.isAuthCurrent && auth.isEnabled && authRevision === auth.revision) {
      tokens.assign(tokenHash, user);
    } else {
      this.#authIndex = index;
    }
  }
}
