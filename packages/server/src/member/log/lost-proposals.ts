/**
 * Fails proposals whose entries were overwritten, as soon as it is certain that no member will apply them.
 *
 * An entry that a new leader overwrote here may survive on another member, which could become leader and
 * commit it. But terms never decrease along a log, so once an entry of a later term is applied, no entry of
 * an earlier term will be. The client then gets `leader changed`, meaning that its request was not executed.
 *
 * When a snapshot replaces the log, this member cannot tell which requests it includes. Their clients get an
 * error indicating that the outcome is unknown.
 */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { decodeMemberChange } from "../../membership/member-change.ts";
import { decodeConfChangeV1 } from "../../raft/codec.ts";
import type { Entry } from "../../raft/messages.ts";
import { decodeRaftRequest } from "../../state/raft-request.ts";
import type { PendingProposal, Proposals } from "./proposals.ts";

interface OverwrittenProposal {
  readonly term: number;
  readonly pending: PendingProposal;
}

export class LostProposals {
  readonly #proposals: Proposals;
  #overwritten: OverwrittenProposal[] = [];

  constructor(proposals: Proposals) {
    this.#proposals = proposals;
  }

  /** Call with the log entries that a new leader has overwritten. */
  onOverwritten(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const pending = this.#findProposal(entry);
      if (pending !== undefined) this.#overwritten.push({ term: entry.term, pending });
    }
  }

  /** Call with the term of each applied entry. */
  onApplied(term: number): void {
    if (this.#overwritten.length === 0) return;
    const isLost = (item: OverwrittenProposal): boolean => item.term < term;
    const lost = this.#overwritten.filter(isLost);
    if (lost.length === 0) return;
    this.#overwritten = this.#overwritten.filter((item) => !isLost(item));
    this.#reject(lost, EtcdError.from(EtcdErrors.leaderChanged));
  }

  /** Call when a snapshot at `index` replaces the log. `entries` are the log's unapplied entries. */
  onLogReplaced(entries: readonly Entry[], index: number): void {
    this.onOverwritten(entries.filter((entry) => entry.index <= index));
    this.#reject(this.#overwritten, EtcdError.from(EtcdErrors.timeoutDueToLeaderFail));
    this.#overwritten = [];
    this.onOverwritten(entries.filter((entry) => entry.index > index));
  }

  #reject(requests: readonly OverwrittenProposal[], error: EtcdError): void {
    for (const { pending } of requests) this.#proposals.settle(pending, undefined, error);
  }

  #findProposal({ type, data }: Entry): PendingProposal | undefined {
    if (data.length === 0 || this.#proposals.pendingCount === 0) return undefined;
    if (type === "EntryNormal") return this.#proposals.findById(decodeRaftRequest(data).id, data);
    const { requestId } = decodeMemberChange(decodeConfChangeV1(data).context);
    return this.#proposals.findRegistered(requestId);
  }
}
