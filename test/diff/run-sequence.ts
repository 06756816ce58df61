/**
 * Runs an operation sequence on two servers, one step at a time. Stops at the first step whose results
 * differ, unless the difference is known.
 *
 * Call responses are compared immediately. Stream messages arrive asynchronously, so they are compared
 * repeatedly until both sides agree or a timeout expires. Steps that would race with in-flight events first
 * wait until the streams are quiet: canceling a watcher, or compacting while a watcher needs previous values.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { ServerKind } from "../harness/server-kind.ts";
import { type Mismatch, findMismatches } from "./compare.ts";
import { CONNECTION_LOST, type KnownDifference, findKnownDifference } from "./known-differences.ts";
import { methodPath } from "./methods.ts";
import {
  type CallStep,
  fieldsOf,
  type Sequence,
  type SendStep,
  type Step,
  type StreamStep,
} from "./sequence.ts";
import { type CallResult, type SharedBindings, Side } from "./side.ts";
import { isReference, resolve, type Value } from "./value.ts";
import type { Tree } from "./wire-tree.ts";

const QUIET_MS = 8;
/** How long to wait for the response to a stream request. Some requests get none. */
const FIRST_RESPONSE_MS = 60;
/** How long both sides may take to send the same messages. etcd syncs lagging watchers every 100 ms. */
const CONVERGE_TIMEOUT_MS = 2_500;
const RETRIES_MAX = 12;

/** A step whose results differ. */
export interface Difference {
  readonly index: number;
  readonly step: Step;
  readonly mismatches: readonly Mismatch[];
  readonly left: Tree;
  readonly right: Tree;
  /** The last log lines of the servers. */
  readonly logs: string;
}

type StepDifference = Omit<Difference, "index" | "step" | "logs">;

export interface Outcome {
  readonly difference: Difference | undefined;
  /** How often each known difference has occurred. */
  readonly known: ReadonlyMap<string, number>;
}

export interface RunOptions {
  readonly left: ServerKind;
  readonly right: ServerKind;
  /** Overrides the left server's command, for example with an earlier release of etcd. */
  readonly leftCommand?: readonly string[];
  /** Test hook that alters a response of the right side, to check that the comparison detects it. */
  readonly inject?: (step: CallStep, response: CallResult) => CallResult;
  readonly knownDifferences?: readonly KnownDifference[];
  /** If set, receives every difference and the run continues. Otherwise the first difference stops the run. */
  readonly survey?: (difference: Difference) => void;
}

type Message = { readonly [name: string]: Tree };

/** Methods that are retried on a mismatch, because the server may still be applying earlier requests. */
const EVENTUALLY_CONSISTENT = new Set([
  methodPath("HashKV"),
  methodPath("Status"),
  methodPath("MemberList"),
]);

interface LeftoverWatch {
  readonly stream: string;
  readonly watch_id: Value;
}

/** Returns the watches that exist only on etcd, because Kvorum canceled them on compaction. */
function findLeftoverWatches(logs: Tree): LeftoverWatch[] {
  return Object.entries(logs as Message).flatMap(([name, entries]) => {
    const [, stream = "", id = ""] = /^(\w+), watch (-?\d+)n?$/.exec(name) ?? [];
    const ended = (entries as readonly Message[]).some((entry) => "compact_revision" in entry);
    return ended ? [{ stream, watch_id: { $big: id } }] : [];
  });
}

class Run {
  readonly #sides: readonly [Side, Side];
  readonly #options: RunOptions;
  readonly #known = new Map<string, number>();
  /** True once the left server has crashed (a known difference), which leaves nothing to compare with. */
  #leftCrashed = false;
  #sharedBindings: SharedBindings = { revision: 1, compacted: 0 };
  /** An upper bound on the puts so far. Every other change deletes the key of one of them. */
  #putsMax = 0;

  constructor(sides: readonly [Side, Side], options: RunOptions) {
    this.#sides = sides;
    this.#options = options;
  }

  async steps(sequence: Sequence): Promise<Outcome> {
    for (const [index, step] of sequence.steps.entries()) {
      const found = await this.#step(step);
      if (found === undefined && this.#leftCrashed) break;
      if (found === undefined) continue;
      const logs = this.#sides.map((side) => side.logTail()).join("\n");
      const difference = { index, step, logs, ...found };
      if (this.#options.survey === undefined) return { difference, known: this.#known };
      this.#options.survey(difference);
      for (const side of this.#sides) side.clearLogs();
    }
    return { difference: undefined, known: this.#known };
  }

  async #step(step: Step): Promise<StepDifference | undefined> {
    switch (step.do) {
      case "call":
        return (await this.#call(step)) ?? this.#compareStreams(step);
      case "repeat":
      case "together": {
        const calls =
          step.do === "repeat" ? Array<CallStep>(step.times).fill(step.step) : step.steps;
        for (const call of calls) {
          const found = await this.#call(call);
          if (found !== undefined) return found;
        }
        return this.#compareStreams(step);
      }
      case "restart":
        return (await this.#restart(step)) ?? this.#compareStreams(step);
      default:
        await this.#runStreamStep(step);
        return this.#compareStreams(step);
    }
  }

  /** Restarts both servers. A failure to restart counts as a difference. */
  async #restart(step: StreamStep): Promise<StepDifference | undefined> {
    const started = await Promise.allSettled(
      this.#sides.map((side) => side.runStreamStep(step, this.#sharedBindings)),
    );
    const [left, right] = started.map((item) =>
      item.status === "fulfilled" ? "restarted" : String(item.reason),
    );
    const found = this.#unexplainedMismatches(step, left ?? "", right ?? "");
    return found.length === 0
      ? undefined
      : { mismatches: found, left: left ?? "", right: right ?? "" };
  }

  /**
   * Cancels the watches that only one server has, as a client could. They would otherwise affect later
   * responses, such as those to progress requests on their stream.
   */
  async #cleanUp(ended: readonly LeftoverWatch[]): Promise<StepDifference | undefined> {
    for (const { stream, watch_id } of ended) {
      const step: SendStep = { do: "send", stream, request: { cancel_request: { watch_id } } };
      await this.#runStreamStep(step);
      const found = await this.#compareStreams(step);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  async #call(step: CallStep): Promise<StepDifference | undefined> {
    if (step.path === methodPath("Compact")) await this.#waitForQuiet();
    for (let attempt = 0; ; attempt++) {
      const [left, right] = await this.#callBoth(step);
      this.#recordBindings(step, left);
      this.#leftCrashed ||= left.code === CONNECTION_LOST && right.code !== CONNECTION_LOST;
      const found = this.#unexplainedMismatches(
        step,
        left as unknown as Tree,
        right as unknown as Tree,
      );
      if (found.length === 0) return undefined;
      if (!EVENTUALLY_CONSISTENT.has(step.path) || attempt === RETRIES_MAX) {
        return {
          mismatches: found,
          left: left as unknown as Tree,
          right: right as unknown as Tree,
        };
      }
      await pause(20);
    }
  }

  async #callBoth(step: CallStep): Promise<[CallResult, CallResult]> {
    const [left, right] = await Promise.all([
      this.#sides[0].call(step, this.#sharedBindings),
      this.#sides[1].call(step, this.#sharedBindings),
    ]);
    const { inject } = this.#options;
    return [left, inject === undefined ? right : inject(step, right)];
  }

  /** Records the values that references in later requests resolve to. */
  #recordBindings(step: CallStep, response: CallResult): void {
    const last = response.messages.at(-1) as Message | undefined;
    const body = (last?.["range_response"] ?? last) as Message | undefined;
    const revision = (body?.["header"] as Message | undefined)?.["revision"];
    const { compacted } = this.#sharedBindings;
    if (typeof revision === "number" && revision > this.#sharedBindings.revision) {
      this.#sharedBindings = { revision, compacted };
      this.#putsMax += JSON.stringify(body).match(/"response_put"/g)?.length ?? 1;
    }
    const fields = fieldsOf(step.request);
    if (step.path !== methodPath("Compact") || response.code !== 0 || fields === undefined) return;
    const requested = this.#resolveNumber(fields["revision"] ?? 0);
    this.#sharedBindings = { revision: this.#sharedBindings.revision, compacted: requested };
  }

  #resolveNumber(value: Value): number {
    if (!isReference(value)) return Number(value);
    const none = { memberId: 0n, leases: [], added: [] };
    return Number(resolve(value, { ...this.#sharedBindings, ...none }));
  }

  async #runStreamStep(step: StreamStep): Promise<void> {
    await this.#waitForQuiet();
    const before = this.#sides.map((side) => side.received);
    await Promise.all(this.#sides.map((side) => side.runStreamStep(step, this.#sharedBindings)));
    if (step.do !== "send") return;
    const deadline = performance.now() + FIRST_RESPONSE_MS;
    while (this.#sides.some((side, i) => side.received === before[i])) {
      if (performance.now() > deadline) break;
      await pause(2);
    }
    if (this.#readsHistory(step)) {
      await Promise.all(this.#sides.map((side) => side.waitUntilCaughtUp(this.#sharedBindings)));
    }
  }

  #readsHistory(step: SendStep): boolean {
    const fields = fieldsOf(step.request);
    if (fields === undefined) return true;
    const create = fields["create_request"] as { start_revision?: Value } | undefined;
    return create !== undefined && (create.start_revision ?? 0) !== 0;
  }

  /** Waits until no stream has received a message for `QUIET_MS`. */
  async #waitForQuiet(): Promise<void> {
    if (!this.#sides.some((side) => side.hasStreams)) return;
    const start = performance.now();
    for (;;) {
      const last = Math.max(start, ...this.#sides.map((side) => side.lastReceivedMs));
      const left = last + QUIET_MS - performance.now();
      if (left <= 0) return;
      await pause(left);
    }
  }

  async #compareStreams(step: Step): Promise<StepDifference | undefined> {
    const deadline = performance.now() + CONVERGE_TIMEOUT_MS;
    for (;;) {
      const [left, right] = [this.#sides[0].logs(), this.#sides[1].logs()];
      const found = this.#unexplainedMismatches(step, left, right);
      if (found.length === 0) {
        for (const side of this.#sides) side.clearLogs();
        return this.#cleanUp(findLeftoverWatches(left));
      }
      if (performance.now() > deadline) return { mismatches: found, left, right };
      await pause(4);
    }
  }

  #unexplainedMismatches(step: Step, left: Tree, right: Tree): Mismatch[] {
    return findMismatches(left, right).filter((mismatch) => {
      const table = this.#options.knownDifferences;
      const context = { results: { left, right }, changesMax: 2 * this.#putsMax };
      const name = findKnownDifference({ step, ...mismatch, ...context }, table);
      if (name !== undefined) this.#known.set(name, (this.#known.get(name) ?? 0) + 1);
      return name === undefined;
    });
  }
}

/** Runs the sequence on two fresh servers. */
export async function runSequence(sequence: Sequence, options: RunOptions): Promise<Outcome> {
  const started = await Promise.allSettled([
    Side.start(options.left, sequence.flags, options.leftCommand),
    Side.start(options.right, sequence.flags),
  ]);
  try {
    const [left, right] = started.map((item) => {
      if (item.status === "rejected") throw item.reason;
      return item.value;
    });
    if (left === undefined || right === undefined) throw new Error("two servers are required");
    return await new Run([left, right], options).steps(sequence);
  } finally {
    for (const item of started) if (item.status === "fulfilled") await item.value.dispose();
  }
}
