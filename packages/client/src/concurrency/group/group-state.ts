/** A watcher's view of a group, updated from reads and events. */
import { type Event, Event_EventType, type KeyValue } from "@kvorum/proto";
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
  /** Keyed by name, in join order. */
  readonly #members = new Map<string, GroupMember>();
  #joined: GroupMember[] = [];
  #left: GroupMember[] = [];
  #changed: GroupMember[] = [];
  #isInitial = true;

  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
  }

  /** Replaces the state with the result of a full read. */
  load(kvs: readonly KeyValue[]): void {
    const names = new Set(kvs.map(({ key }) => memberName(this.#prefix, key)));
    for (const name of this.#members.keys()) {
      if (!names.has(name)) this.#replace(name, undefined);
    }
    for (const kv of kvs) this.#put(kv);
  }

  apply({ type, kv }: Event): void {
    if (kv === undefined) return;
    if (type === Event_EventType.PUT) this.#put(kv);
    else this.#replace(memberName(this.#prefix, kv.key), undefined);
  }

  /** Returns all changes since the last call. */
  take(revision: number): GroupChange {
    const [joined, left, changed] = [this.#joined, this.#left, this.#changed];
    this.#joined = [];
    this.#left = [];
    this.#changed = [];
    this.#isInitial = false;
    return { revision, members: [...this.#members.values()], joined, left, changed };
  }

  /** True if something has changed since the last `take`, or if `take` has never been called. */
  get hasChanges(): boolean {
    return this.#isInitial || this.#joined.length + this.#left.length + this.#changed.length > 0;
  }

  #put(kv: KeyValue): void {
    this.#replace(memberName(this.#prefix, kv.key), toMember(this.#prefix, kv));
  }

  #replace(name: string, next: GroupMember | undefined): void {
    const before = this.#members.get(name);
    if (before !== undefined && before.createRevision === next?.createRevision) {
      if (before.modRevision !== next.modRevision) this.#changed.push(next);
      this.#members.set(name, next);
      return;
    }
    if (before !== undefined) {
      this.#members.delete(name);
      this.#left.push(before);
    }
    if (next !== undefined) {
      this.#members.set(name, next);
      this.#joined.push(next);
    }
  }
}
