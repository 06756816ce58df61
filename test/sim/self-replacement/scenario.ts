/** Machines with `--auto-join` on a network without faults, for tests that script one sequence of events. */
import { Prng } from "../../../packages/server/src/base/lib/testing/prng.ts";
import type { MemberSettings } from "../../../packages/server/src/member/member-options.ts";
import { randomSettings } from "../../../packages/server/src/testing/sim/cluster-config.ts";
import { CommitRecorder } from "../../../packages/server/src/testing/sim/commit-record.ts";
import { SimTime } from "../../../packages/server/src/testing/sim/sim-clock.ts";
import { SimNetwork } from "../../../packages/server/src/testing/sim/sim-network.ts";
import { Machine, type World } from "./machine.ts";

const WAIT_MS = 60_000;

export class Scenario implements World {
  readonly time: SimTime = new SimTime();
  readonly prng: Prng = new Prng(1);
  readonly #clock = this.time.createClock();
  readonly network: SimNetwork = new SimNetwork(this.prng, this.#clock);
  readonly settings: MemberSettings = randomSettings(this.prng);
  readonly machines: readonly Machine[];
  readonly unlisted: Machine[] = [];
  readonly takesSilenceForEmpty = false;
  /** The `--initial-cluster` of the machines that start next. */
  listed: readonly Machine[];
  readonly #failure = Promise.withResolvers<never>();
  readonly #recorders = new Map<bigint, CommitRecorder>();

  constructor(...names: string[]) {
    this.machines = this.listed = names.map((name) => new Machine(this, name, false));
  }

  /** Advances simulated time until `isMet`, which is checked every `stepMs`. */
  async until(isMet: () => boolean, stepMs = 50): Promise<void> {
    const endMs = this.time.nowMs + WAIT_MS;
    const poll = async (): Promise<void> => {
      while (!isMet()) {
        if (this.time.nowMs > endMs) {
          const reasons = this.machines.map(({ name, waitReason }) => `${name}: ${waitReason}`);
          throw new Error(`not reached: ${String(isMet)}\n${reasons.join("\n")}`);
        }
        await this.#clock.sleep(stepMs);
      }
    };
    await this.time.settle(Promise.race([poll(), this.#failure.promise]), 2 * WAIT_MS);
  }

  untilWaiting(machine: Machine, reason: RegExp, stepMs?: number): Promise<void> {
    return this.until(() => reason.test(machine.waitReason ?? ""), stepMs);
  }

  /** Starts those that are not running. */
  serve(...machines: Machine[]): Promise<void> {
    for (const machine of machines) machine.start();
    return this.until(() => machines.every(({ isServing }) => isServing));
  }

  listFor(): readonly Machine[] {
    return this.listed;
  }

  isPartitioned(): boolean {
    return false;
  }

  applyPartitions(): void {}

  recorderOf(clusterId: bigint): CommitRecorder {
    const recorder = this.#recorders.get(clusterId) ?? new CommitRecorder();
    this.#recorders.set(clusterId, recorder);
    return recorder;
  }

  report(): void {}

  fail(error: Error): void {
    this.#failure.reject(error);
  }
}
