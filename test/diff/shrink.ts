/**
 * Shrinks a sequence that reproduces a difference, first by removing steps and then by simplifying arguments.
 * `reproduces` runs a candidate on fresh servers and reports whether the difference still occurs.
 */
import type { CallStep, Sequence, Request, SendStep, Step } from "./sequence.ts";
import type { Value } from "./value.ts";

export type Reproduces = (sequence: Sequence) => Promise<boolean>;

export interface Budget {
  /** Number of candidate runs remaining. */
  remaining: number;
}

async function tryCandidate<P>(
  reproduces: (sequence: P) => Promise<boolean>,
  budget: Budget,
  candidate: P,
): Promise<boolean> {
  if (budget.remaining <= 0) return false;
  budget.remaining--;
  return reproduces(candidate);
}

/** Removes groups of steps, largest first. Always keeps the last step, which is the one that differs. */
export async function removeSteps<P extends { readonly steps: readonly unknown[] }>(
  sequence: P,
  reproduces: (sequence: P) => Promise<boolean>,
  budget: Budget,
): Promise<P> {
  let best = sequence;
  let size = Math.ceil((best.steps.length - 1) / 2);
  while (size >= 1) {
    let removed = false;
    for (let end = best.steps.length - 1; end > 0; end -= size) {
      const start = Math.max(0, end - size);
      const steps = [...best.steps.slice(0, start), ...best.steps.slice(end)];
      const candidate = { ...best, steps };
      if (!(await tryCandidate(reproduces, budget, candidate))) continue;
      best = candidate;
      removed = true;
    }
    if (size === 1 && !removed) break;
    size = size === 1 ? 1 : Math.floor(size / 2);
  }
  return best;
}

/** Returns simpler variants of a value, simplest first. */
export function simplerValues(value: Value): Value[] {
  if (typeof value === "number") return value === 0 ? [] : [0];
  if (typeof value === "string") return value.length > 1 ? [value.slice(0, 1)] : [];
  if (typeof value === "boolean") return [];
  if (Array.isArray(value)) return simplerLists(value as readonly Value[]);
  return simplerFields(value as { readonly [name: string]: Value });
}

function simplerLists(values: readonly Value[]): Value[] {
  const half = Math.ceil(values.length / 2);
  const halves: Value[] = values.length > 3 ? [values.slice(0, half), values.slice(half)] : [];
  const without = values.map((_, i) => values.filter((__, j) => j !== i));
  const simplified = values.flatMap((value, i) =>
    simplerValues(value).map((simpler) => values.map((other, j) => (i === j ? simpler : other))),
  );
  return [...halves, ...without, ...simplified];
}

function simplerFields(fields: { readonly [name: string]: Value }): Value[] {
  const names = Object.keys(fields);
  if (names[0]?.startsWith("$") === true) return [];
  const without = names.map((name) =>
    Object.fromEntries(Object.entries(fields).filter(([other]) => other !== name)),
  );
  const simplified = names.flatMap((name) =>
    simplerValues(fields[name] as Value).map((simpler) => ({ ...fields, [name]: simpler })),
  );
  return [...without, ...simplified];
}

function withRequest(step: CallStep | SendStep, request: Request): Step {
  return { ...step, request };
}

function simplerSteps(step: Step): Step[] {
  if (step.do === "repeat") {
    const fewer = [1, Math.floor(step.times / 2), step.times - 1];
    return fewer
      .filter((times) => times > 0 && times < step.times)
      .map((times) => ({ ...step, times }));
  }
  if (step.do === "together") {
    return step.steps.map((_, i) => ({ ...step, steps: step.steps.filter((__, j) => j !== i) }));
  }
  if (step.do !== "call" && step.do !== "send") return [];
  return simplerValues(step.request as Value).map((request) =>
    withRequest(step, request as Request),
  );
}

/** Repeatedly replaces each step with its first simpler variant that still reproduces the difference. */
async function simplifyArguments(
  sequence: Sequence,
  reproduces: Reproduces,
  budget: Budget,
): Promise<Sequence> {
  let best = sequence;
  for (let index = best.steps.length - 1; index >= 0; index--) {
    let improved = true;
    while (improved && budget.remaining > 0) {
      improved = false;
      for (const simpler of simplerSteps(best.steps[index] as Step)) {
        const candidate = { ...best, steps: best.steps.with(index, simpler) };
        if (!(await tryCandidate(reproduces, budget, candidate))) continue;
        best = candidate;
        improved = true;
        break;
      }
    }
  }
  return best;
}

/**
 * Returns the shortest sequence found within `runsMax` runs. `lastIndex` is the step that differs. Later
 * steps are dropped without a run.
 */
export async function shrink(
  sequence: Sequence,
  lastIndex: number,
  reproduces: Reproduces,
  runsMax = 120,
): Promise<Sequence> {
  const budget = { remaining: runsMax };
  const truncated = { ...sequence, steps: sequence.steps.slice(0, lastIndex + 1) };
  const fewer = await removeSteps(truncated, reproduces, budget);
  return simplifyArguments(fewer, reproduces, budget);
}
