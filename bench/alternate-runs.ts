/**
 * Warms up both servers, then alternates their runs so that other activity on the host affects them equally. The idle
 * server's overhead is negligible.
 */
import { emptySamples, type RunConfig, type Sample, type Samples } from "./benchmark.ts";
import { finish, measure, type Workload } from "./measure.ts";

/** Long enough for a JIT compiler to optimize the request path. */
const WARM_UP_SECONDS = 5;
/** The shortest warm-up run from which the throughput is estimated. */
const ESTIMATE_SECONDS = 1;

/** Constraints on the number of operations. */
export interface Operations {
  /** The number in the first warm-up run, before the throughput is known. */
  readonly initial: number;
  /** Each run has a multiple of this number. */
  readonly multipleOf?: number;
  /** The limit for all measured runs of one server together. */
  readonly max?: number;
}

/** Returns the number of operations for one of `runs` runs that last `seconds` each at `rate` operations per second. */
export function operationsPerRun(
  rate: number,
  { runs, seconds }: RunConfig,
  { multipleOf = 1, max = Infinity }: Operations,
): number {
  const wanted = Math.min(rate * seconds, max / runs);
  return Math.max(1, Math.round(wanted / multipleOf)) * multipleOf;
}

/** Resolves to the operations per second of the last warm-up run. */
async function warmUp(workload: Workload, operations: Operations): Promise<number> {
  await workload.prepare?.();
  let total = operations.initial;
  let remaining = WARM_UP_SECONDS;
  for (;;) {
    const { seconds } = await workload.run(total);
    const rate = total / seconds;
    remaining -= seconds;
    if (remaining <= 0) return rate;
    const next = { runs: 1, seconds: Math.max(remaining, ESTIMATE_SECONDS) };
    total = operationsPerRun(rate, next, operations);
  }
}

/** Resolves to the samples of each workload. */
export async function alternateWorkloads(
  workloads: readonly Workload[],
  config: RunConfig,
  operations: Operations,
): Promise<Sample[][]> {
  const totals = new Map<Workload, number>();
  for (const workload of workloads) {
    totals.set(workload, operationsPerRun(await warmUp(workload, operations), config, operations));
    await finish(workload);
  }
  const samples = workloads.map((): Sample[] => []);
  for (let round = 0; round < config.runs; round++) {
    for (const [position, workload] of workloads.entries()) {
      samples[position]!.push(await measure(workload, totals.get(workload)!));
    }
  }
  return samples;
}

export async function alternateRuns(
  workloads: readonly Workload[],
  config: RunConfig,
  operations: Operations,
): Promise<Samples> {
  const runs = await alternateWorkloads(workloads, config, operations);
  const samples = emptySamples();
  for (const [position, { cluster }] of workloads.entries()) {
    samples[cluster.kind] = runs[position]!;
  }
  return samples;
}
