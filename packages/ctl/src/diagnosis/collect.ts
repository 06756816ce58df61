/** Queries all members concurrently for the observations that the checks need. It never modifies the cluster. */
import { parseEndpoint, type TlsOptions } from "@kvorum/client";
import type { Member, ResponseHeader } from "@kvorum/proto";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { Session } from "../session/session.ts";
import {
  type ClockReading,
  type ClusterState,
  isMigrating,
  type Observation,
  type MemberState,
  type Missing,
  NO_CLUSTER_OBSERVATIONS,
  NO_DEEP_OBSERVATIONS,
  NOT_COLLECTED,
  NOT_READY,
  valueOf,
} from "./observations.ts";
import { type CallerCertificate, parseCallerCertificate } from "./caller-certificate.ts";
import { agreement } from "./checks/agreement.ts";
import { isQuotaAtRisk } from "./checks/storage.ts";
import { abortIfCatchingUp } from "./abort-if-catching-up.ts";
import { withAddedNames } from "./added-names.ts";
import { compareRecords } from "./compare-records.ts";
import { EndpointProber, type EndpointView } from "./endpoint-prober.ts";
import { linksFromMetrics } from "./link-metrics.ts";
import { startForeignSurvey } from "./foreign-endpoints.ts";
import { parseMetrics, type Page, readPage } from "./member-http.ts";
import { refuseOldRelease } from "./old-release.ts";
import { Prober } from "./prober.ts";
import { parseSettings } from "./settings.ts";
import { observeSides } from "./sides.ts";
import type { PageReader } from "./deep-observations.ts";
import { tlsOptions } from "../connection/client-options.ts";
import { observeTraffic } from "./traffic/observe-traffic.ts";

interface MemberList {
  readonly members: readonly Member[];
  /** 0n if unknown. */
  readonly clusterId: bigint;
}

interface ProbedMember {
  readonly member: Member;
  readonly view: EndpointView;
  readonly page: Observation<Page>;
  readonly readError: string | undefined;
  readonly traffic?: MemberState["traffic"];
  readonly memberList?: MemberState["memberList"];
  readonly vars?: Observation<Page>;
}

interface ObserveOptions {
  readonly isListed: boolean;
  readonly isDeep: boolean;
  /** Ends the wait for linearizable reads. */
  readonly giveUp?: AbortSignal;
}

const SAMPLES_MAX = 3;

export const toAddress = (endpoint: string): string => parseEndpoint(endpoint, false).target;
const headerOf = ({ status }: EndpointView): ResponseHeader | undefined => valueOf(status)?.header;

export class Collector {
  readonly #session: Session;
  readonly #prober: Prober;
  readonly #endpoints: EndpointProber;
  readonly #readPage: PageReader;
  readonly #callerCertificate: CallerCertificate | undefined;

  constructor(session: Session, tls: TlsOptions | undefined) {
    this.#session = session;
    this.#callerCertificate = parseCallerCertificate(tls?.cert);
    this.#prober = new Prober(session);
    this.#endpoints = new EndpointProber(session, this.#prober, tls);
    const timeoutMs = session.flags.milliseconds("command-timeout");
    this.#readPage = (endpoint, path) =>
      path.startsWith("/debug/")
        ? this.#endpoints.readAsUser(endpoint, path)
        : readPage(endpoint, path, { tls, timeoutMs });
  }

  /** Throws CtlError if the password is wrong, or if a member runs a release before 0.9.0. */
  async collect(isDeep = false): Promise<ClusterState> {
    // An election or a membership change may fall between two members' responses, but hardly in every sample.
    for (let samples = 1; ; samples++) {
      const state = await this.#sample(isDeep);
      for (const { name, about } of state.members) refuseOldRelease(name, about);
      const isAgreed = agreement.examine(state).every((result) => "reason" in result);
      if (isAgreed || samples === SAMPLES_MAX) return state;
    }
  }

  async #sample(isDeep: boolean): Promise<ClusterState> {
    const findForeign = startForeignSurvey(this.#session);
    const configured = await Promise.all(
      this.#session.endpoints.map((endpoint) => this.#endpoints.probe(endpoint)),
    );
    checkPassword(configured);
    const list = await this.#listMembers(configured);
    const known = valueOf(list);
    const naming = withAddedNames(known?.members ?? [], this.#session, this.#prober);
    const probed = await Promise.all(
      known === undefined
        ? configured.map((view) =>
            this.#observe(placeholderMember(view), view, { isListed: false, isDeep }),
          )
        : this.#observeListed(known, configured, isDeep),
    );
    const ids = probed.map(({ member }) => member.ID);
    const refreshed = await this.#refreshAfterFailure(probed);
    const views = refreshed.map(({ view }) => view);
    const members = refreshed.map(async (item): Promise<MemberState> => {
      const addedName = (await naming).find(({ ID }) => ID === item.member.ID)?.addedName;
      const state = { ...toMemberState(item, ids), addedName };
      if ("value" in state.status) return state;
      return { ...state, relayed: await this.#endpoints.relay(state.id, views) };
    });
    // The user cannot correct a learned address, and the member list has just replaced it.
    const reportable = configured.filter(
      (view) => this.#session.isLearned?.(view.endpoint) !== true || hasResponded(view),
    );
    return {
      now: Date.now(),
      callerCertificate: this.#callerCertificate,
      members: await Promise.all(members),
      ...("missing" in list && { memberListError: list.missing }),
      unknownEndpoints: known === undefined ? [] : findUnknownEndpoints(reportable, known.members),
      responders: await observeSides(
        [...configured, ...probed.map(({ view }) => view)],
        this.#endpoints,
      ),
      foreignEndpoints: await findForeign([...configured, ...views], known?.clusterId ?? 0n),
      ...NO_CLUSTER_OBSERVATIONS,
    };
  }

  /** Like `collect`, but during a migration also compares what the members' hashes leave out. */
  async collectWithRecords(isDeep = false): Promise<ClusterState> {
    const state = await this.collect(isDeep);
    // The comparison would only wait for a member that is already reported.
    const canCompare = state.members.every(({ readError }) => readError === undefined);
    if (!isMigrating(state) || !canCompare) return state;
    return { ...state, recordFindings: await compareRecords(this.#session, state) };
  }

  async collectDeep(waitsForHash = true): Promise<ClusterState> {
    const { collectDeepObservations } = await import("./deep-observations.ts");
    return collectDeepObservations(
      await this.collectWithRecords(true),
      this.#prober,
      this.#readPage,
      waitsForHash,
    );
  }

  /** Adds the prefixes that fill the quota, if a finding would name them. */
  async addLargestPrefixes(state: ClusterState): Promise<ClusterState> {
    if (!isQuotaAtRisk(state)) return state;
    const { observeLargestPrefixes } = await import("./largest-prefixes.ts");
    return { ...state, largestPrefixes: await observeLargestPrefixes(state, this.#prober) };
  }

  /** Prefers the list of a member that has a leader, because the others may have missed changes. */
  async #listMembers(configured: readonly EndpointView[]): Promise<Observation<MemberList>> {
    const rank = ({ status }: EndpointView): number => Number(valueOf(status)?.leader === 0n);
    const responsive = configured.filter(({ status }) => "value" in status);
    let failure: Missing = { missing: "no member is responding" };
    for (const view of responsive.toSorted((a, b) => rank(a) - rank(b))) {
      const list = await this.#endpoints.listMembers(view);
      const clusterId = headerOf(view)?.clusterId ?? 0n;
      if ("value" in list) return { value: { members: list.value, clusterId } };
      failure = list;
    }
    return failure;
  }

  #observeListed(
    list: MemberList,
    configured: readonly EndpointView[],
    isDeep: boolean,
  ): Promise<ProbedMember>[] {
    const members = list.members.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const views = members.map((member) => this.#locate(member, list, configured));
    return members.map(async (member, i) => {
      const view = await views[i]!;
      const giveUp = abortIfCatchingUp(member.ID, views);
      return this.#observe(member, view, { isListed: true, isDeep, giveUp });
    });
  }

  /** A member that none of the configured endpoints reaches is probed at its advertised client URLs. */
  async #locate(
    member: Member,
    { clusterId }: MemberList,
    configured: readonly EndpointView[],
  ): Promise<EndpointView> {
    const verify = (view: EndpointView): EndpointView => verifyIdentity(view, member, clusterId);
    const direct = configured.map(verify).find(({ status }) => "value" in status);
    if (direct !== undefined) return direct;
    const views = await Promise.all(
      member.clientURLs.map(async (url) => {
        const known = configured.find(({ endpoint }) => toAddress(endpoint) === toAddress(url));
        return verify(known ?? (await this.#endpoints.probe(url)));
      }),
    );
    return views.find(({ status }) => "value" in status) ?? views[0] ?? NOT_STARTED;
  }

  async #observe(
    member: Member,
    view: EndpointView,
    { isListed, isDeep, giveUp }: ObserveOptions,
  ): Promise<ProbedMember> {
    const { endpoint, status, about, local } = view;
    if ("missing" in status) return { member, view, page: status, readError: undefined };
    const fetchPage = async (path: string): Promise<Observation<Page>> =>
      local?.isReady === false ? NOT_READY : this.#readPage(endpoint, path);
    const needsSettings = about === undefined || about.migration !== undefined;
    const [page, vars, read, traffic] = await Promise.all([
      fetchPage("/metrics"),
      needsSettings ? fetchPage("/debug/vars") : NOT_COLLECTED,
      this.#read(view, isListed, giveUp),
      observeTraffic(this.#prober, view, isDeep, giveUp),
    ]);
    return { member, view, page, vars, traffic, ...read };
  }

  async #read(
    view: EndpointView,
    isListed: boolean,
    giveUp: AbortSignal | undefined,
  ): Promise<Pick<ProbedMember, "readError" | "memberList">> {
    const readError = await this.#endpoints.read(view, !isListed, giveUp);
    const { isLearner, isReadReplica } = valueOf(view.status)!;
    const isCurrent = isListed && readError === undefined && (!isLearner || isReadReplica);
    return {
      readError,
      memberList: isCurrent ? await this.#endpoints.listMembers(view) : undefined,
    };
  }

  /** A link is reported as broken only after a few seconds, so a fault that has just begun shows in the second sample. */
  async #refreshAfterFailure(probed: readonly ProbedMember[]): Promise<readonly ProbedMember[]> {
    const hasFailed = ({ view, readError }: ProbedMember): boolean =>
      "missing" in view.status || readError !== undefined;
    if (!probed.some(hasFailed)) return probed;
    return Promise.all(
      probed.map(async (item) => ({ ...item, view: await this.#endpoints.refresh(item.view) })),
    );
  }
}

/** One member may reject a password that has changed without its knowledge, so only a unanimous rejection is final. */
function checkPassword(views: readonly EndpointView[]): void {
  if (views.some(({ status }) => "value" in status)) return;
  for (const { status } of views) {
    if ("missing" in status && status.kind === "wrongPassword") {
      throw new CtlError(ExitCode.badConnection, status.missing);
    }
  }
}

/** Discards a status that came from someone other than `member`. */
export function verifyIdentity(
  view: EndpointView,
  member: Member,
  clusterId: bigint,
): EndpointView {
  const header = headerOf(view);
  if (header === undefined) return view;
  const isOtherCluster = ![clusterId, 0n].includes(header.clusterId) && clusterId !== 0n;
  if (!isOtherCluster && header.memberId === member.ID) return view;
  const { endpoint } = view;
  const status: Missing = isOtherCluster
    ? { missing: `${endpoint} is served by a member of another cluster`, kind: "otherCluster" }
    : { missing: `${endpoint} is served by another member`, kind: "otherMember" };
  return { endpoint, status, about: undefined, ...(isOtherCluster && { isForeign: true }) };
}

function toMemberState(
  { member, view, page, readError, traffic, memberList, vars = NOT_COLLECTED }: ProbedMember,
  ids: readonly bigint[],
): MemberState {
  const { ID, name, isLearner, isReadReplica, clientURLs, peerURLs } = member;
  const { endpoint, status, about, local, rpcError } = view;
  const metrics = parseMetrics(page);
  const peerIds = ids.filter((id) => id !== ID && id !== 0n);
  return {
    id: ID,
    name: name || about?.migration?.name || endpoint || ID.toString(16),
    isLearner,
    isReadReplica,
    hasStarted: clientURLs.length > 0,
    clientUrls: clientURLs,
    peerUrls: peerURLs,
    endpoint,
    status,
    about,
    isReady: local?.isReady ?? true,
    readError,
    rpcError,
    memberList,
    links: about?.peers === undefined ? linksFromMetrics(metrics, peerIds) : { value: about.peers },
    metrics,
    traffic,
    certificateExpiry: valueOf(page)?.certificateExpiry,
    deep: {
      ...NO_DEEP_OBSERVATIONS,
      clock: readClock(page),
      settings: "value" in vars ? parseSettings(vars.value.text) : vars,
    },
  };
}

function readClock(page: Observation<Page>): Observation<ClockReading> {
  if ("missing" in page) return page;
  const { clock, sentAt, receivedAt } = page.value;
  if (clock === undefined) return { missing: "its responses have no Date header" };
  // The Date header is truncated to seconds, and may have been generated at any time between request and response.
  const aheadMs = clock + 500 - (sentAt + receivedAt) / 2;
  return { value: { aheadMs, errorMs: 500 + (receivedAt - sentAt) / 2 } };
}

export const NOT_STARTED: EndpointView = {
  endpoint: "",
  status: { missing: "was added and has not started yet" },
  about: undefined,
};

/** Builds a placeholder for the member at an endpoint when the member list is unavailable. */
function placeholderMember({ endpoint, status }: EndpointView): Member {
  const { header, isLearner = false, isReadReplica = false } = valueOf(status) ?? {};
  const ID = header?.memberId ?? 0n;
  return { ID, name: "", isLearner, isReadReplica, clientURLs: [endpoint], peerURLs: [] };
}

/** A failure that comes with advice is a server's rejection of the TLS handshake or the credentials. */
function hasResponded({ status, isForeign }: EndpointView): boolean {
  if ("value" in status || isForeign === true) return true;
  const { advice, kind = "unreachable" } = status;
  return advice !== undefined || !["unreachable", "silent"].includes(kind);
}

function findUnknownEndpoints(
  configured: readonly EndpointView[],
  members: readonly Member[],
): ClusterState["unknownEndpoints"] {
  const ids = new Set(members.map(({ ID }) => ID));
  const addresses = new Set(members.flatMap(({ clientURLs }) => clientURLs.map(toAddress)));
  return configured.flatMap(({ endpoint, status }): ClusterState["unknownEndpoints"] => {
    if ("missing" in status) {
      return addresses.has(toAddress(endpoint)) ? [] : [{ endpoint, problem: status.missing }];
    }
    const isMember = ids.has(status.value.header?.memberId ?? 0n);
    return isMember ? [] : [{ endpoint, problem: "belongs to another cluster", responds: true }];
  });
}

export async function openCollector(session: Session): Promise<Collector> {
  return new Collector(session, await tlsOptions(session.flags));
}

/** Returns a session whose further clients, such as a collector's, use only these endpoints. */
export function withEndpoints(session: Session, endpoints: readonly string[]): Session {
  return {
    ...session,
    endpoints,
    createExtraClient: (overrides) => session.createExtraClient({ endpoints, ...overrides }),
  };
}
