/** The states in which one member cannot keep up, and clients that have all endpoints must go on without it. */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import type { Member } from "../../harness/member.ts";
import type { Applications } from "../applications.ts";
import type { Testbed } from "../testbed.ts";
import { type Availability, startClients } from "./availability.ts";
import { type Fault, FAULTS, freezeDisk, holdFault } from "./faults.ts";

const SILENCE_MS_MAX = 10_000;
const BRIEF_PAUSE_MS = 2000;
const REDIRECT_LOG = "sending clients to other members";

interface Context {
  readonly bed: Testbed;
  readonly applications: Applications;
}

type Disturb = (context: Context, member: Member, others: readonly Member[]) => Promise<string>;

export interface State {
  /** Prepares each voter before its first start. */
  readonly configure: (voter: Member) => void;
  /** Resolves to the evidence, once the member serves again. The cluster needs `addPasswordUser`. */
  readonly run: (context: Context) => Promise<string>;
}

const countRedirects = ({ log }: Member): number =>
  log.filter((line) => line.includes(REDIRECT_LOG)).length;

function suffer(fault: Fault): Disturb {
  return async ({ bed }, member, others) => {
    const before = countRedirects(member);
    await holdFault(fault, bed.client, member, others);
    if (!member.running) {
      await bed.startVoters();
      return "exited";
    }
    return `sent its clients away ${countRedirects(member) - before} times`;
  };
}

const pauseBriefly: Disturb = async ({ bed, applications }, member) => {
  const before = bed.voters.map(countRedirects);
  await freezeDisk(member, BRIEF_PAUSE_MS);
  await applications.waitForProgress();
  member.pause();
  await pause(BRIEF_PAUSE_MS);
  member.resume();
  await applications.waitForProgress();
  assert.deepEqual(bed.voters.map(countRedirects), before, "a brief pause has sent clients away");
  return "kept its clients";
};

function judge(applications: Applications, seen: Availability): string {
  const { client, calls, errors, silenceMs } = seen;
  const silence = `${(silenceMs / 1000).toFixed(1)} s`;
  assert.ok(calls > 0, `${client} has made no calls`);
  for (const error of errors)
    applications.record({ kind: "failed call", detail: `${client}: ${error}` });
  if (silenceMs > SILENCE_MS_MAX)
    applications.record({ kind: "silent watch", detail: `${client}: ${silence}` });
  return `${client}: ${errors.length} of ${calls} calls failed, a watch was silent for ${silence}`;
}

/** `position` is 0 for the leader, and 1 for a follower. */
async function observe(context: Context, position: number, disturb: Disturb): Promise<string> {
  const { bed, applications } = context;
  const programs = await startClients(bed);
  const takeReports = async (): Promise<Availability[]> => [
    ...(await Promise.all(programs.map((each) => each.report(bed.patienceMs)))).flat(),
    applications.kubernetes.takeAvailability(),
  ];
  try {
    await takeReports();
    const others = await bed.votersFromLeader();
    const member = others.splice(position, 1)[0]!;
    const outcome = await applications.excusing(member, async () => {
      const result = await disturb(context, member, others);
      await applications.waitForProgress();
      return result;
    });
    const reports = await takeReports();
    if (
      reports.some(({ silenceMs }) => silenceMs > SILENCE_MS_MAX) &&
      bed.cluster.kind === "kvorum"
    ) {
      console.log(
        member.log
          .filter((line) => !/request stats|with lower term/.test(line))
          .slice(-30)
          .join("\n"),
      );
    }
    const lines = reports.map((seen) => `\n  ${judge(applications, seen)}`);
    return `${member.name} ${outcome}${lines.join("")}`;
  } finally {
    for (const program of programs) program.kill();
  }
}

function onEachRole(name: string, disturb: Disturb, fault?: Fault): [string, State][] {
  const configure = (voter: Member): void => {
    // The limit on a watch's silence holds for the default timeouts.
    delete voter.flags["election-timeout"];
    delete voter.flags["heartbeat-interval"];
    fault?.configure?.(voter);
  };
  return ["leader", "follower"].map((role, position) => [
    `${name}-on-${role}`,
    { configure, run: (context) => observe(context, position, disturb) },
  ]);
}

export const STATES: Readonly<Record<string, State>> = Object.fromEntries([
  ...Object.entries(FAULTS).flatMap(([name, fault]) => onEachRole(name, suffer(fault), fault)),
  ...onEachRole("brief-pause", pauseBriefly),
]);
