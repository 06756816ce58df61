import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "@kvorum/client";
import type { Member, StatusResponse } from "@kvorum/proto";
import { type Observation, valueOf } from "../../../diagnosis/observations.ts";
import { Prober } from "../../../diagnosis/prober.ts";
import type { Session } from "../../../session/session.ts";

export interface MemberInfo {
  readonly id: bigint;
  /** Empty until the member first starts. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
  /** True if the member responds at one of the known endpoints. */
  readonly isRunning: boolean;
  readonly isLeader: boolean;
}

interface ProbeResult {
  readonly endpoint: string;
  readonly status: StatusResponse;
}

/**
 * The delay before a failed probe is retried. Without the retry, a busy member could be mistaken for dead and removed.
 */
const RETRY_DELAY_MS = 500;

export class ClusterView {
  /** Uses all responsive voters as endpoints, so that losing one does not abort the replacement. */
  readonly client: Client;
  readonly #session: Session;
  readonly #prober: Prober;
  #isKvorum = false;
  #responses: ReadonlyMap<bigint, ProbeResult> = new Map();

  constructor(session: Session) {
    this.#session = session;
    this.#prober = new Prober(session);
    this.client = session.createExtraClient({ onWait: undefined });
  }

  /** The name of the server binary that the members run. */
  get binary(): "kvorum" | "etcd" {
    return this.#isKvorum ? "kvorum" : "etcd";
  }

  getEndpoint(id: bigint): string | undefined {
    return this.#responses.get(id)?.endpoint;
  }

  /** Reads the member list linearizably and probes each member. */
  async read(): Promise<readonly MemberInfo[]> {
    const { endpoints, call } = this.#session;
    const { header, members } = await call((options) => this.client.cluster.memberList(options));
    const urls = new Set([...endpoints, ...members.flatMap(({ clientURLs }) => clientURLs)]);
    const responses = await Promise.all([...urls].map((endpoint) => this.#probe(endpoint)));
    // An advertised URL such as http://localhost:2379 may reach a different cluster from this host.
    const sameCluster = responses.flatMap((response) =>
      response !== undefined && response.status.header?.clusterId === header?.clusterId
        ? [response]
        : [],
    );
    this.#responses = new Map(
      sameCluster.map((response) => [response.status.header?.memberId ?? 0n, response]),
    );
    const voterEndpoints = sameCluster
      .filter(({ status }) => !status.isLearner)
      .map(({ endpoint }) => endpoint);
    if (voterEndpoints.length > 0) this.client.setEndpoints(voterEndpoints);
    const leader = findLeader(sameCluster);
    return members.map((member) => this.#toMemberInfo(member, leader));
  }

  #toMemberInfo({ ID, name, peerURLs, clientURLs, isLearner }: Member, leader: bigint): MemberInfo {
    return {
      id: ID,
      name,
      peerUrls: peerURLs,
      clientUrls: clientURLs,
      isLearner,
      isRunning: this.#responses.has(ID),
      isLeader: ID === leader,
    };
  }

  async #probe(endpoint: string): Promise<ProbeResult | undefined> {
    let status = valueOf(await this.#probeOnce(endpoint));
    if (status === undefined) {
      await pause(RETRY_DELAY_MS);
      status = valueOf(await this.#probeOnce(endpoint));
    }
    return status && { endpoint, status };
  }

  #probeOnce(endpoint: string): Promise<Observation<StatusResponse>> {
    const onAbout = (): void => void (this.#isKvorum = true);
    return this.#prober.probe(endpoint, (client, options) =>
      client.maintenance.status(endpoint, { ...options, onAbout }),
    );
  }
}

/** Returns the leader reported by the member with the highest term. */
function findLeader(responses: readonly ProbeResult[]): bigint {
  const terms = responses.map(({ status }) => status.raftTerm);
  return responses[terms.indexOf(Math.max(...terms))]?.status.leader ?? 0n;
}
