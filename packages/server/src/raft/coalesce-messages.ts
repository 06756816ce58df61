/**
 * Coalesces the messages sent in one event-loop iteration. A leader sends a separate message for each
 * proposal and each newly committed index, and each message costs its receiver a pass through the core and a
 * response.
 *
 * Raft tolerates message loss, so an acknowledgment that a later one supersedes is dropped. Messages to the
 * same receiver keep their order.
 */
import { payloadsSize } from "./log/entry-size.ts";
import { createMessage, type Message, type NodeId } from "./messages.ts";

/** The last message to a receiver, and the payload bytes of its entries. */
interface Last {
  place: number;
  bytes: number;
}

/** A merged append carries at most `bytesMax` of payload. The input messages are not modified. */
export function coalesceMessages(messages: readonly Message[], bytesMax: number): Message[] {
  const coalesced: Message[] = [];
  const lastTo = new Map<NodeId, Last>();
  for (const message of messages) {
    const last = lastTo.get(message.to);
    const bytes = payloadsSize(message.entries);
    const joined =
      last === undefined || last.bytes + bytes > bytesMax
        ? undefined
        : tryJoin(coalesced[last.place]!, message);
    if (last === undefined || joined === undefined) {
      lastTo.set(message.to, { place: coalesced.push(message) - 1, bytes });
    } else {
      coalesced[last.place] = joined;
      last.bytes += bytes;
    }
  }
  return coalesced;
}

function tryJoin(first: Message, second: Message): Message | undefined {
  if (first.type !== second.type || first.term !== second.term) return undefined;
  if (isParticular(first) || isParticular(second)) return undefined;
  if (first.type === "MsgAppResp") return second.index >= first.index ? second : undefined;
  if (first.type !== "MsgApp" || second.index !== first.index + first.entries.length) {
    return undefined;
  }
  const joined = createMessage("MsgApp", first.to);
  joined.from = first.from;
  joined.term = first.term;
  joined.logTerm = first.logTerm;
  joined.index = first.index;
  joined.entries = [...first.entries, ...second.entries];
  joined.commit = Math.max(first.commit, second.commit);
  return joined;
}

/** True if the message carries more than entries or an acknowledgment, and so cannot be merged. */
function isParticular({ reject, context, snapshot }: Message): boolean {
  return reject || context.length > 0 || snapshot !== undefined;
}
