/**
 * Coalesces the messages sent in one event-loop iteration. A leader sends a separate message for each proposal and each
 * newly committed index, and each message costs its receiver a pass through the core and a response.
 *
 * Raft tolerates message loss, so an acknowledgment that a later one supersedes is dropped. Messages to the same
 * receiver keep their order.
 */
import { payloadsSize } from "./log/entry-size.ts";
import { createMessage, type Message, type NodeId } from "./messages.ts";

/** The last message to a receiver: its position in the output, and the payload bytes of its entries. */
interface LastMessage {
  index: number;
  bytes: number;
}

/** A merged append carries at most `bytesMax` of payload. The input messages are not modified. */
export function coalesceMessages(messages: readonly Message[], bytesMax: number): Message[] {
  if (messages.length === 1) return [messages[0]!];
  const coalesced: Message[] = [];
  const lastTo = new Map<NodeId, LastMessage>();
  for (const message of messages) {
    const last = lastTo.get(message.to);
    const bytes = payloadsSize(message.entries);
    const merged =
      last === undefined || last.bytes + bytes > bytesMax
        ? undefined
        : tryMerge(coalesced[last.index]!, message);
    if (last === undefined || merged === undefined) {
      lastTo.set(message.to, { index: coalesced.length, bytes });
      coalesced.push(message);
    } else {
      coalesced[last.index] = merged;
      last.bytes += bytes;
    }
  }
  return coalesced;
}

function tryMerge(first: Message, second: Message): Message | undefined {
  if (first.type !== second.type || first.term !== second.term) return undefined;
  if (hasExtraFields(first) || hasExtraFields(second)) return undefined;
  if (first.type === "MsgAppResp") return second.index >= first.index ? second : undefined;
  if (first.type !== "MsgApp" || second.index !== first.index + first.entries.length) {
    return undefined;
  }
  const merged = createMessage("MsgApp", first.to);
  merged.from = first.from;
  merged.term = first.term;
  merged.logTerm = first.logTerm;
  merged.index = first.index;
  merged.entries = [...first.entries, ...second.entries];
  merged.commit = Math.max(first.commit, second.commit);
  return merged;
}

/** True if the message carries more than entries or an acknowledgment, and so cannot be merged. */
function hasExtraFields({ reject, context, snapshot }: Message): boolean {
  return reject || context.length > 0 || snapshot !== undefined;
}
