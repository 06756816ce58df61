/** Sends a sequence's requests to two servers, and stops at the first responses that differ. */
import { setTimeout as pause } from "node:timers/promises";
import { type Mismatch, findMismatches } from "../compare.ts";
import type { Tree } from "../wire-tree.ts";
import { findKnownDifference } from "./known-differences.ts";
import type { Call, Sequence, Step } from "./sequence.ts";
import { Side, type PendingWatch } from "./side.ts";

/** How long both servers may take to send the same events. */
const CONVERGE_TIMEOUT_MS = 3_000;
const EXPIRY_MS = 20_000;
const POLL_MS = 5;

export interface Difference {
  /** The step whose responses differ. */
  readonly step: Step;
  /** The last step executed. It may have triggered the response to an earlier watch. */
  readonly last: Step;
  readonly mismatches: readonly Mismatch[];
  readonly left: Tree;
  readonly right: Tree;
}

export interface Outcome {
  readonly difference: Difference | undefined;
  /** How often each known difference has occurred. */
  readonly known: ReadonlyMap<string, number>;
}

/** The same watch request on both servers. */
interface WatchPair {
  readonly step: Step;
  readonly waits: readonly [PendingWatch, PendingWatch];
}

type Pair = readonly [Tree, Tree];
type StepDifference = Omit<Difference, "last">;

class Run {
  readonly #sides: readonly [Side, Side];
  readonly #known = new Map<string, number>();
  #waits: WatchPair[] = [];

  constructor(sides: readonly [Side, Side]) {
    this.#sides = sides;
  }

  async steps({ steps }: Sequence): Promise<Outcome> {
    for (const step of steps) {
      const found = (await this.#step(step)) ?? (await this.#compareWatches());
      if (found === undefined) continue;
      return { difference: { ...found, last: step }, known: this.#known };
    }
    return { difference: undefined, known: this.#known };
  }

  close(): void {
    for (const { waits } of this.#waits) for (const wait of waits) wait.cancel();
    for (const side of this.#sides) side.close();
  }

  async #step(step: Step): Promise<StepDifference | undefined> {
    switch (step.do) {
      case "call":
        if (await this.#updatesDirectory(step.call)) return undefined;
        return this.#compare(step, await this.#onBoth((side) => side.call(step.call, step.number)));
      case "expire":
        return this.#expire(step, step.path);
      case "wait": {
        const waits = await this.#onBoth((side) => side.wait(step.call));
        this.#waits.push({ step, waits });
        return undefined;
      }
    }
  }

  /**
   * etcd 3.5 returns an internal error when a directory is updated, while Kvorum supports it. Such requests
   * are skipped, because the servers' trees would diverge.
   */
  async #updatesDirectory({ method, path, query, form }: Call): Promise<boolean> {
    const { prevExist, value = "" } = { ...query, ...form };
    if (method !== "PUT" || prevExist !== "true" || value !== "") return false;
    const found = await this.#sides[0].call({ method: "GET", path, query: {} }, 0);
    if (!isDirectory(found)) return false;
    this.#count("directory updates");
    return true;
  }

  #count(name: string): void {
    this.#known.set(name, (this.#known.get(name) ?? 0) + 1);
  }

  async #expire(step: Step, path: string): Promise<StepDifference | undefined> {
    const put: Call = { method: "PUT", path, query: { value: "x", ttl: "1" } };
    const get: Call = { method: "GET", path, query: { quorum: "true" } };
    const created = await this.#onBoth((side) => side.call(put, step.number));
    const difference = this.#compare(step, created);
    if (difference !== undefined || statusOf(created[0]) >= 300) return difference;
    const expired = await this.#onBoth(async (side) => {
      const deadline = performance.now() + EXPIRY_MS;
      for (;;) {
        const response = await side.call(get, step.number + 0.5);
        if (statusOf(response) === 404 || performance.now() > deadline) return response;
        await pause(POLL_MS * 10);
      }
    });
    return this.#compare(step, expired);
  }

  async #onBoth<T>(work: (side: Side) => Promise<T>): Promise<readonly [T, T]> {
    const [left, right] = this.#sides;
    return Promise.all([work(left), work(right)]);
  }

  /** Checks that each pending watch gets a response from both servers or from neither. */
  async #compareWatches(): Promise<StepDifference | undefined> {
    const deadline = performance.now() + CONVERGE_TIMEOUT_MS;
    const left: WatchPair[] = [];
    for (const pair of this.#waits) {
      const responses = (): Pair => [pair.waits[0].result, pair.waits[1].result];
      while (responses().filter((response) => response === "pending").length === 1) {
        if (performance.now() > deadline) break;
        await pause(POLL_MS);
      }
      const found = responses();
      if (found[0] === "pending" && found[1] === "pending") left.push(pair);
      const difference = this.#compare(pair.step, found);
      if (difference !== undefined) return difference;
    }
    this.#waits = left;
    return undefined;
  }

  #compare(step: Step, [left, right]: Pair): StepDifference | undefined {
    const found = findMismatches(left, right).filter((mismatch) => {
      const name = findKnownDifference({ step, ...mismatch, responses: { left, right } });
      if (name !== undefined) this.#count(name);
      return name === undefined;
    });
    return found.length === 0 ? undefined : { step, mismatches: found, left, right };
  }
}

function isDirectory(response: Tree): boolean {
  const { body } = response as { readonly body: { readonly node?: { readonly dir?: boolean } } };
  return body.node?.dir === true;
}

const statusOf = (response: Tree): number => (response as { readonly status: number }).status;

let runs = 0;

/** Runs the sequence in a new v2 directory. */
export async function runSequence(
  sequence: Sequence,
  endpoints: readonly [string, string],
): Promise<Outcome> {
  const dir = `/run-${++runs}`;
  const [left, right] = endpoints.map((endpoint) => new Side(endpoint, dir));
  if (left === undefined || right === undefined) throw new Error("two servers are required");
  const run = new Run([left, right]);
  const start: Call = { method: "PUT", path: "/", query: { dir: "true" } };
  try {
    await Promise.all([left.call(start, 0), right.call(start, 0)]);
    return await run.steps(sequence);
  } finally {
    run.close();
  }
}
