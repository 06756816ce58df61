import type { Client } from "@kvorum/client";
import type { KeyHolder, MemberDetails, MemberListResponse, StatusResponse } from "@kvorum/proto";
import { tlsOptions } from "../../../connection/client-options.ts";
import { findCatchUp } from "../../../diagnosis/checks/catch-up.ts";
import { EndpointProber } from "../../../diagnosis/endpoint-prober.ts";
import { pollLeaderLinks } from "../../../diagnosis/link-metrics.ts";
import { canRelayReports, isConnectedToLeader, type Witness } from "../../../diagnosis/liveness.ts";
import { parseMetrics, readPage, requestPage } from "../../../diagnosis/member-http.ts";
import { type RelayedReport, valueOf } from "../../../diagnosis/observations.ts";
import { Prober } from "../../../diagnosis/prober.ts";
import { hexId } from "../../../printers/table-data.ts";
import type { Session } from "../../../session/session.ts";
import { type Named, type NamedMember, withAddedNames } from "../../../diagnosis/added-names.ts";
import { FAST_POLL_MS, pause } from "../../../io/pause.ts";

export interface MemberInfo extends Named {
  readonly id: bigint;
  /** Empty until the member first starts. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** True if the member does not vote, so also for a read replica. */
  readonly isLearner: boolean;
  readonly isReadReplica: boolean;
  /** True if the member has applied its log and serves clients, as far as this host can tell. */
  readonly isServing: boolean;
  /** True if the leader is connected to the member; undefined if that cannot be determined from this host. */
  readonly isRunning: boolean | undefined;
  readonly isLeader: boolean;
  /** True if the member holds the CA key, by its own account or else by that of the others. */
  readonly isSigner?: boolean;
  /** Absent if the member does not respond to this host. */
  readonly response?: StatusReply | undefined;
  /** Set only by `withRelayed`. */
  readonly relayed?: RelayedReport | undefined;
  /** Set only by `withRelayed`: true if this host cannot reach the member, and the cluster is too old to relay its report. */
  readonly isOutOfReach?: boolean;
}

export interface StatusReply {
  readonly endpoint: string;
  readonly status: StatusResponse;
  /** Undefined for etcd. */
  readonly details: MemberDetails | undefined;
}

/** The time for a probe in addition to `--dial-timeout`. Every read waits for the members that do not respond. */
const RESPONSE_MS = 1000;

export class ClusterView {
  /** Uses all responsive voters as endpoints, so that losing one does not abort the replacement. */
  readonly client: Client;
  readonly #session: Session;
  readonly #prober: Prober;
  readonly #probeTimeoutMs: number;
  #isKvorum = false;

  constructor(session: Session, prober: Prober = new Prober(session)) {
    this.#session = session;
    this.#prober = prober;
    this.#probeTimeoutMs = Math.min(
      session.flags.milliseconds("dial-timeout") + RESPONSE_MS,
      session.flags.milliseconds("command-timeout"),
    );
    this.client = session.createExtraClient({ onWait: undefined });
  }

  /** The name of the server binary that the members run. */
  get binary(): "kvorum" | "etcd" {
    return this.#isKvorum ? "kvorum" : "etcd";
  }

  /** Reads the member list linearizably and probes each member. */
  async read(): Promise<readonly MemberInfo[]> {
    return this.inspect(
      await this.#session.call((options) => this.client.cluster.memberList(options)),
    );
  }

  /** Probes each member of the list. */
  async inspect({ header, members }: MemberListResponse): Promise<readonly MemberInfo[]> {
    const { endpoints } = this.#session;
    const urls = new Set([...endpoints, ...members.flatMap(({ clientURLs }) => clientURLs)]);
    const probeAll = async (): Promise<readonly StatusReply[]> =>
      (await Promise.all([...urls].map((endpoint) => this.#probe(endpoint))))
        .filter((reply) => reply !== undefined)
        // An advertised URL such as http://localhost:2379 may reach a different cluster from this host.
        .filter(({ status }) => status.header?.clusterId === header?.clusterId)
        .filter((reply) => members.some(({ ID }) => ID === memberIdOf(reply)));
    const naming = withAddedNames(members, this.#session, this.#prober);
    const [first, named] = await Promise.all([probeAll(), naming]);
    // The leader's view matters most, so a busy leader gets a second chance.
    const hasLeader = first.some((reply) => memberIdOf(reply) === findLeader(first));
    const replies = hasLeader ? first : await probeAll();
    const witnesses = await Promise.all(replies.map((reply) => this.#toWitness(reply)));
    const infos = named.map((member) => toMemberInfo(member, replies, witnesses));
    // A voter that lags would let the next linearizable read time out.
    const reports = replies.map(({ details }) => details);
    const voterEndpoints = infos
      .filter(({ id, isLearner }) => !isLearner && findCatchUp(id, reports) === undefined)
      .flatMap((member) => (member.isRunning === true ? (member.response?.endpoint ?? []) : []));
    if (voterEndpoints.length > 0) this.client.setEndpoints(voterEndpoints);
    return infos;
  }

  /** Adds the reports of the running members among `wanted` that do not respond to this host. */
  async withRelayed(
    members: readonly MemberInfo[],
    wanted: readonly MemberInfo[],
  ): Promise<readonly MemberInfo[]> {
    const tls = await tlsOptions(this.#session.flags);
    const prober = new EndpointProber(this.#session, this.#prober, tls);
    const views = members.flatMap(({ response }) =>
      response === undefined ? [] : { endpoint: response.endpoint, about: response.details },
    );
    return Promise.all(
      members.map(async (member) => {
        if (!wanted.includes(member) || member.response !== undefined) return member;
        const relayed = await prober.relay(member.id, views);
        const isOutOfReach =
          relayed === undefined &&
          !canRelayReports(views.map(({ about }) => about)) &&
          !(await this.#isStarting(member));
        return { ...member, relayed, isOutOfReach, isServing: relayed?.isReady === true };
      }),
    );
  }

  /** A member that is still applying its log accepts connections, but does not serve them. */
  async #isStarting({ clientUrls }: MemberInfo): Promise<boolean> {
    const options = { tls: await tlsOptions(this.#session.flags), timeoutMs: this.#probeTimeoutMs };
    const pages = await Promise.all(clientUrls.map((url) => requestPage(url, "/version", options)));
    return pages.some((page) =>
      "value" in page ? page.value.statusCode === 503 : page.kind === "silent",
    );
  }

  async #probe(endpoint: string): Promise<StatusReply | undefined> {
    const view = await this.#prober.requestStatus(endpoint, undefined, this.#probeTimeoutMs);
    const status = valueOf(view.status);
    this.#isKvorum ||= view.about !== undefined;
    return status && { endpoint, status, details: view.about };
  }

  async #toWitness(reply: StatusReply): Promise<Witness> {
    const { endpoint, status, details } = reply;
    const witness = { id: memberIdOf(reply), leader: status.leader };
    if (details?.peers !== undefined) return { ...witness, links: details.peers };
    if (witness.id !== witness.leader) return { ...witness, links: undefined };
    const options = { tls: await tlsOptions(this.#session.flags), timeoutMs: this.#probeTimeoutMs };
    const links = await pollLeaderLinks(
      witness.id,
      async () => valueOf(parseMetrics(await readPage(endpoint, "/metrics", options))),
      () => pause(FAST_POLL_MS),
    );
    return { ...witness, links };
  }
}

const memberIdOf = ({ status }: StatusReply): bigint => status.header?.memberId ?? 0n;

function toMemberInfo(
  { ID, name, addedName, peerURLs, clientURLs, isLearner, isReadReplica }: NamedMember,
  replies: readonly StatusReply[],
  witnesses: readonly Witness[],
): MemberInfo {
  const leader = findLeader(replies);
  const response = replies.find((reply) => memberIdOf(reply) === ID);
  const isKeyHolder = keyHoldersOf(replies).some(({ id }) => id === hexId(ID));
  return {
    id: ID,
    name,
    addedName,
    peerUrls: peerURLs,
    clientUrls: clientURLs,
    isLearner,
    isReadReplica,
    isServing: response !== undefined,
    isRunning: isConnectedToLeader(ID, leader, witnesses),
    isLeader: ID === leader,
    isSigner: response?.details?.pki?.isSigner ?? isKeyHolder,
    response,
  };
}

/** Returns the members, including removed ones, that any responding member knows to have held the CA key. */
export function keyHoldersOf(replies: readonly (StatusReply | undefined)[]): readonly KeyHolder[] {
  return replies.flatMap((reply) => reply?.details?.pki?.keyHolders ?? []);
}

/** Returns the leader of the highest term that has one. An isolated member reports none, whatever its term. */
function findLeader(replies: readonly StatusReply[]): bigint {
  const [newest] = replies
    .filter(({ status }) => status.leader !== 0n)
    .toSorted((a, b) => b.status.raftTerm - a.status.raftTerm);
  return newest?.status.leader ?? 0n;
}
