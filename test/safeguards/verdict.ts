import { EXCEPTIONS } from "./exceptions.ts";
import type { Failure } from "./failure.ts";

/**
 * etcd's failures excuse none of these. In particular, etcd is left running above the memory limit, so that it remains a
 * reference under a load that would have killed it.
 */
const NEVER_EXCUSED: readonly Failure["kind"][] = [
  "wrong event",
  "silent watch",
  "exceeded memory",
  "member exited",
  "incomplete",
];

function isException(names: readonly string[], { kind, detail }: Failure): boolean {
  return EXCEPTIONS.some(
    (each) =>
      names.some((name) => each.disturbances.includes(name)) &&
      each.kind === kind &&
      (each.detail?.test(detail) ?? true),
  );
}

/** One command's failure does not excuse another's, nor one client's failed call another's. */
const classify = ({ kind, detail }: Failure): string =>
  kind === "failed command" || kind === "failed call" ? detail.split(":")[0]! : kind;

/** Returns Kvorum's failures, except those of which every reference had one like it, or as many in the case of failed calls. */
export function findRegressions(
  names: readonly string[],
  failures: readonly Failure[],
  references: readonly (readonly Failure[])[],
): Failure[] {
  const isUnlisted = (failure: Failure): boolean => !isException(names, failure);
  const countLike = (failure: Failure, run: readonly Failure[]): number =>
    run.filter((each) => isUnlisted(each) && classify(each) === classify(failure)).length;
  const isExcused = (failure: Failure): boolean => {
    if (NEVER_EXCUSED.includes(failure.kind) || references.length === 0) return false;
    const needed = failure.kind === "failed call" ? countLike(failure, failures) : 1;
    return references.every((run) => countLike(failure, run) >= needed);
  };
  return failures.filter((failure) => isUnlisted(failure) && !isExcused(failure));
}

/** Returns what fails a single disturbance: the regressions from etcd, and an incomplete run of etcd. */
export function findViolations(
  name: string,
  kvorum: readonly Failure[],
  etcd: readonly Failure[],
): Failure[] {
  return [
    ...findRegressions([name], kvorum, [etcd]),
    ...etcd
      .filter(({ kind }) => kind === "incomplete")
      .map(({ kind, detail }) => ({ kind, detail: `on etcd: ${detail}` })),
  ];
}
