import type { CallKind } from "./evidence.ts";

/** Something that an application or a member has suffered. `../clients/go/cmd/workload` prints the same kinds. */
export interface Failure {
  readonly kind:
    | "ended watch"
    | "wrong event"
    | "lost lease"
    | "rejected request"
    /** A request has timed out or failed with the code Unavailable. */
    | "unavailable"
    | "retry loop"
    /** The detail begins with the name of the operator's command and a colon. */
    | "failed command"
    /** A client that has all endpoints got an error in a state. The detail begins with the client's name and a colon. */
    | "failed call"
    | "silent watch"
    | "exceeded memory"
    | "member exited"
    /** The disturbance has not taken effect, or the applications have stopped making progress. */
    | "incomplete";
  readonly detail: string;
}

export function findCallKind({ kind, detail }: Failure): CallKind {
  if (kind === "ended watch") return "watch";
  return /^(put|txn|lease grant): /.test(detail) ? "write" : "other";
}

/** Returns a line for each distinct failure. */
export function formatFailures(failures: readonly Failure[]): string[] {
  const counts = new Map<string, number>();
  for (const { kind, detail } of failures) {
    const line = `${kind}: ${detail}`;
    counts.set(line, (counts.get(line) ?? 0) + 1);
  }
  return [...counts].map(([line, count]) => `    ${count} x ${line}`);
}
