/** Chooses the endpoint to take a snapshot from. It needs only etcd's API. */
import {
  examineMember,
  type MemberStatus,
  type Route,
  type SnapshotSource,
} from "./examine-member.ts";

export interface SurveyOptions {
  readonly signal: AbortSignal;
  /** The time that a member may take to respond or to catch up. */
  readonly stallMs: number;
  /** The time that a cluster may take to elect a leader. */
  readonly confirmMs: number;
}

export interface Survey {
  /** The best source comes first. */
  readonly sources: readonly SnapshotSource[];
  readonly failures: ReadonlyMap<string, unknown>;
}

/** Once a member has confirmed, the others get at least this long to prove a better choice. */
const GRACE_MS = 200;

/** A snapshot costs CPU time, which the leader needs most. Among survivors, the newest data wins. */
function compareSources(a: SnapshotSource, b: SnapshotSource): number {
  const isConfirmed = a.read !== undefined;
  return (
    Number(b.read !== undefined) - Number(isConfirmed) ||
    (isConfirmed ? 0 : b.status.index - a.status.index) ||
    Number(a.status.hasErrors) - Number(b.status.hasErrors) ||
    Number(a.status.isLeader) - Number(b.status.isLeader)
  );
}

/** Asks all endpoints at once. One that is not `isEligible` cannot end the wait for the others. */
export async function surveySources(
  routes: readonly Route[],
  isEligible: (status: MemberStatus) => boolean,
  options: SurveyOptions,
): Promise<Survey> {
  const startMs = performance.now();
  const [decided, silent] = [new AbortController(), new AbortController()];
  const signal = AbortSignal.any([options.signal, decided.signal]);
  using timers = new DisposableStack();
  const failures = new Map<string, unknown>();
  const examine = async (route: Route): Promise<SnapshotSource> => {
    let latencyMs = 0;
    const source = await examineMember(route, {
      signal,
      silent: silent.signal,
      stallMs: options.stallMs,
      onStatus: (status) => {
        if (!isEligible(status)) return undefined;
        // The time so far includes a few round trips, so it scales the waits with the distance.
        latencyMs ||= performance.now() - startMs;
        const confirmMs = options.confirmMs + latencyMs;
        timers.use(setTimeout(() => silent.abort(), confirmMs));
        return confirmMs;
      },
    });
    if (source.read) timers.use(setTimeout(() => decided.abort(), GRACE_MS + latencyMs));
    return source;
  };
  const found = await Promise.all(
    routes.map((route) =>
      examine(route).catch((error: unknown) => void failures.set(route.endpoint, error)),
    ),
  );
  const sources = found.filter((source) => source !== undefined).toSorted(compareSources);
  return { sources, failures };
}
