/**
 * Adapts the differential tests to etcd 3.5 and 3.6. Where those differ from 3.7, Kvorum follows 3.7, except that
 * keys-only reads must have their leases.
 */
import { KNOWN_DIFFERENCES, type KnownDifference } from "./known-differences.ts";
import type { Sequence } from "./sequence.ts";

/** Each pattern matches the JSON of a step. */
const CHANGED_REQUESTS: Readonly<Record<string, RegExp>> = {
  "RangeStream is new in 3.7": /\/RangeStream"/,
  "3.7 decodes malformed messages with another library": /"\$(bytes|raw)":/,
  "an unknown sort option crashes 3.5": /"sort_(order":(?![0-2]\b)|target":(?![0-4]\b))/,
  "a client version that is not UTF-8 crashes 3.5": /"client-api-version":"[^"]*[\x80-\xff]/,
  "each release can be downgraded only to the one before it": /\/Downgrade".*"version":"v?3\./,
  "3.5 refuses to cancel a downgrade if there is none": /\/Downgrade".*"action":2/,
  "older patch releases take an empty range end that is encoded for all later keys":
    /"range_end":""/,
};

export function withoutChangedRequests(sequence: Sequence): Sequence {
  const patterns = Object.values(CHANGED_REQUESTS);
  const steps = sequence.steps.filter(
    (step) => !patterns.some((pattern) => pattern.test(JSON.stringify(step))),
  );
  return { ...sequence, steps };
}

export const EARLIER_DIFFERENCES: readonly KnownDifference[] = [
  ...KNOWN_DIFFERENCES.filter(({ name }) => name !== "leases in keys-only reads"),
  {
    name: "versions",
    reason: "Kvorum reports the version of etcd 3.7.",
    matches: ({ path }) => /^messages\[0\]\.(version|storageVersion)$/.test(path),
  },
  {
    name: "new fields",
    reason: "Clients of an earlier release ignore them.",
    matches: ({ path, left }) =>
      left === undefined && /\.(hash_revision|dbSizeQuota|downgradeInfo)$/.test(path),
  },
  {
    name: "text of alarms",
    reason: "It comes from the protobuf library, which used to append a space.",
    matches: ({ path, left, right }) =>
      /\.errors\[\d+\]$/.test(path) && typeof right === "string" && left === `${right} `,
  },
  {
    name: "updating a learner",
    reason: "Before 3.5.31 and 3.6.12, etcd then lists it as a voter.",
    matches: ({ path, left }) => left === undefined && path.endsWith(".isLearner"),
  },
];
