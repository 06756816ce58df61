/**
 * Decides when a proposal may go to Raft. Proposals that do not fit in the window wait in a fair queue, so a flood
 * delays its own requests. Every member does this, which bounds the backlog in the log whichever members the clients use.
 */
import { type Caller, isMember } from "../../store/auth/caller.ts";
import { FairQueue, type Share } from "../../base/lib/fair-queue.ts";
import type { RaftRequestKind } from "../../store/state/entry-kinds.ts";
import { getShare } from "../../base/lib/client-share.ts";
import { checkCounter, sumOf } from "../../base/lib/invariants.ts";
import { LightClients } from "./light-clients.ts";
import { ProposalWindow, WINDOW_MAX } from "./proposal-window.ts";

/** Weights are in units of one small put. */
const BYTES_PER_WEIGHT = 2048;
const KEYS_PER_WEIGHT = 16;
/** An entry that visits this many keys takes the whole window, because applying several overlaps nothing. */
const EXPENSIVE_KEYS = 4096;
const SMALL_WEIGHT = 8;
/**
 * This many small proposals may exceed the window if their user has none waiting, and half as many if only their
 * connection has none.
 */
const EXTRA_MAX = 32;
const CREDIT = 16;

/** The kinds that applications send in bulk. The others are administrative. */
const WORKLOAD_KINDS: ReadonlySet<RaftRequestKind> = new Set([
  "put",
  "deleteRange",
  "txn",
  "leaseGrant",
  "leaseRevoke",
  "authenticate",
]);
/** Administrative requests have a share of their own, because the operator may be the same user as a flood. */
const OPERATORS = Symbol("operators");

/** True for the members' own requests, such as revoking an expired lease. Their senders limit how many are pending. */
export function isUrgent(kind: RaftRequestKind, caller: Caller): boolean {
  return isMember(caller) && kind !== "put" && kind !== "txn" && kind !== "deleteRange";
}

function getWeight(bytes: number, keys: number): number {
  return 1 + Math.floor(bytes / BYTES_PER_WEIGHT + keys / KEYS_PER_WEIGHT);
}

/** A proposal's state in admission control. */
export class Admission {
  readonly weight: number;
  readonly isExpensive: boolean;
  readonly #kind: RaftRequestKind;
  readonly caller: Caller;
  /** When the proposal entered the window; undefined while it is outside. */
  admittedMs: number | undefined = undefined;
  isExtra = false;

  /** `keys` is the number of keys that applying the entry visits. */
  constructor(kind: RaftRequestKind, caller: Caller, bytes: number, keys: number) {
    this.weight = getWeight(bytes, keys);
    this.isExpensive = keys >= EXPENSIVE_KEYS;
    this.#kind = kind;
    this.caller = caller;
  }

  get share(): Share {
    if (WORKLOAD_KINDS.has(this.#kind)) return getShare(this.caller);
    return { user: OPERATORS, connection: this.caller.client?.connection };
  }

  get windowWeight(): number {
    return this.isExpensive ? WINDOW_MAX : this.weight;
  }
}

export class AdmissionControl<T extends { readonly admission: Admission | undefined }> {
  readonly #window = new ProposalWindow();
  readonly #waiting = new FairQueue<T>(CREDIT);
  readonly #lightClients = new LightClients();
  #extra = 0;

  /** True if `next` would return a proposal. */
  get hasNext(): boolean {
    return this.#waiting.size > 0 && this.#window.isOpen;
  }

  get waiting(): Iterable<T> {
    return this.#waiting;
  }

  /** Returns true if the proposal may go to Raft now. Otherwise it waits for `next`. */
  enter(proposal: T, nowMs: number): boolean {
    const admission = proposal.admission!;
    if (this.#waiting.size > 0 || !this.#window.isOpen) {
      const { share } = admission;
      if (admission.weight > SMALL_WEIGHT || this.#extra >= this.#getExtraMax(share)) {
        this.#waiting.push(share, proposal, admission.weight);
        return false;
      }
      admission.isExtra = true;
    }
    this.#admit(admission, nowMs);
    return true;
  }

  /** Admits the next waiting proposal. Call only if `hasNext`. */
  next(nowMs: number): T {
    const proposal = this.#waiting.shift()!;
    this.#admit(proposal.admission!, nowMs);
    return proposal;
  }

  /** Call when the proposal's entry has been applied, before `leave`. */
  onApplied({ admittedMs, caller, weight, isExpensive }: Admission, nowMs: number): void {
    this.#lightClients.record(caller, weight, "local");
    if (admittedMs === undefined || isExpensive) return;
    this.#window.onApplied(weight, nowMs - admittedMs, nowMs, this.#waiting.size > 0);
  }

  /** Call for each applied entry that another member has proposed. */
  onRemoteEntry(caller: Caller, bytes: number): void {
    this.#lightClients.record(caller, getWeight(bytes, 0), "remote");
  }

  tick(nowMs: number): void {
    this.#lightClients.tick(nowMs);
    this.#window.isAdaptive = this.#lightClients.isPresent;
  }

  /** Frees the proposal's room in the window. Idempotent. */
  leave(admission: Admission): void {
    if (admission.admittedMs === undefined) return;
    admission.admittedMs = undefined;
    if (admission.isExtra) this.#extra -= 1;
    else this.#window.add(-admission.windowWeight);
  }

  /** Removes a waiting proposal of a client that has many more waiting than the client of `admission`, if there is one. */
  evictFor(admission: Admission): T | undefined {
    return this.#waiting.evictFor(admission.share, admission.weight);
  }

  /** Removes and returns the oldest waiting proposals of each connection for as long as they match. */
  removeWhile(matches: (proposal: T) => boolean): T[] {
    return this.#waiting.removeWhile(matches);
  }

  /** `admissions` are those of the unsettled proposals that have been admitted. */
  checkWindow(admissions: readonly Admission[]): void {
    const admitted = admissions.filter(({ admittedMs }) => admittedMs !== undefined);
    const weight = sumOf(admitted, (admission) => (admission.isExtra ? 0 : admission.windowWeight));
    checkCounter("AdmissionControl.window", this.#window.used, weight);
    checkCounter(
      "AdmissionControl.extra",
      this.#extra,
      sumOf(admitted, ({ isExtra }) => isExtra),
    );
  }

  #getExtraMax(share: Share): number {
    if (!this.#waiting.hasUser(share)) return EXTRA_MAX;
    return this.#waiting.hasConnection(share) ? 0 : EXTRA_MAX / 2;
  }

  #admit(admission: Admission, nowMs: number): void {
    admission.admittedMs = nowMs;
    if (admission.isExtra) this.#extra += 1;
    else this.#window.add(admission.windowWeight);
  }
}
