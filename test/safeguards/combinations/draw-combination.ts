/** Draws a combination from a seed. To add a dimension, add a table of factors, and draw from it after the others. */
import { Prng } from "../../../packages/server/src/base/lib/testing/prng.ts";
import { sample } from "../../harness/sample.ts";
import { ACTIVITIES } from "./activities.ts";
import { CAUSES } from "./causes.ts";
import { type Factor, RUN_SECONDS } from "./factor.ts";
import { LIMITS } from "./limits.ts";
import { MEMBER_STATES } from "./member-states.ts";

export const FACTORS: Readonly<Record<string, Factor>> = {
  ...CAUSES,
  ...ACTIVITIES,
  ...LIMITS,
  ...MEMBER_STATES,
};

const VALUE_BYTES = [100, 4000, 64_000, 400_000, 1_400_000];

export interface Combination {
  readonly seed: number;
  /** The keys in `FACTORS`, beginning with the cause. */
  readonly names: readonly string[];
  readonly valueBytes: number;
  /** The leader is 0, and the followers are 1 and 2. */
  readonly target: number;
  readonly onsetSeconds: number;
}

export function drawCombination(seed: number): Combination {
  const prng = new Prng(seed);
  const pick = <T>(items: readonly T[]): T => items[prng.nextInt(items.length)]!;
  // Consecutive seeds take the causes in turn, so that a small sample repeats none.
  const names = new Set(sample(Object.keys(CAUSES), seed));
  const sizes = {
    valueBytes: pick(VALUE_BYTES),
    target: prng.nextInt(3),
    onsetSeconds: 2 + prng.nextInt(RUN_SECONDS / 2),
  };
  for (let left = 2 + prng.nextInt(2); left > 0; left--) names.add(pick(Object.keys(ACTIVITIES)));
  if (prng.chance(1 / 2)) names.add(pick(Object.keys(LIMITS)));
  // Without compactions, the bystanders themselves would exceed the quota.
  if (names.has("near-quota")) names.add("frequent-compactions");
  // A state is judged by etcd's errors. The writes that fill a disk would exceed a nearly reached quota.
  const allowsState = [...names].every(
    (name) => !FACTORS[name]!.isKvorumOnly && name !== "near-quota",
  );
  if (allowsState && prng.chance(2 / 3)) names.add(pick(Object.keys(MEMBER_STATES)));
  return { seed, names: [...names], ...sizes };
}

/** Returns the first combinations from `seed` on that have all of the required factors. */
export function drawCombinations(
  seed: number,
  count: number,
  required: readonly string[] = [],
): Combination[] {
  const found: Combination[] = [];
  for (let next = seed; found.length < count; next++) {
    if (next > seed + 10_000 * count) throw new Error(`no combination has ${required.join(", ")}`);
    const combination = drawCombination(next);
    if (required.every((name) => combination.names.includes(name))) found.push(combination);
  }
  return found;
}

export function formatCombination({ seed, names, valueBytes }: Combination): string {
  return `seed ${seed} (${names.join(", ")}, values of ${valueBytes} B)`;
}
