import { EMPTY_BYTES } from "../messages.ts";
import type { Raft } from "../raft.ts";
import { propose } from "../replication/propose.ts";
import { formatTrackerConfig } from "../tracker/tracker-config.ts";

/**
 * Proposes to leave a joint configuration once the change that entered it is applied. Called after every
 * applied batch: if the proposal is dropped because a leader transfer is in progress, this leader or the next
 * one retries after the next batch. The proposal is empty, so that no quota can reject it.
 */
export function autoLeaveJoint(raft: Raft): void {
  const { config } = raft.tracker;
  if (
    !config.autoLeave ||
    raft.state !== "StateLeader" ||
    raft.log.applied < raft.pendingConfIndex
  ) {
    return;
  }
  const accepted = propose(raft, [
    { term: 0, index: 0, type: "EntryConfChangeV2", data: EMPTY_BYTES },
  ]);
  raft.config.logger.info(
    `${accepted ? "" : "not "}initiating automatic transition out of joint configuration ` +
      formatTrackerConfig(config),
  );
}
