/**
 * Keeps each result in a file of its own, and decides which ones count. Copying the directories of several jobs into one
 * therefore merges their results.
 */
import { randomUUID } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Counts, Suite } from "../harness/suite-process.ts";
import { isAllowedSkip } from "./allowed-skips.ts";
import { readsProse } from "./reads-prose.ts";
import type { Source } from "./source.ts";

export interface Result extends Counts {
  readonly id: string;
  readonly name: string;
  /** Includes the seed and the size, so that a short run does not pass for a long one. */
  readonly command: string;
  readonly code: string;
  /** Set only if the step reads prose. */
  readonly prose: string | undefined;
  readonly seconds: number;
  /** The IDs of the failures that this run has retried. */
  readonly retried: readonly string[];
}

/** Each run has a log of its own, so that a retry keeps the failure's. */
export function logName({ name, id }: Result): string {
  return `${name.replaceAll(/\W+/g, "-")}.${id.slice(0, 8)}.log`;
}

export function formatCommand({ env = {}, script }: Suite): string {
  return [...Object.entries(env).map((entry) => entry.join("=")), ...script].join(" ");
}

/** Returns why a step has not passed, or nothing if it has. */
export function findProblems(step: string, { passed, failed, skipped }: Counts): string[] {
  if (passed + failed + skipped.length === 0) return ["ran no test"];
  const skips = skipped.filter((skip) => !isAllowedSkip(step, skip));
  return [...(failed > 0 ? [`${failed} failed`] : []), ...skips.map((skip) => `skipped ${skip}`)];
}

export class Results {
  readonly source: Source;
  readonly #dir: string;
  readonly #valid: Result[];

  constructor(dir: string, source: Source) {
    mkdirSync(dir, { recursive: true });
    this.source = source;
    this.#dir = dir;
    this.#valid = readdirSync(dir)
      .filter((file) => file.endsWith(".json"))
      .map((file) => JSON.parse(readFileSync(join(dir, file), "utf8")) as Result)
      .filter(({ code, prose = source.prose }) => code === source.code && prose === source.prose);
  }

  /** Returns the result that counts for the verdict. Until it is retried, a failure outweighs any pass. */
  get(step: Suite): Result | undefined {
    const runs = this.#valid.filter(({ name }) => name === step.name);
    const retried = new Set(runs.flatMap((run) => run.retried));
    const standing = runs.filter(({ id }) => !retried.has(id));
    const matching = standing.filter(({ command }) => command === formatCommand(step));
    return (
      standing.find(({ failed }) => failed > 0) ??
      matching.find((run) => findProblems(step.name, run).length === 0) ??
      matching[0]
    );
  }

  /** Returns the step's failures with any seed or size, including those that were retried. */
  failuresOf(step: Suite): Result[] {
    return this.#valid.filter(({ name, failed }) => name === step.name && failed > 0);
  }

  retriedFailuresOf(step: Suite): Result[] {
    const retried = new Set(this.#valid.flatMap((run) => run.retried));
    return this.failuresOf(step).filter(({ id }) => retried.has(id));
  }

  needsRun(step: Suite, retriesFailures: boolean): boolean {
    const result = this.get(step);
    if (result === undefined) return true;
    // Otherwise, resuming often enough would hide a flaky test.
    if (result.failed > 0) return retriesFailures;
    return findProblems(step.name, result).length > 0;
  }

  record(step: Suite, counts: Counts, seconds: number): Result {
    const result: Result = {
      ...counts,
      id: randomUUID(),
      name: step.name,
      command: formatCommand(step),
      code: this.source.code,
      prose: readsProse(step) ? this.source.prose : undefined,
      seconds,
      retried: this.failuresOf(step).map(({ id }) => id),
    };
    this.#valid.push(result);
    // An interruption must not leave half a result.
    const path = join(this.#dir, result.id);
    writeFileSync(path, JSON.stringify(result, undefined, 2), { flush: true });
    renameSync(path, `${path}.json`);
    return result;
  }
}
