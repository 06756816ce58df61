/** Draws the rounds of a run from its seed. Actions and faults are drawn independently. */
import { Random } from "../diff/random.ts";
import { APPLICATION_STALLS } from "./application-stalls.ts";
import { BACKUP_ACTIONS } from "./backup-actions.ts";
import { CLOCK_JUMPS } from "./clock-jumps.ts";
import { MEMBER_ACTIONS, ONLINE_ACTIONS } from "./cluster-actions.ts";
import { DATA_ACTIONS } from "./data-actions.ts";
import { COMPOUND_FAULTS, SIMPLE_FAULTS, STAGED_FAULTS } from "./fault-kinds.ts";
import { REVERTED_DISKS } from "./reverted-disks.ts";
import { STREAM_FAULTS } from "./stream-faults.ts";
import { TRAFFIC_ACTIONS } from "./traffic-actions.ts";

export const ACTIONS = {
  ...DATA_ACTIONS,
  ...BACKUP_ACTIONS,
  ...ONLINE_ACTIONS,
  ...MEMBER_ACTIONS,
  ...TRAFFIC_ACTIONS,
};
const SIMPLE = { ...SIMPLE_FAULTS, ...APPLICATION_STALLS };
const STAGED = { ...STAGED_FAULTS, ...REVERTED_DISKS, ...CLOCK_JUMPS, ...STREAM_FAULTS };
export const FAULTS = { ...SIMPLE, ...COMPOUND_FAULTS, ...STAGED };

/** When the action runs, relative to the fault. */
export type Timing = "before" | "interrupted by" | "during" | "after";

export interface Draw {
  readonly action: string;
  readonly timing: Timing;
  /** The second fault, if any, is aimed at another member. */
  readonly faults: readonly string[];
  /** True if the cluster has a read replica during the round, which may have a fault of its own. */
  readonly hasReplica: boolean;
  /** Seeds the choices within the round, so that they do not shift the later rounds. */
  readonly seed: number;
}

export interface Selection {
  readonly seed: number;
  readonly rounds: number;
  readonly actions: readonly string[];
  readonly faults: readonly string[];
}

export function shuffle<T>(items: readonly T[], random: Random): T[] {
  const left = [...items];
  return items.map(() => left.splice(random.below(left.length), 1)[0]!);
}

/** Returns a function that draws each item once before it repeats any. */
export function deck<T>(items: readonly T[], random: Random): () => T {
  const left: T[] = [];
  return () => {
    if (left.length === 0) left.push(...shuffle(items, random));
    return left.pop()!;
  };
}

function possibleTimings(action: string, fault: string): readonly Timing[] {
  if (!(fault in STAGED)) {
    const overlapping = action in MEMBER_ACTIONS ? "during" : "interrupted by";
    return ["during", "during", overlapping, overlapping, "after"];
  }
  // The last release does not withstand all of these faults, and their procedures expect removed members to exit.
  if (action === "upgrade" || action === "self-replacement") return ["before"];
  return action in MEMBER_ACTIONS ? ["before", "after"] : ["before", "during", "during", "after"];
}

export function drawRounds({ seed, rounds, actions, faults }: Selection): Draw[] {
  const random = new Random(seed);
  const [nextAction, nextFault] = [deck(actions, random), deck(faults, random)];
  const simple = faults.filter((name) => name in SIMPLE);
  return random.list(rounds, () => {
    const [action, fault] = [nextAction(), nextFault()];
    const second = fault in SIMPLE && random.chance(0.5) ? [random.pick(simple)] : [];
    const timing = random.pick(possibleTimings(action, fault));
    const roundSeed = random.below(2 ** 20);
    // The last release has no replicas, and the procedures of a staged fault are written for three members.
    const hasReplica = action !== "upgrade" && !(fault in STAGED) && roundSeed % 3 !== 0;
    return { action, timing, faults: [fault, ...second], hasReplica, seed: roundSeed };
  });
}

export function describeDraw({ action, timing, faults, hasReplica }: Draw): string {
  return `${action} ${timing} ${faults.join(" and ")}${hasReplica ? ", with a read replica" : ""}`;
}
