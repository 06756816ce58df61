/**
 * Every state that a member has had, and the events that may lose writes. Reverted disks, rescues and restores make the
 * history a tree, so one revision can have several states.
 *
 * A register is a key that one client updates with compare-and-swap. Each of its values has a parent, so a write is lost
 * exactly if the register later holds a value that does not descend from it.
 */
import type { KeyValue } from "@kvorum/proto";
import type { SimTime } from "../../../packages/server/src/testing/sim/sim-clock.ts";

export interface State {
  readonly revision: number;
  readonly values: ReadonlyMap<string, string>;
  /** Equal for equal contents. */
  readonly text: string;
}

/** An event after which writes may be missing, because a command said so or a disk was reverted. */
export interface Rollback {
  /** `restore` and `write-back` go to a revision. `truncation` loses writes after it, but never from a running member. */
  readonly kind: "restore" | "write-back" | "truncation";
  readonly revision: number;
  readonly prefix: string;
  readonly startMs: number;
  /** It cannot affect writes that are sent later. Infinity while its outcome is open. */
  endMs: number;
}

export const toText = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

export function toState(revision: number, kvs: readonly KeyValue[]): State {
  const values = new Map(kvs.map(({ key, value }) => [toText(key), toText(value)]));
  const pairs = [...values].map(([key, value], i) => `${key}=${value}@${kvs[i]!.modRevision}`);
  return { revision, values, text: pairs.join(" ") };
}

export class Trace {
  readonly #time: SimTime;
  readonly #states = new Map<number, (State & { readonly seenMs: number })[]>();
  readonly #writes = new Map<string, { readonly parent: string; readonly sentMs: number }>();
  readonly #rollbacks = new Set<Rollback>();

  constructor(time: SimTime) {
    this.#time = time;
  }

  statesAt(revision: number): readonly State[] {
    return this.#states.get(revision) ?? [];
  }

  /** Returns the equal state that is already known, if there is one. */
  addState(state: State): State {
    const known = this.#states.get(state.revision) ?? [];
    this.#states.set(state.revision, known);
    const equal = known.find(({ text }) => text === state.text);
    if (equal === undefined) known.push({ ...state, seenMs: this.#time.nowMs });
    return equal ?? known.at(-1)!;
  }

  /** Returns a new value for a register. The empty string stands for an absent key. */
  createValue(parent: string): string {
    const value = `write-${this.#writes.size}`;
    this.#writes.set(value, { parent, sentMs: this.#time.nowMs });
    return value;
  }

  beginRollback(kind: Rollback["kind"], revision: number, prefix = ""): Rollback {
    const rollback = { kind, revision, prefix, startMs: this.#time.nowMs, endMs: Infinity };
    this.#rollbacks.add(rollback);
    return rollback;
  }

  /** For a command that has said that it changed nothing. */
  cancelRollback(rollback: Rollback): void {
    this.#rollbacks.delete(rollback);
  }

  /** Call when the cluster is healthy, so that no earlier event can still take effect. */
  endRollbacks(): void {
    for (const each of this.#rollbacks) each.endMs = Math.min(each.endMs, this.#time.nowMs);
  }

  mayHaveReplacedLeases(sinceMs: number): boolean {
    return [...this.#rollbacks].some(
      ({ kind, endMs }) => kind !== "write-back" && endMs >= sinceMs,
    );
  }

  /** True if a register that held `before` now holds `after`, and no rollback explains why. */
  isLost(key: string, before: string, after: string, observer: "client" | "member"): boolean {
    const sentMs = this.#writes.get(before)?.sentMs;
    if (sentMs === undefined || this.#descends(after, before)) return false;
    return ![...this.#rollbacks]
      .filter(({ endMs, prefix }) => endMs >= sentMs && key.startsWith(prefix))
      .filter(({ kind }) => observer === "client" || kind !== "truncation")
      .flatMap((rollback) => this.#outcomes(rollback))
      .some(({ values }) => this.#descends(after, values.get(key) ?? ""));
  }

  #outcomes({ kind, revision, startMs }: Rollback): readonly State[] {
    if (kind !== "truncation") return this.statesAt(revision);
    return [...this.#states.values()]
      .flat()
      .filter((state) => state.revision >= revision && state.seenMs <= startMs);
  }

  #descends(value: string, ancestor: string): boolean {
    let next: string | undefined = value;
    while (next !== undefined && next !== ancestor) next = this.#writes.get(next)?.parent;
    return next !== undefined;
  }
}
