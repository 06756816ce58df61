/** The well-behaved applications: those of `../clients/go/cmd/workload`, and kube-apiserver. */
import assert from "node:assert/strict";
import type { Member } from "../harness/member.ts";
import { PermanentError } from "../harness/wait-for.ts";
import type { Failure } from "./failure.ts";
import { LARGE_PREFIX } from "./fill.ts";
import { GoProgram } from "./go-program.ts";
import { KubernetesWorkload } from "./kubernetes-workload.ts";
import { findPrograms } from "./programs.ts";
import type { Testbed } from "./testbed.ts";

interface Report {
  readonly progress: Readonly<Record<string, number>>;
  readonly cachedKeys: number;
  readonly failures: readonly Failure[];
}

/** The transactions of a writer. */
export interface WriteLoad {
  readonly prefix: string;
  /** Keys are padded to this length after the prefix. */
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly putsPerTxn: number;
  readonly intervalMs: number;
  readonly keys: number;
  /** Overwrites the keys at a fixed rate until it is stopped, instead of writing each once. */
  readonly isEndless: boolean;
}

export class Applications {
  readonly kubernetes: KubernetesWorkload;
  readonly #bed: Testbed;
  readonly #failures: Failure[] = [];
  #excused: Member | undefined;
  #go: GoProgram<Report[]> | undefined;

  constructor(bed: Testbed) {
    this.#bed = bed;
    this.kubernetes = new KubernetesWorkload(bed, (failure) => this.record(failure));
  }

  async start(): Promise<void> {
    const { workload, apiserver } = await findPrograms();
    const { endpoints, tlsFlags, slowdown } = this.#bed;
    await this.kubernetes.start(apiserver);
    this.#go = new GoProgram(workload, [
      ...tlsFlags,
      `--endpoints=${endpoints.join()}`,
      `--cached-prefix=${LARGE_PREFIX}`,
      `--slowdown=${slowdown}`,
    ]);
    await this.waitForProgress();
  }

  /** Starts one more application. Resolves to a function that lets it finish, and resolves to its committed transactions. */
  async addWriter(load: WriteLoad): Promise<() => Promise<number>> {
    const { endpoints, tlsFlags, patienceMs } = this.#bed;
    const args = [
      ...tlsFlags,
      `--endpoints=${endpoints.join()}`,
      `--write=${JSON.stringify(load)}`,
    ];
    const writer = new GoProgram<[Report]>((await findPrograms()).workload, args);
    return async () => {
      const [{ failures, progress }] = await writer.report(patienceMs).finally(() => writer.kill());
      this.#failures.push(...failures);
      return progress["writes"]!;
    };
  }

  /**
   * Waits until each application has done everything `rounds` more times. Two rounds include one that began after the
   * call. Applications that may depend on the member `down` are left out.
   */
  async waitForProgress({
    rounds = 2,
    down,
  }: {
    rounds?: number;
    down?: Member;
  } = {}): Promise<void> {
    const before = await this.#readProgress(down);
    await this.#bed.until(async () => {
      const exited = this.#bed.voters.find((voter) => !voter.running && voter !== down);
      if (exited !== undefined) throw new PermanentError(`${exited.name} has exited`);
      const behind = [...(await this.#readProgress(down))].filter(
        ([name, count]) => count < before.get(name)! + rounds,
      );
      assert.ok(behind.length === 0, `too few ${behind.map(([name]) => name).join(", ")}`);
      return true;
    }, "the applications to make progress");
  }

  /** Waits until every Go application knows of this many keys under `LARGE_PREFIX`. */
  async waitForCachedKeys(count: number): Promise<void> {
    await this.#bed.until(
      async () => (await this.#poll()).every(({ cachedKeys }) => cachedKeys === count),
      `the applications to have ${count} keys`,
    );
  }

  /** Runs `task`, during which the application that has only this member's endpoint may fail, but not see wrong events. */
  async excusing<T>(member: Member, task: () => Promise<T>): Promise<T> {
    await this.#poll();
    this.#excused = member;
    try {
      return await task();
    } finally {
      this.#excused = undefined;
    }
  }

  record(failure: Failure): void {
    this.#failures.push(failure);
  }

  async takeFailures(): Promise<Failure[]> {
    await this.#poll();
    return this.#failures.splice(0);
  }

  stop(): void {
    this.#go?.kill();
    this.kubernetes.stop();
  }

  async #poll(): Promise<Report[]> {
    const reports = await this.#go!.report(this.#bed.patienceMs);
    for (const [i, { failures }] of reports.entries()) {
      const isExcused = this.#excused !== undefined && this.#bed.voters[i] === this.#excused;
      this.#failures.push(...failures.filter(({ kind }) => !isExcused || kind === "wrong event"));
    }
    return reports;
  }

  async #readProgress(down: Member | undefined): Promise<Map<string, number>> {
    const counts = new Map<string, number>();
    if (down === undefined) counts.set("updates through kube-apiserver", this.kubernetes.progress);
    for (const [i, { progress }] of (await this.#poll()).entries()) {
      const member = this.#bed.voters[i];
      if (down !== undefined && (member === undefined || member === down)) continue;
      for (const [name, count] of Object.entries(progress)) {
        counts.set(`${name} on ${member?.name ?? "all members"}`, count);
      }
    }
    return counts;
  }
}
