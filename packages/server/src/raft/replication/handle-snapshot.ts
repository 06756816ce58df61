import { restoreConfig } from "../confchange/apply.ts";
import { createMessage, hex, type Message, NONE, type Snapshot } from "../messages.ts";
import type { Raft } from "../raft.ts";
import { ProgressTracker } from "../tracker/progress-tracker.ts";

/** Handles a snapshot from the leader of this term. The response reports the resulting log index. */
export function handleSnapshot(raft: Raft, message: Message): void {
  const { snapshot } = message;
  const restored = snapshot !== undefined && restore(raft, snapshot);
  raft.config.logger.info(
    `${hex(raft.id)} [commit: ${raft.log.committed}] ${restored ? "restored" : "ignored"} ` +
      `snapshot [index: ${snapshot?.metadata.index}, term: ${snapshot?.metadata.term}]`,
  );
  const response = createMessage("MsgAppResp", message.from);
  response.index = restored ? raft.log.lastIndex() : raft.log.committed;
  raft.send(response);
}

/** Replaces the log and configuration with the snapshot's, unless it contains nothing new. */
function restore(raft: Raft, snapshot: Snapshot): boolean {
  const { index, term } = snapshot.metadata;
  if (index <= raft.log.committed) return false;
  if (raft.state !== "StateFollower") {
    // This should never happen, but replacing a leader's log would be catastrophic.
    raft.config.logger.warn(`${hex(raft.id)} attempted to restore snapshot as leader`);
    raft.becomeFollower(raft.term + 1, NONE);
    return false;
  }
  if (!isMember(raft, snapshot)) {
    raft.config.logger.warn(
      `${hex(raft.id)} attempted to restore snapshot but it is not in the ConfState`,
    );
    return false;
  }
  if (raft.log.matchTerm(index, term)) {
    // The log already contains the snapshot's entries, so only the commit index advances.
    raft.log.commitTo(index);
    return false;
  }
  raft.log.restore(snapshot);
  const { maxInflightMsgs, maxInflightBytes } = raft.config;
  raft.supersededTracker ??= raft.tracker;
  raft.tracker = new ProgressTracker(maxInflightMsgs, maxInflightBytes);
  restoreConfig(raft, snapshot.metadata.confState);
  return true;
}

/** Members in `learnersNext` are still outgoing voters, so that list need not be searched. */
function isMember(raft: Raft, snapshot: Snapshot): boolean {
  const { voters, learners, votersOutgoing } = snapshot.metadata.confState;
  return [voters, learners, votersOutgoing].some((ids) => ids.includes(raft.id));
}
