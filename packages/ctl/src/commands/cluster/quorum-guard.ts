/** Decides for `member ok-to-stop --quorum-only`, which delays a stop only while that preserves a working quorum. */
import { EtcdErrors, type StopReport } from "@kvorum/proto";
import { CLUSTER } from "../../diagnosis/finding.ts";
import { type ClusterState, type MemberState, valueOf } from "../../diagnosis/observations.ts";
import { AUTHENTICATE_ADVICE } from "../../diagnosis/prober.ts";
import { judgeStop, type StopVerdict } from "../../diagnosis/stop-safety.ts";

/** An election interrupts reads too, so a single failed read does not show that the quorum is lost. */
export const OUTAGE_MS = 10_000;
/** A hook that has not asked for this long no longer waits. One sample can take several timeouts. */
const WAIT_AGE_MS_MAX = 30_000;
/** A report can be this old when it arrives, because it waits for a peer that does not respond. */
const REPORT_DELAY_MS = 5_000;

export interface GuardVerdict extends StopVerdict {
  /** Why the members may be stopped if `remaining` does not show it. */
  readonly waiver?: string;
}

const isServing = ({ status, isReady, readError }: MemberState): boolean =>
  isReady && readError === undefined && (valueOf(status)?.leader ?? 0n) !== 0n;

/** A member that rejects the caller may well serve others. */
const isDenied = ({ status, readError }: MemberState): boolean =>
  "missing" in status
    ? status.advice === AUTHENTICATE_ADVICE
    : readError !== undefined && EtcdErrors.userEmpty.message.endsWith(readError);

function judgeReport({ remaining, quorum }: StopReport): GuardVerdict {
  if (remaining >= quorum) {
    const waiver = `the quorum of ${quorum} is met by ${remaining} other voters`;
    return { obstacles: [], remaining: [], quorum, waiver };
  }
  const problem = `${remaining} of the voters would remain healthy and connected, and quorum requires ${quorum}`;
  return { obstacles: [{ where: CLUSTER, problem }], remaining: [], quorum };
}

export class QuorumGuard {
  #startMs: number | undefined;
  #outageStartMs: number | undefined;

  /** Ignores the findings of `status`, such as an alarm, because the restart may be their remedy. */
  judge(
    state: ClusterState,
    stopping: readonly MemberState[],
    nowMs: number,
    report?: StopReport,
  ): GuardVerdict {
    this.#startMs ??= nowMs;
    const isListed = state.memberListError === undefined;
    // The member's own report stands in for the list that a caller without credentials cannot read.
    const own = isListed ? undefined : report;
    const verdict = own ? judgeReport(own) : judgeStop(state, { findings: [], gaps: [] }, stopping);
    if (verdict.obstacles.length === 0) return verdict;
    const waive = (waiver: string): GuardVerdict => ({ ...verdict, obstacles: [], waiver });
    // A learner counts, because it is about to vote.
    const size = isListed
      ? state.members.filter(({ isReadReplica }) => !isReadReplica).length
      : own?.size;
    if (size !== undefined && size < 3) {
      return waive("a cluster of fewer than three voters can never spare one");
    }
    // The hooks would wait for each other, as when their namespace is deleted. A wait that ended before this one does not count.
    if (
      (report?.peersWaitAgeMs ?? Infinity) <
      Math.min(nowMs - this.#startMs - REPORT_DELAY_MS, WAIT_AGE_MS_MAX)
    ) {
      return waive("every voter that still runs is waiting to be stopped");
    }
    const mayServe = own?.isServing ?? (stopping.some(isServing) || state.members.some(isDenied));
    this.#outageStartMs = mayServe ? undefined : (this.#outageStartMs ?? nowMs);
    return nowMs - (this.#outageStartMs ?? nowMs) >= OUTAGE_MS
      ? waive(`no linearizable read has succeeded there for ${OUTAGE_MS / 1000}s`)
      : verdict;
  }
}
