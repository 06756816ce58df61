/** Decides which steps run at the same time. */
import { forEachSuite } from "../harness/suite-process.ts";
import type { Part, Step } from "./step.ts";

/**
 * The steps of all concurrent parts share one pool. The other parts run beside it, one step at a time, because they
 * spend much of their time waiting. Once the pool is done, two of those parts run at once. The exclusive steps come last.
 */
export async function forEachStep(
  parts: readonly Part[],
  run: (step: Step) => Promise<void>,
): Promise<void> {
  const sharedSteps = ({ steps }: Part): Step[] => steps.filter(({ isExclusive }) => !isExclusive);
  const pooled = parts.filter(({ isConcurrent }) => isConcurrent).flatMap(sharedSteps);
  const serial = parts.filter(({ isConcurrent }) => !isConcurrent).map(sharedSteps);
  const runSerialParts = async (): Promise<void> => {
    while (serial.length > 0) await forEachSuite(serial.shift()!, run, 1);
  };
  await Promise.all([forEachSuite(pooled, run).then(runSerialParts), runSerialParts()]);
  const exclusive = parts.flatMap(({ steps }) => steps).filter(({ isExclusive }) => isExclusive);
  await forEachSuite(exclusive, run);
}
