/** Keeps the result of each step in a file, and decides which ones still count. */
import { randomInt } from "node:crypto";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import type { Counts } from "../harness/suite-process.ts";
import { isAllowedSkip } from "./allowed-skips.ts";

export interface Result extends Counts {
  readonly source: string;
  readonly seed: number;
  readonly seconds: number;
  /** Set if the step has failed before on the same source. */
  readonly isRetried?: boolean;
}

export interface ResultsOptions {
  readonly source: string;
  readonly seed?: number | undefined;
  /** Discards all results. */
  readonly fresh?: boolean;
  /** Counts the results of other commits, and continues with their seed. */
  readonly keep?: boolean;
  /** Runs the failed steps again. */
  readonly retry?: boolean;
}

interface Saved {
  readonly source: string;
  readonly seed: number;
  readonly steps: Record<string, Result>;
}

/** Returns why a step has not passed, or nothing if it has. */
export function findProblems(step: string, { passed, failed, skipped }: Counts): string[] {
  if (passed + failed + skipped.length === 0) return ["ran no test"];
  const skips = skipped.filter((skip) => !isAllowedSkip(step, skip));
  return [...(failed > 0 ? [`${failed} failed`] : []), ...skips.map((skip) => `skipped ${skip}`)];
}

export class Results {
  readonly source: string;
  readonly seed: number;
  readonly #file: string;
  readonly #options: ResultsOptions;
  readonly #steps: Saved["steps"];

  constructor(file: string, options: ResultsOptions) {
    const isResumed = !options.fresh && existsSync(file);
    const saved = isResumed ? (JSON.parse(readFileSync(file, "utf8")) as Saved) : undefined;
    const savedSeed = options.keep || saved?.source === options.source ? saved?.seed : undefined;
    this.source = options.source;
    this.seed = options.seed ?? savedSeed ?? randomInt(1_000, 1_000_000);
    this.#file = file;
    this.#options = options;
    this.#steps = saved?.steps ?? {};
  }

  /** Returns the result that counts for the verdict. */
  get(step: string): Result | undefined {
    const result = this.#steps[step];
    return this.#options.keep || result?.source === this.source ? result : undefined;
  }

  /** `isNamed` is set for a step that the command line selects, which must then pass on this source and seed. */
  needsRun(step: string, isNamed: boolean): boolean {
    const result = this.get(step);
    if (result === undefined) return true;
    const isCurrent = result.source === this.source;
    // Otherwise, resuming often enough would hide a flaky test.
    if (isCurrent && result.failed > 0) return this.#options.retry === true;
    if (isNamed && (!isCurrent || result.seed !== this.seed)) return true;
    return findProblems(step, result).length > 0;
  }

  record(step: string, counts: Counts, seconds: number): void {
    const { source, seed } = this;
    const last = this.#steps[step];
    const isRetried = last?.source === source && (last.failed > 0 || last.isRetried === true);
    this.#steps[step] = { ...counts, source, seed, seconds, isRetried };
    this.save();
  }

  /** An interruption leaves either the old file or the new one. */
  save(): void {
    const saved: Saved = { source: this.source, seed: this.seed, steps: this.#steps };
    writeFileSync(`${this.#file}.new`, JSON.stringify(saved, undefined, 2), { flush: true });
    renameSync(`${this.#file}.new`, this.#file);
  }
}
