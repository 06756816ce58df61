import { quorumSize } from "@kvorum/proto";
import { commandError } from "../../../ctl-error.ts";
import { sanitize } from "../../../diagnosis/format-findings.ts";
import type { Fields } from "../../../plain-json.ts";
import { tableLines } from "../../../printers/columns.ts";
import { hexId } from "../../../printers/table-data.ts";
import type { Listing } from "../../../report.ts";
import type { MemberInfo } from "./cluster-view.ts";
import { displayName, nextStep, type Replacement, type Step } from "./next-step.ts";

export interface VoterCounts {
  readonly voters: number;
  /** The number of voters that must be running. */
  readonly quorum: number;
  readonly running: number;
}

export interface PlannedStep extends VoterCounts {
  readonly step: Step;
}

export interface Plan {
  readonly before: VoterCounts;
  readonly steps: readonly PlannedStep[];
}

export function countVoters(members: readonly MemberInfo[]): VoterCounts {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const running = voters.filter(({ isRunning }) => isRunning === true).length;
  return { voters: voters.length, quorum: quorumSize(voters.length), running };
}

export function applyStep(
  members: readonly MemberInfo[],
  step: Step,
  { name, peerUrls, isReadReplica = false }: Replacement,
): readonly MemberInfo[] {
  if (step.kind === "add") return [...members, { ...NEW_LEARNER, peerUrls, isReadReplica }];
  if (step.kind === "remove") return members.filter((member) => member !== step.member);
  const changes = {
    start: { name, isRunning: true },
    promote: { isLearner: false },
    "catch-up": { isRunning: true, isServing: true },
    "add-signer": { isSigner: true },
  }[step.kind];
  return members.map((member) => (member === step.member ? { ...member, ...changes } : member));
}

const NEW_LEARNER: MemberInfo = {
  id: 0n,
  name: "",
  peerUrls: [],
  clientUrls: [],
  isLearner: true,
  isReadReplica: false,
  isServing: false,
  isRunning: false,
  isLeader: false,
};

/** Throws if a step would leave fewer running members than the quorum needs. */
export function planReplacement(members: readonly MemberInfo[], replacement: Replacement): Plan {
  const before = countVoters(members);
  const steps: PlannedStep[] = [];
  let current = members;
  for (let step = nextStep(current, replacement); step !== undefined;) {
    const problem = describeQuorumLoss(current, step, replacement);
    if (problem !== undefined) throw commandError(problem);
    current = applyStep(current, step, replacement);
    steps.push({ step, ...countVoters(current) });
    step = nextStep(current, replacement);
  }
  return { before, steps };
}

/** Returns an error message if the step would leave fewer running voters than a quorum, otherwise undefined. */
export function describeQuorumLoss(
  members: readonly MemberInfo[],
  step: Step,
  replacement: Replacement,
): string | undefined {
  if (step.kind !== "remove" && step.kind !== "promote") return undefined;
  if (step.member.isReadReplica) return undefined;
  const after = applyStep(members, step, replacement);
  const { quorum, running } = countVoters(after);
  if (running >= quorum) return undefined;
  const description = formatStep(step, replacement);
  return `"${description}" could cause quorum loss, because ${describeMissingVoters(after)}`;
}

/** Names the voters that do not count toward the quorum. Returns an empty string if there are none. */
export function describeMissingVoters(members: readonly MemberInfo[]): string {
  return members
    .filter(({ isLearner, isRunning }) => !isLearner && isRunning !== true)
    .map((member) => `${displayName(member)} ${member.isRunning === false ? "is" : "may be"} down`)
    .join(" and ");
}

export function formatStep(step: Step, { name, peerUrls, isReadReplica }: Replacement): string {
  switch (step.kind) {
    case "remove":
      return `remove ${displayName(step.member)} (${hexId(step.member.id)})`;
    case "add":
      return `add ${sanitize(name)} at ${sanitize(peerUrls.join(","))} as a ${isReadReplica === true ? "read replica" : "learner"}`;
    case "start":
      return `start ${sanitize(name)} on its host`;
    case "promote":
      return `promote ${sanitize(name)} once it has caught up`;
    case "catch-up":
      return `wait until ${sanitize(name)} has caught up`;
    case "add-signer":
      return `send the CA key to ${sanitize(name)}`;
  }
}

const HEADER = ["step", "voters", "quorum", "running"] as const;

function toRows({ before, steps }: Plan, replacement: Replacement): string[][] {
  const cells = ({ voters, quorum, running }: VoterCounts): string[] =>
    [voters, quorum, running].map(String);
  return [
    ["now", ...cells(before)],
    ...steps.map((planned, i) => [
      `${i + 1}. ${formatStep(planned.step, replacement)}`,
      ...cells(planned),
    ]),
  ];
}

/** `outcome` holds further JSON fields. */
export function planReport(plan: Plan, replacement: Replacement, outcome: Fields): Listing {
  const rows = toRows(plan, replacement);
  return {
    kind: "listing",
    lines: (style) => tableLines({ header: HEADER, rows }, 1, style),
    table: () => ({ header: HEADER, rows }),
    json: () => ({
      before: plan.before,
      steps: plan.steps.map(({ step, ...counts }) => ({
        step: step.kind,
        text: formatStep(step, replacement),
        ...counts,
      })),
      ...outcome,
    }),
  };
}
