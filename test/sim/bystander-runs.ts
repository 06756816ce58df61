/** Runs seeds of the bystander simulation, and sums up the longest waits and the safeguards that they have reached. */
import {
  type BystanderResult,
  type BystanderSeedOptions,
  runBystanderSeed,
} from "../../packages/server/src/testing/sim/bystanders/run-bystander-seed.ts";
import { Evidence } from "../safeguards/evidence.ts";
import { findReached, formatReached } from "../safeguards/probes.ts";

export class BystanderRuns {
  readonly #reached = new Set<string>();
  readonly #longestWaits = new Map<string, { readonly waitMs: number; readonly seed: number }>();

  readonly run = async (
    options: Omit<BystanderSeedOptions, "evidence">,
  ): Promise<BystanderResult> => {
    const evidence = new Evidence();
    const result = await runBystanderSeed({ ...options, evidence });
    for (const row of findReached(evidence)) this.#reached.add(row);
    for (const [what, waitMs] of result.longestWaits) {
      const longestMs = this.#longestWaits.get(what)?.waitMs ?? -1;
      if (waitMs > longestMs) this.#longestWaits.set(what, { waitMs, seed: options.seed });
    }
    return result;
  };

  formatSummary(): string {
    const waits = [...this.#longestWaits]
      .sort(([, a], [, b]) => b.waitMs - a.waitMs)
      .map(([what, { waitMs, seed }]) => `  ${what}: ${waitMs.toFixed(0)} ms in seed ${seed}`);
    return ["longest waits:", ...waits, ...formatReached(this.#reached)].join("\n");
  }
}
