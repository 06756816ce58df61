/** Finds the backup archive that a stopped member's cluster wrote to, from the member's own data. */
import type { Entry } from "../../raft/messages.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import { decodeRaftRequest, peekRequestKind } from "../raft-request.ts";

export interface RecordedArchive {
  /** Both are empty if unknown. */
  readonly url: string;
  readonly timeline: string;
  /** The timeline's log starts after this entry. */
  readonly startIndex: number;
}

export function findRecordedArchive(
  { backup }: Pick<StateMachine, "backup">,
  unapplied: readonly Entry[],
): RecordedArchive {
  let { url } = backup.progress;
  let { id: timeline = "", startIndex = 0 } = backup.timeline ?? {};
  let { sequence } = backup.record;
  for (const { type, data, index } of unapplied) {
    if (type !== "EntryNormal" || peekRequestKind(data) !== "backup") continue;
    const { request } = decodeRaftRequest(data);
    if (request?.kind !== "backup") continue;
    const { message } = request;
    // Of two competing claims, only the first takes effect.
    if (message.requestSnapshot || message.sequence < sequence) continue;
    sequence = message.sequence + 1;
    url = message.progress?.url || url;
    if (message.newTimeline !== "") [timeline, startIndex] = [message.newTimeline, index];
  }
  return { url, timeline, startIndex };
}
