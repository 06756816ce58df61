/** The remaining steps of a replacement, each with the resulting quorum. */
import { quorumOf } from "@kvorum/proto";
import type { Style } from "../../../host/style.ts";
import { plain } from "../../../diagnosis/findings-text.ts";
import { alignedLines } from "../../../printers/columns.ts";
import { hexId } from "../../../printers/rows.ts";
import type { Listing } from "../../../report.ts";
import type { MemberState } from "./cluster-view.ts";
import { nameOf, nextStep, refusal, type Replacement, type Step } from "./next-step.ts";

export interface Votes {
  readonly voters: number;
  /** The number of voters that must be running. */
  readonly quorum: number;
  readonly running: number;
}

export interface PlannedStep extends Votes {
  readonly step: Step;
}

export interface Plan {
  readonly before: Votes;
  readonly steps: readonly PlannedStep[];
}

export function votesOf(members: readonly MemberState[]): Votes {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const running = voters.filter(({ isRunning }) => isRunning).length;
  return { voters: voters.length, quorum: quorumOf(voters.length), running };
}

/** Returns the membership after a step. */
export function membersAfter(
  members: readonly MemberState[],
  step: Step,
  { name, peerUrls }: Replacement,
): readonly MemberState[] {
  switch (step.kind) {
    case "remove":
      return members.filter((member) => member !== step.member);
    case "add":
      return [...members, { ...NEW, peerUrls }];
    case "start":
      return members.map((member) =>
        member === step.member ? { ...member, name, isRunning: true } : member,
      );
    case "promote":
      return members.map((member) =>
        member === step.member ? { ...member, isLearner: false } : member,
      );
  }
}

const NEW: MemberState = {
  id: 0n,
  name: "",
  peerUrls: [],
  clientUrls: [],
  isLearner: true,
  isRunning: false,
  isLeader: false,
};

/** Throws if a step would leave fewer running members than the quorum needs. */
export function planReplacement(members: readonly MemberState[], replacement: Replacement): Plan {
  const before = votesOf(members);
  const steps: PlannedStep[] = [];
  let now = members;
  for (let step = nextStep(now, replacement); step !== undefined; ) {
    const problem = quorumProblem(now, step, replacement);
    if (problem !== undefined) throw refusal(problem);
    now = membersAfter(now, step, replacement);
    steps.push({ step, ...votesOf(now) });
    step = nextStep(now, replacement);
  }
  return { before, steps };
}

/** Returns the reason why a step must wait if it would leave fewer running voters than a quorum. */
export function quorumProblem(
  members: readonly MemberState[],
  step: Step,
  replacement: Replacement,
): string | undefined {
  if (step.kind === "add" || step.kind === "start") return undefined;
  const after = membersAfter(members, step, replacement);
  const { quorum, running } = votesOf(after);
  if (running >= quorum) return undefined;
  const down = after.filter(({ isLearner, isRunning }) => !isLearner && !isRunning).map(nameOf);
  const what = stepText(step, replacement);
  return `"${what}" could cause quorum loss, because ${down.join(" and ")} cannot be reached from this host`;
}

export function stepText(step: Step, { name, peerUrls }: Replacement): string {
  switch (step.kind) {
    case "remove":
      return `remove ${nameOf(step.member)} (${hexId(step.member.id)})`;
    case "add":
      return `add ${plain(name)} at ${plain(peerUrls.join(","))} as a learner`;
    case "start":
      return `start ${plain(name)} on its host`;
    case "promote":
      return `promote ${plain(name)} once it has caught up`;
  }
}

const HEADER = ["step", "voters", "quorum", "running"] as const;

function rowsOf({ before, steps }: Plan, replacement: Replacement): string[][] {
  const cells = ({ voters, quorum, running }: Votes): string[] =>
    [voters, quorum, running].map(String);
  return [
    ["now", ...cells(before)],
    ...steps.map((planned, i) => [
      `${i + 1}. ${stepText(planned.step, replacement)}`,
      ...cells(planned),
    ]),
  ];
}

function planLines(rows: readonly (readonly string[])[], { strong }: Style): readonly string[] {
  const all = [HEADER.map((title) => title.toUpperCase()), ...rows];
  const lines = alignedLines(all, (column) => column > 0);
  return lines.map((line, i) => (i === 0 ? strong(line) : line));
}

export function planReport(plan: Plan, replacement: Replacement): Listing {
  const rows = rowsOf(plan, replacement);
  return {
    kind: "listing",
    lines: (style) => planLines(rows, style),
    table: () => ({ header: HEADER, rows }),
    json: () => ({
      before: plan.before,
      steps: plan.steps.map(({ step, ...votes }) => ({
        step: step.kind,
        text: stepText(step, replacement),
        ...votes,
      })),
    }),
  };
}
