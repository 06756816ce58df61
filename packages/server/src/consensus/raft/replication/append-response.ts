import { releasePendingReads } from "../leader-reads.ts";
import { createMessage, hex, type Message } from "../messages.ts";
import type { Raft } from "../raft.ts";
import { formatProgress, type Progress } from "../tracker/progress.ts";
import { broadcastAppend, maybeSendAppend, sendBacklog } from "./send.ts";

/** Handles the response to an append or a snapshot, from a follower or from the leader's own storage. */
export function handleAppendResponse(raft: Raft, progress: Progress, message: Message): void {
  progress.recentActive = true;
  if (message.reject) {
    handleRejection(raft, progress, message);
  } else {
    handleAck(raft, progress, message);
  }
}

/**
 * The logs differ at `message.index`. The follower reports an entry of term `logTerm` at `rejectHint`. Terms never
 * decrease along a log, so a leader entry at or below the hint cannot match if its term is above `logTerm`. The next
 * probe skips those entries:
 *
 *     index       1 2 3 4 5 6 7 8 9
 *     leader      1 3 3 3 5 5 5 5 5       probe at 9 is rejected with hint 6, term 2,
 *     follower    1 1 1 1 2 2             the next probe is at 1, and succeeds
 *
 * Together with the follower's choice of the hint, this takes one probe per term rather than per entry.
 */
function handleRejection(raft: Raft, progress: Progress, message: Message): void {
  raft.config.logger.debug(
    `${hex(raft.id)} received MsgAppResp(rejected, hint: (index ${message.rejectHint}, ` +
      `term ${message.logTerm})) from ${hex(message.from)} for index ${message.index}`,
  );
  let next = message.rejectHint;
  if (message.logTerm > 0) next = raft.log.findConflictByTerm(next, message.logTerm).index;
  if (!progress.maybeDecrTo(message.index, next)) return;
  if (progress.state === "StateReplicate") progress.becomeProbe();
  raft.config.logger.debug(
    `${hex(raft.id)} decreased progress of ${hex(message.from)} to [${formatProgress(progress)}]`,
  );
  maybeSendAppend(raft, progress, "even-if-empty");
}

function handleAck(raft: Raft, progress: Progress, message: Message): void {
  // A stale acknowledgment can still show that a probed follower is alive and its log matches.
  const confirmsProbe = progress.match === message.index && progress.state === "StateProbe";
  if (message.index > raft.log.lastIndex()) {
    raft.config.logger.error(
      `${hex(raft.id)} ignored acknowledgement of index ${message.index} by ` +
        `${hex(message.from)}: the log ends at ${raft.log.lastIndex()}`,
    );
    return;
  }
  if (!progress.maybeUpdate(message.index) && !confirmsProbe) return;
  resumeFlow(raft, progress, message);
  if (maybeCommit(raft)) {
    releasePendingReads(raft);
    broadcastAppend(raft);
  } else if (progress.id !== raft.id && progress.canBumpCommit(raft.log.committed)) {
    maybeSendAppend(raft, progress, "even-if-empty");
  }
  // The acknowledgment may have freed several in-flight slots at once.
  if (progress.id !== raft.id && progress.next <= raft.log.lastIndex()) {
    sendBacklog(raft, [progress]);
  }
  if (progress.id === raft.leadTransferee && progress.match === raft.log.lastIndex()) {
    sendTimeoutNow(raft, progress);
  }
}

function resumeFlow(raft: Raft, progress: Progress, message: Message): void {
  if (progress.state === "StateProbe") {
    progress.becomeReplicate();
  } else if (progress.state === "StateReplicate") {
    progress.inflights.freeTo(message.index);
  } else if (
    progress.match + 1 >= raft.log.firstIndex() ||
    raft.log.backlog.term(progress.match) !== undefined
  ) {
    // The follower may have received a snapshot from this leader or elsewhere, and can catch up from the log.
    raft.config.logger.debug(
      `${hex(raft.id)} recovered from needing snapshot, resumed sending replication messages ` +
        `to ${hex(message.from)} [${formatProgress(progress)}]`,
    );
    progress.becomeProbe();
    progress.becomeReplicate();
  }
}

/** Tells an up-to-date follower to campaign immediately (thesis §3.10). */
export function sendTimeoutNow(raft: Raft, progress: Progress): void {
  raft.config.logger.info(`${hex(raft.id)} sent MsgTimeoutNow to ${hex(progress.id)}`);
  raft.send(createMessage("MsgTimeoutNow", progress.id));
}

/**
 * Commits the entries that a quorum holds, if the last of them is from the leader's own term. Entries of earlier terms
 * are committed only together with such an entry (paper §5.4.2). Returns true if the commit index advanced.
 */
export function maybeCommit(raft: Raft): boolean {
  return raft.log.maybeCommit(raft.tracker.committed(), raft.term);
}
