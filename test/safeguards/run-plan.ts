/** Takes the applications through a sequence of disturbances on one testbed. */
import { Prng } from "../../packages/server/src/base/lib/testing/prng.ts";
import type { Member } from "../harness/member.ts";
import { Applications } from "./applications.ts";
import { type Disturbance, type DisturbanceName, DISTURBANCES } from "./disturbances.ts";
import { type Failure, findCallKind, formatFailures } from "./failure.ts";
import { MIB, type Testbed } from "./testbed.ts";

/** Gauges are sampled, because they show a safeguard only while it acts. */
const EVIDENCE_INTERVAL_MS = 2000;

export interface Step {
  readonly name: string;
  readonly disturb: Disturbance;
  /** As a number, the leader is 0, and the followers are 1 and 2. */
  readonly target: number | Member;
}

/** Draws all steps, so that one that is selected by name keeps its target. */
export function drawPlan(seed: number): Step[] {
  const prng = new Prng(seed);
  const plan: Step[] = [];
  for (const name of Object.keys(DISTURBANCES) as DisturbanceName[]) {
    plan.splice(prng.nextInt(plan.length + 1), 0, {
      name,
      disturb: DISTURBANCES[name],
      target: prng.nextInt(3),
    });
  }
  return plan;
}

async function runStep(bed: Testbed, applications: Applications, step: Step): Promise<Failure[]> {
  const startMs = performance.now();
  const voters = await bed.votersFromLeader();
  const target = typeof step.target === "number" ? voters[step.target]! : step.target;
  let evidence = "incomplete";
  try {
    evidence = await step.disturb({ bed, applications, target });
    await applications.waitForProgress();
  } catch (error) {
    applications.record({ kind: "incomplete", detail: (error as Error).message });
    console.log(bed.cluster.logs(10));
  }
  for (const { name, running } of bed.voters) {
    if (!running) applications.record({ kind: "member exited", detail: name });
  }
  // The next step must not inherit the failures of this one.
  if (evidence === "incomplete") {
    await bed.startVoters();
    await applications.waitForProgress().catch(() => undefined);
  }
  const peakBytes = await bed.host.takePeakBytes();
  const peak = `${Math.round(peakBytes / MIB)} of ${bed.limitBytes / MIB} MiB`;
  if (peakBytes >= bed.limitBytes) applications.record({ kind: "exceeded memory", detail: peak });
  const failures = await applications.takeFailures();
  for (const failure of failures) bed.evidence.addError(failure.detail, findCallKind(failure));
  await bed.collectEvidence();
  const role = target === voters[0] ? "leader" : "follower";
  const seconds = Math.round((performance.now() - startMs) / 1000);
  console.log(
    `${bed.label}, ${step.name}, ${role} ${target.name}: ${evidence}; ${peak}; ${seconds} s`,
  );
  for (const line of formatFailures(failures)) console.log(line);
  return failures;
}

/** Resolves to the failures of each step. Those of the fill and of the applications' start count toward the first. */
export async function runPlan(bed: Testbed, plan: readonly Step[]): Promise<Failure[][]> {
  const applications = new Applications(bed);
  const sampler = setInterval(
    () => void bed.collectEvidence(),
    EVIDENCE_INTERVAL_MS * bed.slowdown,
  );
  try {
    await applications.start();
    const failures: Failure[][] = [];
    for (const step of plan) failures.push(await runStep(bed, applications, step));
    return failures;
  } finally {
    clearInterval(sampler);
    applications.stop();
  }
}
