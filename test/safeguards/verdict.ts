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

function isException(names: readonly string[], { kind, detail }: Failure): boolean {
  return EXCEPTIONS.some(
    (each) =>
      names.some((name) => each.disturbances.includes(name)) &&
      each.kind === kind &&
      (each.detail?.test(detail) ?? true),
  );
}

/** Returns what fails the test: Kvorum's failures of a kind that etcd did not have, and an incomplete run of etcd. */
export function findViolations(
  name: string,
  kvorum: readonly Failure[],
  etcd: readonly Failure[],
): Failure[] {
  const isUnlisted = (failure: Failure): boolean => !isException([name], failure);
  const excused = new Set(etcd.filter(isUnlisted).map(({ kind }) => kind));
  for (const kind of NEVER_EXCUSED) excused.delete(kind);
  return [
    ...kvorum.filter((failure) => isUnlisted(failure) && !excused.has(failure.kind)),
    ...etcd
      .filter(({ kind }) => kind === "incomplete")
      .map(({ kind, detail }) => ({ kind, detail: `on etcd: ${detail}` })),
  ];
}

/** One command's failure does not excuse another's. */
const classify = ({ kind, detail }: Failure): string =>
  kind === "failed command" ? detail.split(":")[0]! : kind;

/**
 * Returns what fails a combination with these factors. Bystanders must fare as well as on the better reference, so a failure
 * is excused only if every reference had one like it.
 */
export function findRegressions(
  names: readonly string[],
  failures: readonly Failure[],
  references: readonly (readonly Failure[])[],
): Failure[] {
  const isUnlisted = (failure: Failure): boolean => !isException(names, failure);
  const classes = references.map((each) => new Set(each.filter(isUnlisted).map(classify)));
  const isExcused = (failure: Failure): boolean =>
    !NEVER_EXCUSED.includes(failure.kind) &&
    classes.length > 0 &&
    classes.every((each) => each.has(classify(failure)));
  return failures.filter((failure) => isUnlisted(failure) && !isExcused(failure));
}
