/** Warns before the store reaches its quota. */
import type { Log } from "../../env/env.ts";

/** Warning thresholds, in percent of the quota. */
const LEVELS = [90, 75];
/** A warning clears only this far below its threshold, so that it does not flap with each compaction. */
const HYSTERESIS = 5;

export class QuotaWarnings {
  readonly #log: Pick<Log, "warn">;
  #level = 0;

  constructor(log: Pick<Log, "warn">) {
    this.#log = log;
  }

  /** The highest threshold that the store has reached, or 0 for none. */
  get level(): number {
    return this.#level;
  }

  /** Call after each measurement. A quota of 0 means no quota. */
  update(sizeBytes: number, quotaBytes: number): void {
    const percent = quotaBytes === 0 ? 0 : (sizeBytes / quotaBytes) * 100;
    const level = LEVELS.find((each) => percent >= each) ?? 0;
    if (level > this.#level) {
      this.#log.warn(`the database has reached ${level}% of its quota; puts are rejected at 100%`, {
        size: sizeBytes,
        quota: quotaBytes,
        remedy: "compact it, delete keys, or raise quota-backend-bytes with kvorumctl config set",
      });
    }
    if (level > this.#level || percent < this.#level - HYSTERESIS) this.#level = level;
  }
}
