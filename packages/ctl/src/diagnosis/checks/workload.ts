/** Checks of how clients use leases and watches. */
import { kvorumctl } from "../../advice/suggested-command.ts";
import { leaseId } from "../../printers/table-data.ts";
import type { LeaseSample, MemberState } from "../observations.ts";
import { type Check, CLUSTER, type Finding, type Gap, checkEachMember } from "../finding.ts";
import { leaseSteps, watcherSteps } from "../traffic/advice.ts";

const LEASES_MIN = 1_000;
const MIN_EMPTY_RATIO = 0.9;
const KEYS_MIN = 10_000;
const MIN_KEY_RATIO = 0.5;

/** Detects leases that clients grant but never use, and a single lease that holds most keys. */
export const leases: Check = {
  name: "leases",
  examine: ({ leases: sample, members }) => {
    if ("missing" in sample) return [{ where: CLUSTER, reason: sample.missing }];
    return [
      ...coverageGaps(sample.value),
      ...unusedLeases(sample.value, members),
      ...oversizedLeases(sample.value),
    ];
  },
};

function coverageGaps({ count, keys }: LeaseSample): readonly Gap[] {
  const reason = `only ${keys.length} of ${count.toLocaleString("en")} leases were inspected`;
  // Allow for leases that expire during the scan.
  return keys.length < 0.9 * count ? [{ where: CLUSTER, reason }] : [];
}

function unusedLeases(
  { count, keys }: LeaseSample,
  members: readonly MemberState[],
): readonly Finding[] {
  const empty = keys.filter((lease) => lease.keys === 0);
  const isNormal = count < LEASES_MIN || empty.length < MIN_EMPTY_RATIO * keys.length;
  if (isNormal || empty[0] === undefined) return [];
  const problem = `${empty.length} of ${keys.length} inspected leases have no keys (${count.toLocaleString("en")} leases in total)`;
  const next = [
    "find the client that grants leases without using them; to inspect one:",
    kvorumctl("lease timetolive", [leaseId(empty[0].id)]),
    ...leaseSteps(members),
  ];
  return [{ where: CLUSTER, severity: "warning", problem, next }];
}

function oversizedLeases({ keys }: LeaseSample): readonly Finding[] {
  const totalKeys = keys.reduce((sum, lease) => sum + lease.keys, 0);
  return keys
    .filter((lease) => lease.keys >= KEYS_MIN && lease.keys > MIN_KEY_RATIO * totalKeys)
    .map((lease) => ({
      where: CLUSTER,
      severity: "warning",
      problem: `one lease holds ${lease.keys.toLocaleString("en")} keys, which would all expire at once`,
      next: [
        "spread the keys over several leases; to inspect this one:",
        kvorumctl("lease timetolive", [leaseId(lease.id)]),
      ],
    }));
}

/** Detects watchers that are persistently lagging. */
export const watchers: Check = {
  name: "watchers",
  examine: (state) =>
    checkEachMember(
      state,
      ({ deep }) => deep.lagging,
      (count, member) => {
        if (count === 0) return [];
        const problem = `${count === 1 ? "1 watcher is" : `${count} watchers are`} lagging`;
        const next = [
          "find the client that consumes its events slowly or watches too many keys",
          ...watcherSteps(member),
        ];
        return [{ where: member.name, severity: "warning", problem, next }];
      },
    ),
};
