/** How many requests a second the cluster answers, now and in the last minutes. */
import {
  answering,
  type ClusterFacts,
  type MemberFacts,
  valueOf,
} from "../../diagnosis/observations.ts";

/** Without metrics, only writes leave traces: each is an entry of the log. */
export type RateKind = "requests" | "writes";

const HISTORY_MAX = 300;
const HANDLED = "grpc_server_handled_total";
/** Calls about the cluster are left out, because this program itself makes them all the time. */
const OWN_CALLS = /^etcdserverpb\.(?:Maintenance|Cluster)$/;

/** Requests that a member has answered since its start; undefined if its metrics cannot be read. */
function answeredBy({ metrics }: MemberFacts): number | undefined {
  const samples = valueOf(metrics)?.samples(HANDLED) ?? [];
  if (samples.length === 0) return undefined;
  return samples
    .filter(({ labels }) => !OWN_CALLS.test(labels["grpc_service"] ?? ""))
    .reduce((sum, { value }) => sum + value, 0);
}

const logEnd = (facts: ClusterFacts): number =>
  Math.max(0, ...answering(facts).map(([, { raftAppliedIndex }]) => raftAppliedIndex));

export class RequestRate {
  #last: ClusterFacts | undefined;
  #kind: RateKind = "requests";
  /** One figure for each time that the members were asked, the newest last. */
  #history: readonly number[] = [];
  #byMember: ReadonlyMap<bigint, number> = new Map();

  get kind(): RateKind {
    return this.#kind;
  }

  get history(): readonly number[] {
    return this.#history;
  }

  /** Requests a second; undefined if the member's metrics cannot be read. */
  of({ id }: MemberFacts): number | undefined {
    return this.#byMember.get(id);
  }

  add(facts: ClusterFacts): void {
    const last = this.#last;
    this.#last = facts;
    if (last === undefined || facts.now <= last.now) return;
    const seconds = (facts.now - last.now) / 1000;
    this.#byMember = ratesBetween(last, facts, seconds);
    const kind = this.#byMember.size > 0 ? "requests" : "writes";
    // The two kinds are no common curve.
    if (kind !== this.#kind) this.#history = [];
    this.#kind = kind;
    const sum = [...this.#byMember.values()].reduce((total, rate) => total + rate, 0);
    const [before, now] = [logEnd(last), logEnd(facts)];
    const written = before === 0 ? 0 : Math.max(0, now - before) / seconds;
    this.#history = [...this.#history, kind === "requests" ? sum : written].slice(-HISTORY_MAX);
  }
}

function ratesBetween(
  last: ClusterFacts,
  facts: ClusterFacts,
  seconds: number,
): ReadonlyMap<bigint, number> {
  const before = new Map(last.members.map((member) => [member.id, answeredBy(member)]));
  const rates = facts.members.flatMap((member) => {
    const [old, requests] = [before.get(member.id), answeredBy(member)];
    // A member that has been restarted counts from 0 again.
    const isKnown = old !== undefined && requests !== undefined && requests >= old;
    return isKnown ? [[member.id, (requests - old) / seconds] as const] : [];
  });
  return new Map(rates);
}
