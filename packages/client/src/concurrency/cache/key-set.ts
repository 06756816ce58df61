import { type Bytes, type Event, Event_EventType, KeyValue, unpooled } from "@kvorum/proto";
import { keyToString } from "../keys.ts";

/** A watch event whose `prevKv` is the version that the cache had, if any. The `kv` of a deletion has no value. */
export interface CacheEvent extends Event {
  readonly kv: KeyValue;
}

export interface CacheChange {
  readonly revision: number;
  readonly events: readonly CacheEvent[];
  /** True if the events are the differences found by a new list, and false if they are those of one revision. */
  readonly isRelist: boolean;
}

/** The keys of a prefix at one revision. */
export class KeySet {
  #byKey = new Map<string, KeyValue>();
  #sorted: readonly KeyValue[] | undefined;
  #revision = 0;

  get revision(): number {
    return this.#revision;
  }

  get size(): number {
    return this.#byKey.size;
  }

  get(key: Bytes): KeyValue | undefined {
    return this.#byKey.get(keyToString(key));
  }

  /** The order is unspecified. */
  values(): Iterable<KeyValue> {
    return this.#byKey.values();
  }

  sorted(): readonly KeyValue[] {
    return (this.#sorted ??= [...this.values()].toSorted((a, b) => Buffer.compare(a.key, b.key)));
  }

  /** Applies the events of a watch, and yields after each revision. */
  *apply(events: readonly Event[]): Generator<CacheChange, void, void> {
    let applied: CacheEvent[] = [];
    for (const [index, { type, kv = KeyValue.create() }] of events.entries()) {
      const id = keyToString(kv.key);
      applied.push({ type, kv, prevKv: this.#byKey.get(id) });
      if (type === Event_EventType.PUT) this.#byKey.set(id, detach(kv));
      else this.#byKey.delete(id);
      if (events[index + 1]?.kv?.modRevision === kv.modRevision) continue;
      this.#sorted = undefined;
      this.#revision = kv.modRevision;
      yield { revision: kv.modRevision, events: applied, isRelist: false };
      applied = [];
    }
  }

  /** Replaces the keys with a list, and returns the differences. */
  replace(listed: Map<string, KeyValue>, revision: number): CacheChange {
    const events: CacheEvent[] = [];
    for (const [id, prevKv] of this.#byKey) {
      if (listed.has(id)) continue;
      const kv = KeyValue.create({ key: prevKv.key, modRevision: revision });
      events.push({ type: Event_EventType.DELETE, kv, prevKv });
    }
    for (const [id, kv] of listed) {
      const prevKv = this.#byKey.get(id);
      if (!isSameVersion(kv, prevKv)) events.push({ type: Event_EventType.PUT, kv, prevKv });
    }
    this.#byKey = listed;
    this.#sorted = undefined;
    this.#revision = revision;
    return { revision, events, isRelist: true };
  }
}

/** Compares the contents too, because a restored cluster reuses revisions. */
export function isSameVersion(kv: KeyValue, other: KeyValue | undefined): boolean {
  return (
    kv.modRevision === other?.modRevision &&
    kv.createRevision === other.createRevision &&
    kv.version === other.version &&
    kv.lease === other.lease &&
    Buffer.compare(kv.key, other.key) === 0 &&
    Buffer.compare(kv.value, other.value) === 0
  );
}

/** Copies the bytes out of the response, so that a key that rarely changes does not retain all events around it. */
function detach(kv: KeyValue): KeyValue {
  const bytes = unpooled(kv.key, kv.value);
  return { ...kv, key: bytes.subarray(0, kv.key.length), value: bytes.subarray(kv.key.length) };
}
