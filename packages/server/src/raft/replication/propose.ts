import { assert } from "../../lib/assert.ts";
import { admitConfChange } from "../confchange/admit.ts";
import { EMPTY_BYTES, type Entry, hex, NONE } from "../messages.ts";
import type { Raft } from "../raft.ts";
import { appendEntries } from "./append-entries.ts";
import { broadcastAppend } from "./send.ts";

/**
 * Atomically appends the proposed entries to the leader's log and broadcasts them. Returns false if the
 * proposal is dropped. An inadmissible membership change is replaced with an empty entry, so that its
 * proposer sees that it was not applied.
 */
export function propose(raft: Raft, proposed: readonly Entry[]): boolean {
  assert(proposed.length > 0, "empty proposal");
  if (raft.tracker.get(raft.id) === undefined) {
    // This member was removed from the configuration, and is the leader only until another is elected.
    return false;
  }
  if (raft.leadTransferee !== NONE) {
    raft.config.logger.debug(
      `${hex(raft.id)} [term ${raft.term}] transfer leadership to ${hex(raft.leadTransferee)} ` +
        "is in progress; dropping proposal",
    );
    return false;
  }
  const entries: Entry[] = new Array(proposed.length);
  const next = raft.log.lastIndex() + 1;
  for (let i = 0; i < proposed.length; i++) {
    entries[i] = admit(raft, proposed[i]!, next + i);
  }
  if (!appendEntries(raft, entries)) return false;
  broadcastAppend(raft);
  return true;
}

function admit(raft: Raft, entry: Entry, index: number): Entry {
  if (entry.type !== "EntryNormal" && !admitConfChange(raft, entry, index)) {
    return { term: 0, index: 0, type: "EntryNormal", data: EMPTY_BYTES };
  }
  // An entry with an index is already in a log, which happens if a forwarded proposal is delivered twice. Copy it.
  return entry.index === 0 ? entry : { ...entry };
}
