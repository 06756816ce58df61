import { assert, fail } from "../../lib/assert.ts";
import { respondToConfirmedReads, releasePendingReads } from "../leader-reads.ts";
import { type ConfChangeV2, type ConfState, hex, NONE } from "../messages.ts";
import { isVoter } from "../quorum/joint.ts";
import type { Raft } from "../raft.ts";
import { maybeCommit } from "../replication/append-response.ts";
import { broadcastAppend, maybeSendAppend } from "../replication/send.ts";
import type { ProgressTracker } from "../tracker/progress-tracker.ts";
import { formatTrackerConfig, toConfState } from "../tracker/tracker-config.ts";
import { Changer, type ConfChangeResult } from "./changer.ts";
import { ConfChangeError } from "../errors.ts";
import { autoLeaves, entersJoint, leavesJoint } from "./conf-change.ts";
import { restoreConfState, sameConfState } from "./restore.ts";

/**
 * Applies a committed membership change and returns the resulting configuration. A change that the current
 * configuration does not allow is an invariant violation, because every member applies the same changes to
 * the same configuration.
 */
export function applyConfChange(raft: Raft, change: ConfChangeV2): ConfState {
  const tracker = raft.supersededTracker ?? raft.tracker;
  const { config, progress } = failOnConfChangeError(raft, () =>
    computeChange(raft, tracker, change),
  );
  tracker.install(config, progress);
  return tracker === raft.tracker ? onConfigSwitched(raft) : toConfState(config);
}

function computeChange(
  raft: Raft,
  tracker: ProgressTracker,
  change: ConfChangeV2,
): ConfChangeResult {
  return changeConfig(new Changer(tracker, raft.log.lastIndex()), change);
}

/** Computes the configuration after a change, using the transition that the change requests. Throws ConfChangeError. */
export function changeConfig(changer: Changer, change: ConfChangeV2): ConfChangeResult {
  if (leavesJoint(change)) return changer.leaveJoint();
  return entersJoint(change)
    ? changer.enterJoint(autoLeaves(change), change.changes)
    : changer.simple(change.changes);
}

/** Installs a stored or received configuration. The tracker must be empty. */
export function restoreConfig(raft: Raft, state: ConfState): void {
  failOnConfChangeError(raft, () => restoreConfState(raft.tracker, state, raft.log.lastIndex()));
  const restored = onConfigSwitched(raft);
  assert(sameConfState(state, restored), `configuration does not restore to itself [${raft.id}]`);
}

function failOnConfChangeError<T>(raft: Raft, fn: () => T): T {
  try {
    return fn();
  } catch (error) {
    if (error instanceof ConfChangeError) {
      fail(`${error.message} [${hex(raft.id)}: ${formatTrackerConfig(raft.tracker.config)}]`);
    }
    throw error;
  }
}

function onConfigSwitched(raft: Raft): ConfState {
  const { config } = raft.tracker;
  raft.config.logger.info(
    `${hex(raft.id)} switched to configuration ${formatTrackerConfig(config)}`,
  );
  const selfProgress = raft.tracker.get(raft.id);
  raft.isLearner = selfProgress?.isLearner ?? false;
  if (raft.state === "StateLeader") {
    if (selfProgress === undefined || selfProgress.isLearner) {
      stepDownIfConfigured(raft);
    } else {
      updateLeaderForConfig(raft);
    }
  }
  return toConfState(config);
}

/** Handles a leader that has been removed or demoted (paper §6). */
function stepDownIfConfigured(raft: Raft): void {
  if (raft.config.stepDownOnRemoval) raft.becomeFollower(raft.term, NONE);
}

/**
 * A smaller quorum may commit more entries, a new member needs its first probe, and the transferee may have
 * been removed.
 */
function updateLeaderForConfig(raft: Raft): void {
  if (maybeCommit(raft)) {
    broadcastAppend(raft);
  } else {
    for (const progress of raft.tracker.ordered) {
      if (progress.id !== raft.id) maybeSendAppend(raft, progress, false);
    }
  }
  releasePendingReads(raft);
  respondToConfirmedReads(raft);
  if (!isVoter(raft.tracker.config.voters, raft.leadTransferee)) raft.leadTransferee = NONE;
}
