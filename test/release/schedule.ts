/** Decides which steps run at the same time. */
import { forEachSuite } from "../harness/suite-process.ts";
import type { Part, Step } from "./step.ts";

/**
 * The steps of all concurrent parts share one pool. The other steps run beside it, one at a time, because they spend
 * much of their time waiting. The exclusive ones come last.
 */
export async function forEachStep(
  parts: readonly Part[],
  run: (step: Step) => Promise<void>,
): Promise<void> {
  const sharedSteps = ({ steps }: Part): Step[] => steps.filter(({ isExclusive }) => !isExclusive);
  const pooled = parts.filter(({ isConcurrent }) => isConcurrent).flatMap(sharedSteps);
  const serial = parts.filter(({ isConcurrent }) => !isConcurrent).flatMap(sharedSteps);
  await Promise.all([forEachSuite(pooled, run), forEachSuite(serial, run, 1)]);
  for (const step of parts.flatMap(({ steps }) => steps)) if (step.isExclusive) await run(step);
}
