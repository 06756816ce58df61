import { assert } from "../../../base/lib/assert.ts";
import { isRaftError } from "../errors.ts";
import { payloadsSize } from "../log/entry-size.ts";
import { createMessage, EMPTY_BYTES, type Entry, hex, type Snapshot } from "../messages.ts";
import type { Raft } from "../raft.ts";
import { formatProgress, type Progress } from "../tracker/progress.ts";

const NO_ENTRIES: Entry[] = [];

/** Sends every member the entries it lacks, or at least the commit index. */
export function broadcastAppend(raft: Raft): void {
  const { ordered } = raft.tracker;
  for (let i = 0; i < ordered.length; i++) {
    const progress = ordered[i]!;
    if (progress.id === raft.id || !maybeSendAppend(raft, progress, "even-if-empty")) continue;
    // The rest of a batch that exceeds one message must not wait a round trip for the acknowledgment.
    if (progress.next <= raft.log.lastIndex() && !progress.isPaused()) raft.log.backlog.resume();
  }
}

/** Sends every member a heartbeat, which also asks it to confirm the pending reads. */
export function broadcastHeartbeat(raft: Raft): void {
  const context = raft.readIndexQueue.heartbeatContext() ?? EMPTY_BYTES;
  for (const progress of raft.tracker.ordered) {
    if (progress.id !== raft.id) sendHeartbeat(raft, progress, context);
  }
}

/**
 * The commit index is capped at the follower's match index, because a heartbeat has no entry to check the log against.
 */
function sendHeartbeat(raft: Raft, progress: Progress, context: Uint8Array): void {
  const message = createMessage("MsgHeartbeat", progress.id);
  message.commit = Math.min(progress.match, raft.log.committed);
  message.context = context;
  raft.send(message);
  progress.sentCommit(message.commit);
}

/**
 * Sends one MsgApp with as many entries as the limits allow, or a snapshot if the required entries are
 * compacted. Returns true if a message was sent.
 */
export function maybeSendAppend(raft: Raft, progress: Progress, when?: "even-if-empty"): boolean {
  if (progress.isPaused()) return false;
  const { log } = raft;
  const prevIndex = progress.next - 1;
  const prevTerm = log.maybeTerm(prevIndex) ?? log.backlog.term(prevIndex);
  if (prevTerm === undefined) return maybeSendSnapshot(raft, progress);
  // If the in-flight window is full, send an append without entries. Its response restarts replication in case all
  // in-flight messages were lost.
  const entries = progress.isThrottled() ? NO_ENTRIES : getEntries(raft, progress.next);
  if (entries.length === 0 && when !== "even-if-empty") return false;
  const message = createMessage("MsgApp", progress.id);
  message.index = prevIndex;
  message.logTerm = prevTerm;
  message.entries = entries;
  message.commit = log.committed;
  raft.send(message);
  progress.sentEntries(entries.length, payloadsSize(entries));
  progress.sentCommit(log.committed);
  return true;
}

/**
 * Adds the entries that a new leader has appended since its election to its unsent probes. Otherwise they would wait
 * for the probes' acknowledgments, which take a round trip and a sync.
 */
export function extendProbes(raft: Raft): void {
  for (const message of raft.messages) {
    if (message.type !== "MsgApp" || message.term !== raft.term) continue;
    if (message.entries.length > 0 && raft.tracker.get(message.to)?.state === "StateProbe") {
      message.entries = getEntries(raft, message.index + 1);
    }
  }
}

function getEntries({ log, config }: Raft, index: number): Entry[] {
  const isCompacted = index < log.firstIndex();
  return isCompacted ? log.backlog.entries(index) : log.entries(index, config.maxSizePerMsg);
}

/** Sends the followers appends in turn, until their windows are full or `Backlog.spend` asks for a pause. */
export function sendBacklog(raft: Raft, followers: readonly Progress[]): void {
  const { backlog } = raft.log;
  for (let hasSent = true; hasSent && backlog.spend(0);) {
    hasSent = false;
    for (const progress of followers) {
      const before = progress.inflights.bytes;
      if (!maybeSendAppend(raft, progress)) continue;
      backlog.spend(Math.max(0, progress.inflights.bytes - before));
      hasSent = true;
    }
  }
}

/** Sends the appends that had to wait for the `Backlog`. */
export function resumeAppends(raft: Raft): void {
  if (raft.state !== "StateLeader") return;
  const followers = raft.tracker.ordered.filter(
    ({ id, state }) => id !== raft.id && state === "StateReplicate",
  );
  sendBacklog(raft, followers);
}

function maybeSendSnapshot(raft: Raft, progress: Progress): boolean {
  const { logger } = raft.config;
  if (!progress.recentActive) {
    logger.debug(`not sending a snapshot to ${hex(progress.id)}: it is not recently active`);
    return false;
  }
  const snapshot = maybeSnapshot(raft);
  if (snapshot === undefined) {
    logger.debug(`no snapshot for ${hex(progress.id)}: it is temporarily unavailable`);
    return false;
  }
  assert(snapshot.metadata.index > 0, "need non-empty snapshot");
  progress.becomeSnapshot(snapshot.metadata.index);
  logger.debug(
    `${hex(raft.id)} [firstindex: ${raft.log.firstIndex()}, commit: ${raft.log.committed}] ` +
      `sent snapshot[index: ${snapshot.metadata.index}, term: ${snapshot.metadata.term}] ` +
      `to ${hex(progress.id)} [${formatProgress(progress)}]`,
  );
  const message = createMessage("MsgSnap", progress.id);
  message.snapshot = snapshot;
  raft.send(message);
  return true;
}

function maybeSnapshot(raft: Raft): Snapshot | undefined {
  try {
    return raft.log.snapshot();
  } catch (error) {
    if (isRaftError(error, "ErrSnapshotTemporarilyUnavailable")) return undefined;
    throw error;
  }
}
