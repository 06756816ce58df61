import { RaftError } from "./errors.ts";
import { handleReadConfirmation, handleReadIndex } from "./leader-reads.ts";
import { hex, type Message, NONE } from "./messages.ts";
import type { Raft } from "./raft.ts";
import { handleAppendResponse, sendTimeoutNow } from "./replication/append-response.ts";
import { propose } from "./replication/propose.ts";
import { broadcastHeartbeat, maybeSendAppend } from "./replication/send.ts";
import type { Progress } from "./tracker/progress.ts";

/** Handles a message as the leader: proposals, reads, and responses from the other members. */
export function stepLeader(raft: Raft, message: Message): void {
  switch (message.type) {
    case "MsgProp":
      if (!propose(raft, message.entries)) throw new RaftError("ErrProposalDropped");
      break;
    case "MsgReadIndex":
      handleReadIndex(raft, message);
      break;
    case "MsgBeat":
      broadcastHeartbeat(raft);
      break;
    case "MsgCheckQuorum":
      checkQuorum(raft);
      break;
    default:
      stepProgress(raft, message);
  }
}

/** Handles messages that concern one member's progress, sent by it or on its behalf. */
function stepProgress(raft: Raft, message: Message): void {
  const progress = raft.tracker.get(message.from);
  if (progress === undefined) {
    raft.config.logger.debug(`${hex(raft.id)} no progress available for ${hex(message.from)}`);
    return;
  }
  switch (message.type) {
    case "MsgAppResp":
      handleAppendResponse(raft, progress, message);
      break;
    case "MsgHeartbeatResp":
      handleHeartbeatResponse(raft, progress, message);
      break;
    case "MsgSnapStatus":
      handleSnapshotStatus(progress, message);
      break;
    case "MsgUnreachable":
      handleUnreachable(progress);
      break;
    case "MsgTransferLeader":
      handleTransferLeader(raft, progress, message);
      break;
    default:
  }
}

/** Steps down unless a quorum has been active since the last check, because this member may have lost its followers. */
function checkQuorum(raft: Raft): void {
  if (!raft.tracker.quorumActive()) {
    raft.config.logger.warn(`${hex(raft.id)} stepped down to follower since quorum is not active`);
    raft.becomeFollower(raft.term, NONE);
  }
  for (const progress of raft.tracker.ordered) {
    if (progress.id !== raft.id) progress.recentActive = false;
  }
}

/**
 * A heartbeat response unpauses appends. A member that is lagging or being probed gets an append. This restarts
 * replication if all in-flight messages were lost, or completes the probe of a member that has caught up.
 */
function handleHeartbeatResponse(raft: Raft, progress: Progress, message: Message): void {
  progress.recentActive = true;
  progress.appendFlowPaused = false;
  if (progress.match < raft.log.lastIndex() || progress.state === "StateProbe") {
    maybeSendAppend(raft, progress, "even-if-empty");
  }
  handleReadConfirmation(raft, message);
}

/**
 * Handles the report that a snapshot was delivered or lost. Either way appends are paused: until the
 * follower's response if it was delivered, or until a heartbeat response if it was lost.
 */
function handleSnapshotStatus(progress: Progress, message: Message): void {
  if (progress.state !== "StateSnapshot") return;
  if (message.reject) {
    // Otherwise the probe would start after a snapshot that was never installed.
    progress.pendingSnapshot = 0;
  }
  progress.becomeProbe();
  progress.appendFlowPaused = true;
}

/** In-flight appends were probably lost, so probe to find out which of them arrived. */
function handleUnreachable(progress: Progress): void {
  if (progress.state === "StateReplicate") progress.becomeProbe();
}

/**
 * Transfers leadership to the member of `progress` (thesis §3.10). The leader stops accepting proposals,
 * brings the transferee's log up to date, and then tells it to campaign. If that takes longer than an
 * election timeout, the leader aborts the transfer.
 */
function handleTransferLeader(raft: Raft, progress: Progress, message: Message): void {
  const { logger } = raft.config;
  const transferee = message.from;
  if (progress.isLearner || transferee === raft.leadTransferee) {
    logger.info(`${hex(raft.id)} ignored transferring leadership to ${hex(transferee)}`);
    return;
  }
  if (raft.leadTransferee !== NONE) {
    logger.info(`${hex(raft.id)} aborts transferring leadership to ${hex(raft.leadTransferee)}`);
    raft.leadTransferee = NONE;
  }
  if (transferee === raft.id) {
    logger.debug(`${hex(raft.id)} is already leader. Ignored transferring leadership to self`);
    return;
  }
  logger.info(
    `${hex(raft.id)} [term ${raft.term}] starts to transfer leadership to ${hex(transferee)}`,
  );
  raft.electionElapsed = 0;
  raft.leadTransferee = transferee;
  if (progress.match === raft.log.lastIndex()) {
    sendTimeoutNow(raft, progress);
  } else {
    maybeSendAppend(raft, progress, "even-if-empty");
  }
}
