/** Observes a cluster repeatedly while its members restart. */
import { commandError } from "../../../ctl-error.ts";
import {
  type Collector,
  openCollector,
  toAddress,
  withEndpoints,
} from "../../../diagnosis/collect.ts";
import { diagnose, type Diagnosis } from "../../../diagnosis/diagnose.ts";
import type { Check } from "../../../diagnosis/finding.ts";
import {
  type ClusterState,
  isMigrating,
  type MemberState,
  responsiveMembers,
} from "../../../diagnosis/observations.ts";
import { describeUnlisted, type Obstacle } from "../../../diagnosis/stop-safety.ts";
import { pause, POLL_MS } from "../../../io/pause.ts";
import type { Session } from "../../../session/session.ts";

export interface Sample {
  readonly state: ClusterState;
  readonly diagnosis: Diagnosis;
}

export const pausePolling = (signal?: AbortSignal): Promise<void> => pause(POLL_MS, signal);

export const formatObstacles = (obstacles: readonly Obstacle[]): string =>
  obstacles.map(({ where, problem }) => `${where}: ${problem}`).join("; ");

export function requireMemberList(state: ClusterState): void {
  if (state.memberListError === undefined) return;
  throw commandError(describeUnlisted(state));
}

export async function observeListed(session: Session): Promise<ClusterState> {
  const state = await (await openCollector(session)).collect();
  requireMemberList(state);
  return state;
}

function isAdvertised({ endpoint, clientUrls }: MemberState): boolean {
  return clientUrls.some((url) => toAddress(url) === toAddress(endpoint));
}

export class ClusterObserver {
  #session: Session;
  #collector: Promise<Collector>;
  readonly #checks: readonly Check[];

  constructor(session: Session, checks: readonly Check[]) {
    this.#session = session;
    this.#collector = openCollector(session);
    this.#checks = checks;
  }

  /** The endpoints that `discover` has chosen. */
  get endpoints(): readonly string[] {
    return this.#session.endpoints;
  }

  /** Observes the cluster through these endpoints from now on. */
  use(endpoints: readonly string[]): Promise<Collector> {
    this.#session = withEndpoints(this.#session, endpoints);
    this.#collector = openCollector(this.#session);
    return this.#collector;
  }

  /**
   * Switches to the members' own addresses, because the given endpoint may be the member that restarts, or a load
   * balancer.
   */
  async discover(): Promise<ClusterState> {
    const session = this.#session;
    const state = await (await this.#collector).collect();
    requireMemberList(state);
    const foreign = state.unknownEndpoints.find(({ responds }) => responds);
    if (foreign !== undefined) {
      throw commandError(`${foreign.endpoint} ${foreign.problem}; correct --endpoints`);
    }
    const found = responsiveMembers(state).map(([member]) => member);
    const voters = found.filter(({ isLearner }) => !isLearner);
    const own = voters.filter(isAdvertised).map(({ endpoint }) => endpoint);
    if (own.length > 0 && own.length < voters.length) {
      const direct = await (await this.use(own)).collect();
      if (responsiveMembers(direct).length === state.members.length) {
        await this.use(
          direct.members.flatMap(({ isLearner, endpoint }) => (isLearner ? [] : endpoint)),
        );
        return direct;
      }
    }
    await this.use([...new Set([...voters.map(({ endpoint }) => endpoint), ...session.endpoints])]);
    return state;
  }

  async sample({ withRecords = false }: { withRecords?: boolean } = {}): Promise<Sample> {
    const collector = await this.#collector;
    const state = await (withRecords ? collector.collectWithRecords() : collector.collect());
    return { state, diagnosis: diagnose(state, this.#checks) };
  }

  /** During a migration, a sample that passes is taken again with the records, whose reads etcd logs. */
  async sampleFor(passes: (sample: Sample) => boolean): Promise<Sample> {
    const sample = await this.sample();
    return isMigrating(sample.state) && passes(sample)
      ? this.sample({ withRecords: true })
      : sample;
  }
}
