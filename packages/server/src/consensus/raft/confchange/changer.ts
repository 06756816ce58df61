import { ConfChangeError } from "../errors.ts";
import type { ConfChangeSingle, ConfChangeType, ConfState, NodeId } from "../messages.ts";
import { compareIds, jointIds } from "../quorum/quorum.ts";
import type { ProgressMap, ProgressTracker } from "../tracker/progress-tracker.ts";
import { Progress } from "../tracker/progress.ts";
import { isJoint, type TrackerConfig } from "../tracker/tracker-config.ts";

/** A configuration and its members' progress, ready to be installed. */
export interface ConfChangeResult {
  config: TrackerConfig;
  progress: ProgressMap;
}

/**
 * Computes the configuration that results from a change, without modifying the current one. Each method
 * throws ConfChangeError if the change is not allowed. A new member is first probed at `lastIndex`.
 */
export class Changer {
  readonly #tracker: ProgressTracker;
  readonly #lastIndex: number;

  constructor(tracker: ProgressTracker, lastIndex: number) {
    this.#tracker = tracker;
    this.#lastIndex = lastIndex;
  }

  /** Changes at most one voter, and any number of learners. */
  simple(changes: readonly ConfChangeSingle[]): ConfChangeResult {
    const draft = this.#draft();
    if (draft.outgoing.size > 0) {
      throw new ConfChangeError("can't apply simple config change in joint config");
    }
    draft.apply(changes);
    if (voterDifference(this.#tracker.config.voters.incoming, draft.incoming) > 1) {
      throw new ConfChangeError("more than one voter changed without entering joint config");
    }
    return draft.result(false);
  }

  /**
   * Goes from (1 2 3) to (1 2 3)&&(1 2 3), and applies the changes to the incoming half. The thesis (§4.3)
   * calls the result C_old,new.
   */
  enterJoint(autoLeave: boolean, changes: readonly ConfChangeSingle[]): ConfChangeResult {
    const draft = this.#draft();
    if (draft.outgoing.size > 0) throw new ConfChangeError("config is already joint");
    if (draft.incoming.size === 0) {
      throw new ConfChangeError("can't make a zero-voter config joint");
    }
    for (const id of draft.incoming) {
      draft.outgoing.add(id);
    }
    draft.apply(changes);
    return draft.result(autoLeave);
  }

  /** Drops the outgoing half; demoted voters become learners. */
  leaveJoint(): ConfChangeResult {
    const draft = this.#draft();
    if (draft.outgoing.size === 0) throw new ConfChangeError("can't leave a non-joint config");
    draft.leave();
    return draft.result(false);
  }

  #draft(): Draft {
    const { config, progress } = this.#tracker;
    checkInvariants(config, progress);
    return new Draft(this.#tracker, this.#lastIndex);
  }
}

/** A private, mutable copy of the configuration while changes are made to it. */
class Draft {
  readonly incoming: Set<NodeId>;
  readonly outgoing: Set<NodeId>;
  readonly #learners: Set<NodeId>;
  readonly #learnersNext: Set<NodeId>;
  readonly #progress = new Map<NodeId, Progress>();
  readonly #tracker: ProgressTracker;
  readonly #lastIndex: number;

  constructor(tracker: ProgressTracker, lastIndex: number) {
    const { config } = tracker;
    this.incoming = new Set(config.voters.incoming);
    this.outgoing = new Set(config.voters.outgoing);
    this.#learners = new Set(config.learners);
    this.#learnersNext = new Set(config.learnersNext);
    for (const [id, progress] of tracker.progress) {
      this.#progress.set(id, progress.clone());
    }
    this.#tracker = tracker;
    this.#lastIndex = lastIndex;
  }

  apply(changes: readonly ConfChangeSingle[]): void {
    for (const change of changes) {
      // A zero id marks a change that was committed but rejected by the application.
      if (change.nodeId !== 0n) this.#applyOne(change);
    }
    if (this.incoming.size === 0) throw new ConfChangeError("removed all voters");
  }

  #applyOne(change: ConfChangeSingle): void {
    switch (change.type) {
      case "ConfChangeAddNode":
        this.#makeVoter(change.nodeId);
        break;
      case "ConfChangeAddLearnerNode":
        this.#makeLearner(change.nodeId);
        break;
      case "ConfChangeRemoveNode":
        this.#remove(change.nodeId);
        break;
      case "ConfChangeUpdateNode":
        break;
    }
  }

  #makeVoter(id: NodeId): void {
    const progress = this.#progress.get(id) ?? this.#addProgress(id, "voter");
    progress.isLearner = false;
    this.#learners.delete(id);
    this.#learnersNext.delete(id);
    this.incoming.add(id);
  }

  #makeLearner(id: NodeId): void {
    const progress = this.#progress.get(id);
    if (progress === undefined) {
      this.#addProgress(id, "learner");
      this.#learners.add(id);
      return;
    }
    if (progress.isLearner) return;
    this.#remove(id);
    this.#progress.set(id, progress);
    // The member is still an outgoing voter, and becomes a learner when the joint configuration is left.
    if (this.outgoing.has(id)) {
      this.#learnersNext.add(id);
    } else {
      progress.isLearner = true;
      this.#learners.add(id);
    }
  }

  #remove(id: NodeId): void {
    this.incoming.delete(id);
    this.#learners.delete(id);
    this.#learnersNext.delete(id);
    if (!this.outgoing.has(id)) this.#progress.delete(id);
  }

  leave(): void {
    for (const id of this.#learnersNext) {
      this.#learners.add(id);
      this.#progress.get(id)!.isLearner = true;
    }
    this.#learnersNext.clear();
    for (const id of this.outgoing) {
      if (!this.incoming.has(id) && !this.#learners.has(id)) this.#progress.delete(id);
    }
    this.outgoing.clear();
  }

  result(autoLeave: boolean): ConfChangeResult {
    const config: TrackerConfig = {
      voters: { incoming: this.incoming, outgoing: this.outgoing },
      learners: this.#learners,
      learnersNext: this.#learnersNext,
      autoLeave,
    };
    checkInvariants(config, this.#progress);
    return { config, progress: this.#progress };
  }

  /**
   * A new member is probed at the leader's last index. It starts as recently active, so that the next quorum
   * check does not make the leader step down before the member can respond.
   */
  #addProgress(id: NodeId, role: "voter" | "learner"): Progress {
    const next = Math.max(this.#lastIndex, 1);
    const progress = new Progress(id, next, this.#tracker.createInflights(), role === "learner");
    progress.recentActive = true;
    this.#progress.set(id, progress);
    return progress;
  }
}

function voterDifference(a: ReadonlySet<NodeId>, b: ReadonlySet<NodeId>): number {
  let count = 0;
  for (const id of a) {
    count += b.has(id) ? 0 : 1;
  }
  for (const id of b) {
    count += a.has(id) ? 0 : 1;
  }
  return count;
}

/**
 * Throws ConfChangeError unless the configuration and the progress map are consistent. Called before and
 * after each change. The empty configuration is valid, because every initial configuration is built from it.
 */
function checkInvariants(config: TrackerConfig, progress: ProgressMap): void {
  for (const id of [...jointIds(config.voters), ...config.learners, ...config.learnersNext]) {
    require(progress.has(id), `no progress for ${id}`);
  }
  for (const id of config.learnersNext) {
    checkStagedLearner(config, progress, id);
  }
  for (const id of config.learners) {
    checkLearner(config, progress, id);
  }
  if (!isJoint(config)) {
    require(config.learnersNext.size === 0, "learnersNext must be empty when not joint");
    require(!config.autoLeave, "autoLeave must be false when not joint");
  }
}

function checkStagedLearner(config: TrackerConfig, progress: ProgressMap, id: NodeId): void {
  require(config.voters.outgoing.has(id), `${id} is in LearnersNext, but not Voters[1]`);
  require(progress.get(id)?.isLearner ===
    false, `${id} is in LearnersNext, but is already marked as learner`);
}

function checkLearner(config: TrackerConfig, progress: ProgressMap, id: NodeId): void {
  require(!config.voters.outgoing.has(id), `${id} is in Learners and Voters[1]`);
  require(!config.voters.incoming.has(id), `${id} is in Learners and Voters[0]`);
  require(progress.get(id)?.isLearner ===
    true, `${id} is in Learners, but is not marked as learner`);
}

function require(condition: boolean, message: string): void {
  if (!condition) throw new ConfChangeError(message);
}

/**
 * Restores the configuration described by `state` into an empty tracker. It applies a sequence of changes, so
 * that the result passes every check. For
 *
 *     voters=(1 2 3) learners=(5) outgoing=(1 2 4 6) learners_next=(4)
 *
 * it first adds 1, 2, 4 and 6 one by one, and then enters the joint configuration with 1, 2, 4 and 6 removed,
 * 1, 2 and 3 added, and 5 and 4 made learners. Throws ConfChangeError when no such changes exist.
 */
export function restoreConfState(
  tracker: ProgressTracker,
  state: ConfState,
  lastIndex: number,
): void {
  const incoming: ConfChangeSingle[] = [
    ...toChanges("ConfChangeRemoveNode", state.votersOutgoing),
    ...toChanges("ConfChangeAddNode", state.voters),
    ...toChanges("ConfChangeAddLearnerNode", state.learners),
    ...toChanges("ConfChangeAddLearnerNode", state.learnersNext),
  ];
  if (state.votersOutgoing.length === 0) {
    applyOneByOne(tracker, incoming, lastIndex);
    return;
  }
  applyOneByOne(tracker, toChanges("ConfChangeAddNode", state.votersOutgoing), lastIndex);
  const joint = new Changer(tracker, lastIndex).enterJoint(state.autoLeave, incoming);
  tracker.install(joint.config, joint.progress);
}

function applyOneByOne(
  tracker: ProgressTracker,
  changes: readonly ConfChangeSingle[],
  lastIndex: number,
): void {
  for (const change of changes) {
    const { config, progress } = new Changer(tracker, lastIndex).simple([change]);
    tracker.install(config, progress);
  }
}

function toChanges(type: ConfChangeType, ids: readonly NodeId[]): ConfChangeSingle[] {
  return ids.map((nodeId) => ({ type, nodeId }));
}

/** Reports whether both describe the same configuration, ignoring the order of ids. */
export function sameConfState(a: ConfState, b: ConfState): boolean {
  return (
    a.autoLeave === b.autoLeave &&
    sameIds(a.voters, b.voters) &&
    sameIds(a.learners, b.learners) &&
    sameIds(a.votersOutgoing, b.votersOutgoing) &&
    sameIds(a.learnersNext, b.learnersNext)
  );
}

function sameIds(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  const left = [...a].sort(compareIds);
  const right = [...b].sort(compareIds);
  return left.length === right.length && left.every((id, i) => id === right[i]);
}
