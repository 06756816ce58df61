import { decodeAsConfChangeV2 } from "../codec.ts";
import { CodecError, ConfChangeError } from "../errors.ts";
import { type ConfChangeV2, type Entry, hex } from "../messages.ts";
import type { Raft } from "../raft.ts";
import { formatTrackerConfig, isJoint } from "../tracker/tracker-config.ts";
import { changeConfig } from "./apply.ts";
import { Changer } from "./changer.ts";
import { formatConfChange } from "./conf-change.ts";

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
