import { assert, fail } from "../../../base/lib/assert.ts";
import { decodeAsConfChangeV2 } from "../codec.ts";
import { CodecError, ConfChangeError } from "../errors.ts";
import { releasePendingReads, respondToConfirmedReads } from "../leader-reads.ts";
import { type ConfChangeV2, type ConfState, type Entry, hex, NONE } from "../messages.ts";
import { isVoter } from "../quorum/quorum.ts";
import type { Raft } from "../raft.ts";
import { maybeCommit } from "../replication/append-response.ts";
import { broadcastAppend, maybeSendAppend } from "../replication/send.ts";
import type { ProgressTracker } from "../tracker/progress-tracker.ts";
import { formatTrackerConfig, isJoint, toConfState } from "../tracker/tracker-config.ts";
import { Changer, type ConfChangeResult, restoreConfState, sameConfState } from "./changer.ts";
import { autoLeaves, entersJoint, formatConfChange, leavesJoint } from "./conf-change.ts";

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
function changeConfig(changer: Changer, change: ConfChangeV2): ConfChangeResult {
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
 * Updates the leader after a configuration change: a smaller quorum may commit more entries, a new member needs its
 * first probe, and the transferee may have been removed.
 */
function updateLeaderForConfig(raft: Raft): void {
  if (maybeCommit(raft)) {
    broadcastAppend(raft);
  } else {
    for (const progress of raft.tracker.ordered) {
      if (progress.id !== raft.id) maybeSendAppend(raft, progress);
    }
  }
  releasePendingReads(raft);
  respondToConfirmedReads(raft);
  if (!isVoter(raft.tracker.config.voters, raft.leadTransferee)) raft.leadTransferee = NONE;
}

/**
 * Reports whether the leader may append this membership change at `index`. Only one change may be pending:
 * the next is rejected until the previous one is applied. A new leader treats its entire existing log as a
 * pending change, which is safe only because the entry of its own term follows it.
 *
 * With validation disabled, only a change that cannot be decoded is rejected.
 */
export function admitConfChange(raft: Raft, entry: Entry, index: number): boolean {
  const change = maybeDecode(entry);
  const reason = change === undefined ? "cannot be decoded" : rejectionReason(raft, change);
  const skipsValidation = change !== undefined && raft.config.disableConfChangeValidation;
  if (reason !== undefined && !skipsValidation) {
    raft.config.logger.info(
      `${hex(raft.id)} ignoring conf change ${change === undefined ? "" : formatConfChange(change)}` +
        ` at config ${formatTrackerConfig(raft.tracker.config)}: ${reason}`,
    );
    return false;
  }
  raft.pendingConfIndex = index;
  return true;
}

function rejectionReason(raft: Raft, change: ConfChangeV2): string | undefined {
  const inJoint = isJoint(raft.tracker.config);
  const wantsLeaveJoint = change.changes.length === 0;
  if (raft.pendingConfIndex > raft.log.applied) {
    return (
      `possible unapplied conf change at index ${raft.pendingConfIndex} ` +
      `(applied to ${raft.log.applied})`
    );
  }
  if (inJoint && !wantsLeaveJoint) return "must transition out of joint config first";
  if (!inJoint && wantsLeaveJoint) return "not in joint state; refusing empty conf change";
  return dryRun(raft, change);
}

/**
 * Dry-runs the change on the current configuration. All earlier changes are applied, so a change that fails
 * here would also fail when applied, and crash every member of the group.
 */
function dryRun(raft: Raft, change: ConfChangeV2): string | undefined {
  try {
    changeConfig(new Changer(raft.tracker, raft.log.lastIndex()), change);
    return undefined;
  } catch (error) {
    if (error instanceof ConfChangeError) return error.message;
    throw error;
  }
}

/**
 * A forwarded proposal may contain arbitrary bytes. An entry that does not decode must not enter the log as a
 * membership change.
 */
function maybeDecode(entry: Entry): ConfChangeV2 | undefined {
  try {
    return decodeAsConfChangeV2(entry);
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw error;
  }
}
