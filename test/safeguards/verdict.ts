import type { DisturbanceName } from "./disturbances.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import type { Failure } from "./failure.ts";

/**
 * etcd's failures excuse none of these. In particular, etcd is left running above the memory limit, so that it remains a
 * reference under a load that would have killed it.
 */
const NEVER_EXCUSED: readonly Failure["kind"][] = [
  "wrong event",
  "exceeded memory",
  "member exited",
  "incomplete",
];

/** Returns what fails the test: Kvorum's failures of a kind that etcd did not have, and an incomplete run of etcd. */
export function findViolations(
  name: DisturbanceName,
  kvorum: readonly Failure[],
  etcd: readonly Failure[],
): Failure[] {
  const isUnlisted = ({ kind, detail }: Failure): boolean =>
    !EXCEPTIONS.some(
      (each) =>
        each.disturbances.includes(name) &&
        each.kind === kind &&
        (each.detail?.test(detail) ?? true),
    );
  const excused = new Set(etcd.filter(isUnlisted).map(({ kind }) => kind));
  for (const kind of NEVER_EXCUSED) excused.delete(kind);
  return [
    ...kvorum.filter((failure) => isUnlisted(failure) && !excused.has(failure.kind)),
    ...etcd
      .filter(({ kind }) => kind === "incomplete")
      .map(({ kind, detail }) => ({ kind, detail: `on etcd: ${detail}` })),
  ];
}
