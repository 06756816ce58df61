/** Decides for `member ok-to-stop --quorum-only`, which delays a stop only while that preserves a working quorum. */
import { type ClusterState, type MemberState, valueOf } from "../../diagnosis/observations.ts";
import { judgeStop, type StopVerdict } from "../../diagnosis/stop-safety.ts";

/** An election interrupts reads too, so a single failed read does not show that the quorum is lost. */
export const OUTAGE_MS = 10_000;

export interface GuardVerdict extends StopVerdict {
  /** Why the members may be stopped although no quorum remains. */
  readonly waiver?: string;
}

const isServing = ({ status, isReady, readError }: MemberState): boolean =>
  isReady && readError === undefined && (valueOf(status)?.leader ?? 0n) !== 0n;

export class QuorumGuard {
  #outageStartMs: number | undefined;

  /** Ignores the findings of `status`, such as an alarm, because the restart may be their remedy. */
  judge(state: ClusterState, stopping: readonly MemberState[], nowMs: number): GuardVerdict {
    const verdict = judgeStop(state, { findings: [], gaps: [] }, stopping);
    if (verdict.obstacles.length === 0) return verdict;
    const waive = (waiver: string): GuardVerdict => ({ ...verdict, obstacles: [], waiver });
    // A learner counts, because it is about to vote.
    const size = state.members.filter(({ isReadReplica }) => !isReadReplica).length;
    if (state.memberListError === undefined && size < 3) {
      return waive("a cluster of fewer than three voters can never spare one");
    }
    this.#outageStartMs = stopping.some(isServing) ? undefined : (this.#outageStartMs ?? nowMs);
    return nowMs - (this.#outageStartMs ?? nowMs) >= OUTAGE_MS
      ? waive(`no linearizable read has succeeded there for ${OUTAGE_MS / 1000}s`)
      : verdict;
  }
}
