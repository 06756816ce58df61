/** Runs the members' checks of their own bookkeeping: between the steps of a run, and once its clients have left. */
import { toError } from "../../base/lib/error-code.ts";
import type { SelfChecking } from "../../base/lib/invariants.ts";
import { Violation } from "./commit-record.ts";
import type { SimTime } from "./sim-clock.ts";

export interface CheckedMachine {
  readonly name: string;
  readonly selfChecking: readonly SelfChecking[];
}

/** A check visits everything that a member holds, and an error in bookkeeping outlasts many steps. */
const STEPS_PER_CHECK = 64;
/** A closed stream's grace period and a lost request's timeout both fit. */
const IDLE_MS_MAX = 90_000;
const POLL_MS = 50;

export function checkBetweenSteps(
  time: SimTime,
  machines: () => readonly CheckedMachine[],
  onViolation: (error: Error) => void,
): void {
  let steps = 0;
  time.afterStep = () => {
    if (++steps % STEPS_PER_CHECK !== 0) return;
    for (const { name, selfChecking } of machines()) {
      try {
        for (const component of selfChecking) component.checkInvariants();
      } catch (error) {
        onViolation(new Violation(`${name}: ${toError(error).message}`));
      }
    }
  };
}

/** A member makes requests of its own, so each amount must only reach 0 at some moment. */
export async function checkIdle(time: SimTime, machines: readonly CheckedMachine[]): Promise<void> {
  const endMs = time.nowMs + IDLE_MS_MAX;
  let left = listOutstanding(machines);
  while (left.length > 0) {
    if (time.nowMs > endMs) throw new Violation(`without any client, ${left.join(", ")}`);
    await time.run(time.nowMs + POLL_MS);
    const current = listOutstanding(machines);
    left = left.filter((text) => current.includes(text));
  }
}

function listOutstanding(machines: readonly CheckedMachine[]): string[] {
  return machines.flatMap(({ name, selfChecking }) =>
    selfChecking
      .flatMap((component) => Object.entries(component.outstanding?.() ?? {}))
      .filter(([, amount]) => amount !== 0)
      .map(([what]) => `${name} keeps ${what}`),
  );
}
