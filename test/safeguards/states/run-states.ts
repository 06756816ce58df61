/** Takes the applications through states one after another, on a new cluster without other disturbances. */
import type { Member } from "../../harness/member.ts";
import type { Failure } from "../failure.ts";
import { runPlan } from "../run-plan.ts";
import { Testbed, type TestbedOptions } from "../testbed.ts";
import { addPasswordUser } from "./availability.ts";
import { STATES } from "./states.ts";

export async function runStates(
  names: readonly string[],
  options: TestbedOptions,
): Promise<Failure[][]> {
  const configure = (voter: Member): void => {
    for (const name of names) STATES[name]!.configure(voter);
  };
  const bed = await Testbed.start({ ...options, configure });
  try {
    await addPasswordUser(bed);
    const plan = names.map((name) => ({
      name,
      disturb: STATES[name]!.run,
      target: name.endsWith("leader") ? 0 : 1,
    }));
    return await runPlan(bed, plan);
  } finally {
    await bed.dispose();
  }
}
