/**
 * Keeps a second attempt of a write out of the log. Every proposal with a write mark passes through here, on the member
 * that forwards it and on the leader.
 */
import { mix32 } from "../../base/lib/write-id.ts";
import { assert } from "../../base/lib/assert.ts";
import type { Amounts, SelfChecking } from "../../base/lib/invariants.ts";
import type { RawNode } from "../../consensus/raft/raw-node.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import { peekRequestKind } from "../../store/state/raft-request.ts";
import { canEndEpoch } from "../../store/state/write-results/epochs.ts";
import { encodeDeclined } from "../../store/state/write-results/marked-request.ts";
import {
  hasWriteMark,
  isSameWrite,
  readKeyWord,
  readMarkPosition,
} from "../../store/state/write-results/write-mark.ts";
import type { Transport } from "../interfaces.ts";

export interface DuplicateFilterOptions {
  readonly node: RawNode;
  readonly state: Pick<StateMachine, "applied" | "writeResults">;
  readonly transport: Pick<Transport, "build">;
}

interface Proposal {
  readonly data: Uint8Array;
}

interface UnappliedWrite extends Proposal {
  readonly index: number;
}

/** False for the KV and lease requests of other clients, whose first tag has one byte. */
export function needsFilter({ data }: Proposal): boolean {
  return (data[0] ?? 0) >= 0x80;
}

/** V8 stores an integer of this size without allocating. */
function toShortKey(data: Uint8Array): number {
  return mix32(readKeyWord(data, 0), readKeyWord(data, 2)) >> 2;
}

/**
 * A client that has lost a response must be able to resend its write without applying it twice. Skipping duplicates during
 * apply is the usual design, but every member and every replay of a backup would then need the very same table of IDs, and an
 * older release has none. Here the leader alone decides.
 *
 * A write ID is a nonce plus a position that the client has received: an epoch and an applied index. Every attempt
 * therefore lies after that position in the log.
 *
 * 1. The receiving member hashes the ID and the request into a key, and marks the entry with the key and the position.
 * 2. The leader appends the entry, or declines it and appends a no-op with the same request ID.
 * 3. Every member records the result of a marked entry in its result table, which holds all results after its floor.
 * 4. When the receiving member applies a no-op, it has also applied any earlier attempt. It responds from its table, or
 *    reports that the ID has expired.
 *
 * The log thus never holds a duplicate, so a replay needs no table, and a difference between two tables cannot make
 * members diverge. These rules make that true, and none of them depends on time:
 *
 * - The leader declines a key that is in its table or in its unapplied entries, so a resend is not applied again.
 * - It declines a position below the floor or beyond its log, because it could not see an earlier attempt there. This
 *   stops a late copy whose record was evicted.
 * - It declines a position of another epoch, so a resend crosses no restore, rescue or rollback.
 * - It holds marked proposals until it has applied the entries of earlier terms, and any entry that can end the epoch,
 *   because its table is incomplete until then.
 * - A member forwards a marked proposal only to a leader that is known to run Kvorum, and only for that leader's term,
 *   because etcd would append a duplicate.
 * - The table is checkpointed with the applied index, and discarded if that index is not the store's, because an older
 *   release has then applied entries without recording them.
 *
 * A result goes only to the user that made the write, and only if that user may still make it. The user is not part of
 * the key, because a proxy can make two attempts arrive as different users; the second is then declined. A record holds
 * no key-value pair, so it cannot return a purged value.
 *
 * The key includes a CRC-32C of the request, but not a lease's ID or a password, for which the receiving member may
 * choose the ID and does choose the salt. When a key matches, an independent fingerprint or the password's bcrypt hash
 * therefore tells a resend from a reused ID. The key and the fingerprint are not cryptographic: a client that constructs
 * a collision deceives only itself, because it needs the ID and the user of the first write.
 */
export class DuplicateFilter implements SelfChecking {
  /** The number of attempts that this member has declined as the leader. */
  readonly declined = { duplicate: 0, expired: 0 };
  readonly #options: DuplicateFilterOptions;
  /**
   * The writes that this member has appended in `#term`, by short key: those after `#olderEndIndex`, and those up to it.
   * Each map is dropped as a whole, because the deleted entries of a long-lived `Map` survive minor garbage collections.
   */
  #unapplied = new Map<number, UnappliedWrite>();
  #older = new Map<number, UnappliedWrite>();
  #olderEndIndex = 0;
  #term = 0;
  /** Writes with an ID wait until this index is applied. */
  #barrierIndex = 0;

  constructor(options: DuplicateFilterOptions) {
    this.#options = options;
  }

  /** True if the leader cannot decide on a write until it has applied more entries. */
  get isWaiting(): boolean {
    const { node, state } = this.#options;
    const { term, index } = state.applied;
    return term < node.term || (this.#term === node.term && index < this.#barrierIndex);
  }

  /**
   * Appends the proposals to the leader's log, or forwards them for the current term. Returns those that have to wait.
   * If Raft throws `ErrProposalDropped`, none was proposed.
   */
  propose<T extends Proposal>(proposals: readonly T[]): T[] {
    const { node, transport } = this.#options;
    if (node.raft.state === "StateLeader") return this.#append(proposals);
    const canForwardAll = transport.build(node.raft.lead) !== undefined;
    const canForward = ({ data }: Proposal): boolean => canForwardAll || !hasWriteMark(data);
    const forwarded = proposals.filter(canForward).map(({ data }) => data);
    if (forwarded.length > 0) node.propose(forwarded, "this-term");
    return proposals.filter((proposal) => !canForward(proposal));
  }

  /** Forgets the writes that are in the result table, or whose term has ended. */
  prune(): void {
    const { node, state } = this.#options;
    if (this.#term !== node.term) {
      this.#term = node.term;
      this.#barrierIndex = 0;
      this.#olderEndIndex = 0;
      this.#unapplied.clear();
    }
    if (state.applied.index < this.#olderEndIndex) return;
    if (this.#older.size === 0 && this.#unapplied.size === 0) return;
    this.#older = this.#unapplied;
    this.#olderEndIndex = node.raft.log.lastIndex();
    this.#unapplied = new Map();
  }

  /** A leader must know each of its unapplied writes, because the result table does not have them yet. */
  checkInvariants(): void {
    const { node, state } = this.#options;
    if (node.raft.state !== "StateLeader") return;
    const from = Math.max(state.applied.index + 1, node.raft.log.firstIndex());
    for (const { index, term, type, data } of node.raft.log.entries(from, Infinity)) {
      if (term !== node.term || type !== "EntryNormal" || !hasWriteMark(data)) continue;
      const known = this.#unapplied.get(toShortKey(data)) ?? this.#older.get(toShortKey(data));
      const isKnown = known?.index === index || peekRequestKind(data) === "noop";
      assert(isKnown, `DuplicateFilter: the unapplied write at ${index} is not known`);
    }
  }

  outstanding(): Amounts {
    return { "unapplied write IDs": this.#unapplied.size + this.#older.size };
  }

  #append<T extends Proposal>(proposals: readonly T[]): T[] {
    const { node } = this.#options;
    this.prune();
    const lastIndex = node.raft.log.lastIndex();
    const entries: Uint8Array[] = [];
    const waiting: T[] = [];
    for (const proposal of proposals) {
      const entry = this.#admit(proposal, lastIndex + entries.length + 1);
      if (entry === undefined) waiting.push(proposal);
      else entries.push(entry);
    }
    try {
      if (entries.length > 0) node.propose(entries, "this-term");
    } catch (error) {
      this.#barrierIndex = Math.min(this.#barrierIndex, lastIndex);
      for (const [key, { index }] of this.#unapplied) {
        if (index > lastIndex) this.#unapplied.delete(key);
      }
      throw error;
    }
    return waiting;
  }

  /** Returns the entry to append at `index`, or undefined if the proposal has to wait. */
  #admit(proposal: Proposal, index: number): Uint8Array | undefined {
    const { data } = proposal;
    if (!hasWriteMark(data)) {
      if (needsFilter(proposal) && canEndEpoch(data)) this.#barrierIndex = index;
      return data;
    }
    if (this.isWaiting) return undefined;
    const { writeResults, applied } = this.#options.state;
    if (writeResults.find(data) !== undefined) return this.#decline(data, "duplicate");
    const key = toShortKey(data);
    const earlier = this.#unapplied.get(key) ?? this.#older.get(key);
    if (earlier !== undefined && earlier.index > applied.index) {
      // A different write with the same short key is rare enough to wait for.
      return isSameWrite(earlier.data, data) ? this.#decline(data, "duplicate") : undefined;
    }
    const position = readMarkPosition(data);
    if (!writeResults.covers(position) || position.index >= index) {
      return this.#decline(data, "expired");
    }
    this.#unapplied.set(key, { index, data });
    return data;
  }

  #decline(data: Uint8Array, reason: "duplicate" | "expired"): Uint8Array {
    this.declined[reason] += 1;
    return encodeDeclined(data, reason === "expired");
  }
}
