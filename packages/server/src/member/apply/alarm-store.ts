/** The replicated set of active alarms, each a member ID and a type (NOSPACE or CORRUPT). */
import { AlarmMember, AlarmType } from "@kvorum/proto";
import type { Backend } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import { entryBatches } from "../../storage/entry-batches.ts";

const EMPTY = new Uint8Array(0);

export class AlarmStore {
  readonly #backend: Backend;
  readonly #raised = new Map<string, AlarmMember>();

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
    return this.#raised.size;
  }

  /** Returns the alarms of one type, or every alarm for `NONE`. */
  list(alarm: AlarmType): AlarmMember[] {
    const all = [...this.#raised.values()];
    return alarm === AlarmType.NONE ? all : all.filter((raised) => raised.alarm === alarm);
  }

  /** Called on every write, so it must be cheap in the common case of no alarms. */
  isRaised(alarm: AlarmType): boolean {
    return this.#raised.size > 0 && this.list(alarm).length > 0;
  }

  /** Idempotent. */
  activate(memberID: bigint, alarm: AlarmType): AlarmMember {
    const raised: AlarmMember = { memberID, alarm };
    this.#add(raised);
    this.#backend.put(buckets.alarm, AlarmMember.encode(raised), EMPTY);
    return raised;
  }

  /** Returns the removed alarm, or undefined if it was not active. */
  deactivate(memberID: bigint, alarm: AlarmType): AlarmMember | undefined {
    const raised = this.#raised.get(keyOf({ memberID, alarm }));
    if (raised === undefined) return undefined;
    this.#raised.delete(keyOf(raised));
    this.#backend.delete(buckets.alarm, AlarmMember.encode(raised));
    return raised;
  }

  #add(raised: AlarmMember): void {
    this.#raised.set(keyOf(raised), raised);
  }
}

function keyOf(raised: AlarmMember): string {
  return `${raised.memberID} ${raised.alarm}`;
}
