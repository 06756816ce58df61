import { payloadsSize } from "../log/entry-size.ts";
import { createMessage, type Entry, hex } from "../messages.ts";
import type { Raft } from "../raft.ts";

/**
 * Appends entries to the leader's log, which takes ownership of them. Returns false without changing anything
 * if the uncommitted tail would exceed its limit.
 *
 * The leader acknowledges its own append like a follower does: its self-addressed response is held until the
 * entries are durable (thesis §10.2.1).
 */
export function appendEntries(raft: Raft, entries: readonly Entry[]): boolean {
  if (!reserveUncommitted(raft, entries)) {
    raft.config.logger.warn(
      `${hex(raft.id)} appending new entries to log would exceed uncommitted entry size limit; ` +
        "dropping proposal",
    );
    return false;
  }
  const first = raft.log.lastIndex() + 1;
  for (let i = 0; i < entries.length; i++) {
    entries[i]!.term = raft.term;
    entries[i]!.index = first + i;
  }
  raft.log.append(entries);
  const ack = createMessage("MsgAppResp", raft.id);
  ack.index = raft.log.lastIndex();
  raft.send(ack);
  return true;
}

/**
 * Charges the payload against the uncommitted size limit. A proposal of any size is accepted if nothing else
 * is uncommitted. An empty one is always accepted, because a new leader's first entry and the change that
 * leaves a joint configuration must not be dropped.
 */
function reserveUncommitted(raft: Raft, entries: readonly Entry[]): boolean {
  const bytes = payloadsSize(entries);
  const total = raft.uncommittedSize + bytes;
  if (raft.uncommittedSize > 0 && bytes > 0 && total > raft.config.maxUncommittedEntriesSize) {
    return false;
  }
  raft.uncommittedSize = total;
  return true;
}
