/** Takes the applications through one combination, on a new cluster. */
import { setTimeout as pause } from "node:timers/promises";
import type { Member } from "../../harness/member.ts";
import type { Disturbance } from "../disturbances.ts";
import type { Failure } from "../failure.ts";
import { LARGE_PREFIX } from "../fill.ts";
import { findPrograms } from "../programs.ts";
import { runPlan } from "../run-plan.ts";
import { Testbed, type TestbedOptions } from "../testbed.ts";
import { CAUSES } from "./causes.ts";
import { countInitialKeys, rewriteLoad, writeValues } from "./data.ts";
import { type Combination, FACTORS, formatCombination } from "./draw-combination.ts";
import { type Run, RUN_SECONDS, type Setup } from "./factor.ts";
import { Operator } from "./operator.ts";

/** Runs the factors at the same time. One that fails does not cut the others short, so that none outlives the step. */
function combine(setup: Setup, onsetSeconds: number): Disturbance {
  return async ({ bed, applications, target }) => {
    const { etcdctl } = await findPrograms();
    const stopWriter = await applications.addWriter(rewriteLoad(setup.valueBytes));
    const activities: Promise<unknown>[] = [];
    const end = pause(RUN_SECONDS * 1000);
    const run: Run = {
      ...setup,
      applications,
      operator: new Operator(bed, applications, target, etcdctl),
      onset: pause(onsetSeconds * 1000),
      end,
      idle: end.then(() => Promise.all(activities)),
    };
    const results = setup.names.map((name) => {
      const result =
        FACTORS[name]!.run?.(run).then(
          (evidence) => [`${name}: ${evidence}`],
          (error: Error) => {
            applications.record({ kind: "incomplete", detail: `${name}: ${error.message}` });
            console.log(bed.cluster.logs(10));
            return [];
          },
        ) ?? Promise.resolve([]);
      if (!(name in CAUSES)) activities.push(result);
      return result;
    });
    const [evidence] = await Promise.all([Promise.all(results), run.idle]);
    return [...evidence.flat(), `${await stopWriter()} transactions`].join("; ");
  };
}

export async function runCombination(
  combination: Combination,
  options: TestbedOptions,
): Promise<Failure[]> {
  const { names, valueBytes, onsetSeconds } = combination;
  const factors = names.map((name) => FACTORS[name]!);
  const configure = (voter: Member): void => {
    for (const factor of factors) factor.configure?.(voter);
  };
  const bed = await Testbed.start({ ...options, configure });
  try {
    await writeValues(bed, LARGE_PREFIX, countInitialKeys(valueBytes), valueBytes);
    const target = (await bed.votersFromLeader())[combination.target]!;
    const setup = { bed, target, valueBytes, names };
    for (const factor of factors) await factor.prepare?.(setup);
    const name = formatCombination(combination);
    const [failures] = await runPlan(bed, [
      { name, target, disturb: combine(setup, onsetSeconds) },
    ]);
    return failures!;
  } finally {
    await bed.dispose();
  }
}
