/** A watcher's view of a group, updated from the changes of its keys. */
import { Event_EventType } from "@kvorum/proto";
import type { CacheChange } from "../cache/key-set.ts";
import { type GroupMember, memberName, toMember } from "./group-keys.ts";

/** The members of the group at one revision, and the changes since the previous update. */
export interface GroupChange {
  readonly revision: number;
  /** All members, in the order in which they joined. */
  readonly members: readonly GroupMember[];
  readonly joined: readonly GroupMember[];
  /** Members that left, with their last values. */
  readonly left: readonly GroupMember[];
  /** Members with a new value. */
  readonly changed: readonly GroupMember[];
}

export class GroupState {
  readonly #prefix: Uint8Array;
  readonly #members = new Map<string, GroupMember>();
  #isInitial = true;

  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
  }

  /** Returns undefined if no member has changed, except on the first call. */
  apply({ revision, events }: CacheChange): GroupChange | undefined {
    const [joined, left, changed]: [GroupMember[], GroupMember[], GroupMember[]] = [[], [], []];
    for (const { type, kv } of events) {
      const name = memberName(this.#prefix, kv.key);
      const before = this.#members.get(name);
      const next = type === Event_EventType.PUT ? toMember(this.#prefix, kv) : undefined;
      const isUpdate = before?.createRevision === next?.createRevision;
      if (before !== undefined && !isUpdate) {
        this.#members.delete(name);
        left.push(before);
      }
      if (next === undefined) continue;
      this.#members.set(name, next);
      (isUpdate ? changed : joined).push(next);
    }
    if (!this.#isInitial && joined.length + left.length + changed.length === 0) return undefined;
    this.#isInitial = false;
    return {
      revision,
      members: inJoinOrder(this.#members.values()),
      joined: inJoinOrder(joined),
      left,
      changed,
    };
  }
}

function inJoinOrder(members: Iterable<GroupMember>): GroupMember[] {
  return [...members].toSorted((a, b) => a.createRevision - b.createRevision);
}
