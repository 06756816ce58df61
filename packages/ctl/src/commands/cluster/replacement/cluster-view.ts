/** The cluster membership as a replacement needs it: which members vote and which are running. */
import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "@kvorum/client";
import type { Member, StatusResponse } from "@kvorum/proto";
import { type Fact, valueOf } from "../../../diagnosis/observations.ts";
import { Prober } from "../../../diagnosis/prober.ts";
import type { Session } from "../../../session/session.ts";

export interface MemberState {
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

interface Answer {
  readonly endpoint: string;
  readonly status: StatusResponse;
}

/** The delay before a failed probe is retried. A busy member that is mistaken for dead could be removed. */
const SECOND_CHANCE_MS = 500;

export class ClusterView {
  /** Uses all responsive voters as endpoints, so that losing one does not abort the replacement. */
  readonly client: Client;
  readonly #session: Session;
  readonly #prober: Prober;
  #isKvorum = false;
  #answers: ReadonlyMap<bigint, Answer> = new Map();

  constructor(session: Session) {
    this.#session = session;
    this.#prober = new Prober(session);
    this.client = session.another({ onWait: undefined });
  }

  /** The name of the server binary that the members run. */
  get program(): "kvorum" | "etcd" {
    return this.#isKvorum ? "kvorum" : "etcd";
  }

  endpointOf(id: bigint): string | undefined {
    return this.#answers.get(id)?.endpoint;
  }

  /** Reads the member list linearizably and probes each member. */
  async read(): Promise<readonly MemberState[]> {
    const { endpoints, call } = this.#session;
    const { header, members } = await call((options) => this.client.cluster.memberList(options));
    const urls = new Set([...endpoints, ...members.flatMap(({ clientURLs }) => clientURLs)]);
    const answers = await Promise.all([...urls].map((endpoint) => this.#ask(endpoint)));
    // An advertised URL such as http://localhost:2379 may reach a different cluster from this host.
    const own = answers.flatMap((answer) =>
      answer !== undefined && answer.status.header?.clusterId === header?.clusterId ? [answer] : [],
    );
    this.#answers = new Map(own.map((answer) => [answer.status.header?.memberId ?? 0n, answer]));
    const voting = own.filter(({ status }) => !status.isLearner).map(({ endpoint }) => endpoint);
    if (voting.length > 0) this.client.setEndpoints(voting);
    const leader = leaderIn(own);
    return members.map((member) => this.#stateOf(member, leader));
  }

  #stateOf({ ID, name, peerURLs, clientURLs, isLearner }: Member, leader: bigint): MemberState {
    return {
      id: ID,
      name,
      peerUrls: peerURLs,
      clientUrls: clientURLs,
      isLearner,
      isRunning: this.#answers.has(ID),
      isLeader: ID === leader,
    };
  }

  async #ask(endpoint: string): Promise<Answer | undefined> {
    let status = valueOf(await this.#askOnce(endpoint));
    if (status === undefined) {
      await pause(SECOND_CHANCE_MS);
      status = valueOf(await this.#askOnce(endpoint));
    }
    return status && { endpoint, status };
  }

  #askOnce(endpoint: string): Promise<Fact<StatusResponse>> {
    const onAbout = (): void => void (this.#isKvorum = true);
    return this.#prober.ask(endpoint, (client, options) =>
      client.maintenance.status(endpoint, { ...options, onAbout }),
    );
  }
}

/** Returns the leader of the highest term. */
function leaderIn(answers: readonly Answer[]): bigint {
  const terms = answers.map(({ status }) => status.raftTerm);
  return answers[terms.indexOf(Math.max(...terms))]?.status.leader ?? 0n;
}
