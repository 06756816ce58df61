/** The members of a cluster as the replacement of one needs to know them: who votes, and who runs. */
import { setTimeout as pause } from "node:timers/promises";
import type { Client } from "@kvorum/client";
import type { Member, StatusResponse } from "@kvorum/proto";
import { type Fact, valueOf } from "../../../diagnosis/observations.ts";
import { Prober } from "../../../diagnosis/prober.ts";
import type { Session } from "../../../session/session.ts";

export interface MemberState {
  readonly id: bigint;
  /** Empty until it has started for the first time. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
  /** True if it answers at one of the known endpoints. */
  readonly isRunning: boolean;
  readonly isLeader: boolean;
}

interface Answer {
  readonly endpoint: string;
  readonly status: StatusResponse;
}

/** A busy member gets a second chance, because a member that is taken for dead may be removed. */
const SECOND_CHANCE_MS = 500;

export class ClusterView {
  /** Its calls go to all voting members that answer, so the loss of one does not end the work. */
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

  /** The name of the members' program. */
  get program(): "kvorum" | "etcd" {
    return this.#isKvorum ? "kvorum" : "etcd";
  }

  endpointOf(id: bigint): string | undefined {
    return this.#answers.get(id)?.endpoint;
  }

  /** The members as a quorum knows them. */
  async read(): Promise<readonly MemberState[]> {
    const { endpoints, call } = this.#session;
    const { header, members } = await call((options) => this.client.cluster.memberList(options));
    const urls = new Set([...endpoints, ...members.flatMap(({ clientURLs }) => clientURLs)]);
    const answers = await Promise.all([...urls].map((endpoint) => this.#ask(endpoint)));
    // An address that a member announces may lead to another cluster from here, such as http://localhost:2379.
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

/** The leader of the newest term. */
function leaderIn(answers: readonly Answer[]): bigint {
  const terms = answers.map(({ status }) => status.raftTerm);
  return answers[terms.indexOf(Math.max(...terms))]?.status.leader ?? 0n;
}
