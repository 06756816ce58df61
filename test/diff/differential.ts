/** Tests one seed: generates its operation sequence, runs it, and shrinks and describes any difference. */
import { generateSequence } from "./generate/sequence.ts";
import { type Sequence, formatStep } from "./sequence.ts";
import { type Difference, type RunOptions, runSequence } from "./run-sequence.ts";
import { shrink } from "./shrink.ts";

const DISPLAY_CHARS_MAX = 2_000;

export interface SeedResult {
  readonly seed: number;
  /** How often each known difference occurred, by name. */
  readonly known: ReadonlyMap<string, number>;
  /** The shortest sequence that reproduces a difference, and that difference. Undefined if the servers agree. */
  readonly found: { readonly sequence: Sequence; readonly difference: Difference } | undefined;
}

export interface SeedOptions extends RunOptions {
  readonly calls: number;
  /** Maximum number of runs for shrinking. */
  readonly shrinkRunsMax?: number;
}

/** Identifies a difference by step type and response path, which stay the same while the sequence is shrunk. */
function signature(difference: Difference): string {
  const { step, mismatches: found } = difference;
  const operation = step.do === "call" ? step.path : step.do;
  return `${operation} ${(found[0]?.path ?? "").replaceAll(/\d+/g, "#")}`;
}

export async function runSeed(seed: number, options: SeedOptions): Promise<SeedResult> {
  const sequence = generateSequence(seed, options.calls);
  const { difference, known } = await runSequence(sequence, options);
  if (difference === undefined) return { seed, known, found: undefined };
  let last = difference;
  let shortest: Sequence = { ...sequence, steps: sequence.steps.slice(0, difference.index + 1) };
  await shrink(
    sequence,
    difference.index,
    async (candidate) => {
      const rerun = (await runSequence(candidate, options)).difference;
      if (rerun === undefined || signature(rerun) !== signature(difference)) return false;
      last = rerun;
      shortest = { ...candidate, steps: candidate.steps.slice(0, rerun.index + 1) };
      return true;
    },
    options.shrinkRunsMax,
  );
  return { seed, known, found: { sequence: shortest, difference: last } };
}

function formatTree(tree: unknown): string {
  const text = JSON.stringify(tree) ?? "nothing";
  return text.length <= DISPLAY_CHARS_MAX ? text : `${text.slice(0, DISPLAY_CHARS_MAX)}…`;
}

/** Formats a difference as a readable script, with both responses to its last step. */
export function formatDifference(
  sequence: Sequence,
  difference: Difference,
  names: RunOptions,
): string {
  const flags = Object.entries(sequence.flags).map(([flag, value]) => ` --${flag}=${value}`);
  return [
    `seed ${sequence.seed}${flags.join("")}`,
    ...sequence.steps.map((step, i) => `  ${String(i + 1).padStart(3)}  ${formatStep(step)}`),
    ...difference.mismatches
      .slice(0, 10)
      .flatMap(({ path, left, right }) => [
        `  ${path}`,
        `    ${names.left}: ${formatTree(left)}`,
        `    ${names.right}: ${formatTree(right)}`,
      ]),
    `  full ${names.left} response: ${formatTree(difference.left)}`,
    `  full ${names.right} response: ${formatTree(difference.right)}`,
  ].join("\n");
}
