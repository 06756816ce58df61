/** The latency of a well-behaved client while another one loops over expensive requests. */
import type { Benchmark } from "../benchmark.ts";
import { measureNoises, PUBLISHED_PLAN } from "../noisy/measure-noises.ts";

export const noisyClientsBenchmark: Benchmark = {
  name: "noisy-clients",
  isSlow: true,
  fullConfig: PUBLISHED_PLAN,
  run: ({ runs, seconds }) => measureNoises({ ...PUBLISHED_PLAN, runs, seconds }),
};
