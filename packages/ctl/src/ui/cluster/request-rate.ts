/** Tracks the cluster's request rate over the last few minutes. */
import {
  responsiveMembers,
  type ClusterState,
  type MemberState,
  valueOf,
} from "../../diagnosis/observations.ts";

/** Without metrics, only the write rate is available. It is derived from the Raft applied index. */
export type RateKind = "requests" | "writes";

const HISTORY_MAX = 300;
const HANDLED_TOTAL_METRIC = "grpc_server_handled_total";
/** Maintenance, Cluster and Traffic RPCs are excluded, because the UI itself polls them. */
const POLLED_SERVICES = /^(?:etcdserverpb\.(?:Maintenance|Cluster)|kvorumpb\.Traffic)$/;

/** Returns the number of requests that a member has handled since it started; undefined without metrics. */
function handledRequests({ metrics }: MemberState): number | undefined {
  const samples = valueOf(metrics)?.samples(HANDLED_TOTAL_METRIC) ?? [];
  if (samples.length === 0) return undefined;
  return samples
    .filter(({ labels }) => !POLLED_SERVICES.test(labels["grpc_service"] ?? ""))
    .reduce((sum, { value }) => sum + value, 0);
}

const appliedIndex = (state: ClusterState): number =>
  Math.max(0, ...responsiveMembers(state).map(([, { raftAppliedIndex }]) => raftAppliedIndex));

export class RequestRate {
  #lastState: ClusterState | undefined;
  #kind: RateKind = "requests";
  /** One sample per poll, oldest first. */
  #history: readonly number[] = [];
  #byMember: ReadonlyMap<bigint, number> = new Map();

  get kind(): RateKind {
    return this.#kind;
  }

  get history(): readonly number[] {
    return this.#history;
  }

  /** Returns a member's requests per second; undefined without metrics. */
  forMember({ id }: MemberState): number | undefined {
    return this.#byMember.get(id);
  }

  add(state: ClusterState): void {
    const last = this.#lastState;
    this.#lastState = state;
    if (last === undefined || state.now <= last.now) return;
    const seconds = (state.now - last.now) / 1000;
    this.#byMember = ratesBetween(last, state, seconds);
    const kind = this.#byMember.size > 0 ? "requests" : "writes";
    // Request rates and write rates cannot share a chart.
    if (kind !== this.#kind) this.#history = [];
    this.#kind = kind;
    const sum = [...this.#byMember.values()].reduce((total, rate) => total + rate, 0);
    const [before, now] = [appliedIndex(last), appliedIndex(state)];
    const writeRate = before === 0 ? 0 : Math.max(0, now - before) / seconds;
    this.#history = [...this.#history, kind === "requests" ? sum : writeRate].slice(-HISTORY_MAX);
  }
}

function ratesBetween(
  last: ClusterState,
  state: ClusterState,
  seconds: number,
): ReadonlyMap<bigint, number> {
  const before = new Map(last.members.map((member) => [member.id, handledRequests(member)]));
  const rates = state.members.flatMap((member) => {
    const [previous, requests] = [before.get(member.id), handledRequests(member)];
    // A restart resets the member's counters.
    const isValid = previous !== undefined && requests !== undefined && requests >= previous;
    return isValid ? [[member.id, (requests - previous) / seconds] as const] : [];
  });
  return new Map(rates);
}
