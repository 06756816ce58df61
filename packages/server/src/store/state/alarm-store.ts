/** The replicated set of active alarms, each a member ID and a type (NOSPACE or CORRUPT). */
import { AlarmMember, AlarmType } from "@kvorum/proto";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { entryBatches } from "../storage/entry-batches.ts";

const EMPTY = new Uint8Array(0);

export class AlarmStore {
  readonly #backend: Backend;
  readonly #active = new Map<string, AlarmMember>();

  private constructor(backend: Backend) {
    this.#backend = backend;
  }

  static async load(backend: Backend): Promise<AlarmStore> {
    const store = new AlarmStore(backend);
    for await (const entries of entryBatches(backend.iterate(buckets.alarm))) {
      for (const [key] of entries) store.#add(AlarmMember.decode(key));
    }
    return store;
  }

  get size(): number {
    return this.#active.size;
  }

  /** Returns the alarms of one type, or every alarm for `NONE`. */
  list(alarm: AlarmType): AlarmMember[] {
    const all = [...this.#active.values()];
    return alarm === AlarmType.NONE ? all : all.filter((entry) => entry.alarm === alarm);
  }

  /** Called on every write, so it must be cheap in the common case of no alarms. */
  isActive(alarm: AlarmType): boolean {
    return this.#active.size > 0 && this.list(alarm).length > 0;
  }

  /** Idempotent. */
  activate(memberID: bigint, alarm: AlarmType): AlarmMember {
    const entry: AlarmMember = { memberID, alarm };
    this.#add(entry);
    this.#backend.put(buckets.alarm, AlarmMember.encode(entry), EMPTY);
    return entry;
  }

  /** Returns the removed alarm, or undefined if it was not active. */
  deactivate(memberID: bigint, alarm: AlarmType): AlarmMember | undefined {
    const entry = this.#active.get(toMapKey({ memberID, alarm }));
    if (entry === undefined) return undefined;
    this.#active.delete(toMapKey(entry));
    this.#backend.delete(buckets.alarm, AlarmMember.encode(entry));
    return entry;
  }

  #add(entry: AlarmMember): void {
    this.#active.set(toMapKey(entry), entry);
  }
}

export function alarmName(alarm: AlarmType): string {
  return Object.entries(AlarmType).find(([, type]) => type === alarm)?.[0] ?? String(alarm);
}

function toMapKey(entry: AlarmMember): string {
  return `${entry.memberID} ${entry.alarm}`;
}
