/** The entry point of a mutated bundle. */
import { RandomCluster } from "../../../packages/server/src/consensus/raft/testing/random-cluster.ts";
import { runBystanderSeed } from "../../../packages/server/src/testing/sim/bystanders/run-bystander-seed.ts";
import { runSeed } from "../../../packages/server/src/testing/sim/run-seed.ts";
import { runWriteIdSeed } from "../../../packages/server/src/testing/sim/write-ids/run-write-id-seed.ts";
import { Evidence } from "../../safeguards/evidence.ts";
import type { Mutation } from "./mutations.ts";

const SEEDS_MAX = {
  raft: 5_000,
  cluster: 30,
  backup: 30,
  links: 60,
  old: 100,
  "write-ids": 150,
  bystanders: 1_000,
};
type Simulation = keyof typeof SEEDS_MAX;
const RAFT_STEPS = 2_500;

async function findViolation(kind: Simulation, seed: number): Promise<unknown> {
  if (kind === "cluster") return (await runSeed({ seed })).violation;
  if (kind === "backup") return (await runSeed({ seed, forcesBackup: true })).violation;
  if (kind === "links") return (await runSeed({ seed, forcesLinks: true })).violation;
  if (kind === "old") return (await runSeed({ seed, forcesAge: true })).violation;
  if (kind === "write-ids") return (await runWriteIdSeed({ seed })).violation;
  if (kind === "bystanders")
    return (await runBystanderSeed({ seed, evidence: new Evidence() })).violation;
  try {
    new RandomCluster(seed).run(RAFT_STEPS);
    return undefined;
  } catch (error) {
    return error;
  }
}

/** Resolves to the first violation that has the mutation's symptom, or to undefined if no seed has one. */
export async function firstViolation(
  simulation: Simulation,
  { symptom, firstSeed = 1 }: Mutation,
): Promise<string | undefined> {
  const seeds = SEEDS_MAX[simulation];
  for (let tried = 0; tried < seeds; tried++) {
    const seed = 1 + ((firstSeed - 1 + tried) % Math.max(seeds, firstSeed));
    const violation = await findViolation(simulation, seed);
    if (violation instanceof Error && symptom.test(violation.message)) {
      return `seed ${seed}: ${violation.message.replace(/^seed \d+, /, "")}`;
    }
  }
  return undefined;
}
