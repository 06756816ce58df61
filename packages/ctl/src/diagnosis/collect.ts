/** Queries all members concurrently for the observations that the checks need. It never modifies the cluster. */
import { parseEndpoint, type TlsOptions } from "@kvorum/client";
import type { MemberDetails, Member, StatusResponse } from "@kvorum/proto";
import { MILLISECOND } from "../go/duration.ts";
import type { Session } from "../session/session.ts";
import {
  type ClockReading,
  type ClusterState,
  type Observation,
  type MemberState,
  NO_CLUSTER_OBSERVATIONS,
  NO_DEEP_OBSERVATIONS,
  valueOf,
} from "./observations.ts";
import { parseMetrics, type Page, readPage } from "./member-http.ts";
import { Prober } from "./prober.ts";
import type { PageReader } from "./deep-observations.ts";
import { tlsOptions } from "../connection/client-options.ts";

interface StatusProbe {
  readonly endpoint: string;
  readonly status: Observation<StatusResponse>;
  readonly about: MemberDetails | undefined;
}

const toAddress = (endpoint: string): string => parseEndpoint(endpoint, false).target;

export class Collector {
  readonly #session: Session;
  readonly #prober: Prober;
  readonly #readPage: PageReader;

  constructor(session: Session, tls: TlsOptions | undefined) {
    this.#session = session;
    this.#prober = new Prober(session);
    const timeoutMs = session.flags.number("command-timeout") / MILLISECOND;
    this.#readPage = (endpoint, path) => readPage(endpoint, path, { tls, timeoutMs });
  }

  async collect(): Promise<ClusterState> {
    const [list, configured] = await Promise.all([
      // Use a serializable read, so that a cluster without a quorum can still be diagnosed.
      this.#prober.probe(undefined, (client, options) =>
        client.cluster.memberList({ ...options, linearizable: false }),
      ),
      Promise.all(this.#session.endpoints.map((endpoint) => this.#probeStatus(endpoint))),
    ]);
    const known = valueOf(list)?.members;
    const now = Date.now();
    if (known === undefined) {
      const members = configured.map((probe) =>
        this.#observeMember(placeholderMember(probe), probe),
      );
      return {
        now,
        members: await Promise.all(members),
        unknownEndpoints: [],
        ...NO_CLUSTER_OBSERVATIONS,
      };
    }
    const sorted = known.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const members = await Promise.all(
      sorted.map((member) => this.#probeMember(member, configured)),
    );
    return {
      now,
      members,
      unknownEndpoints: findUnknownEndpoints(configured, known),
      ...NO_CLUSTER_OBSERVATIONS,
    };
  }

  async collectDeep(): Promise<ClusterState> {
    const { collectDeepObservations } = await import("./deep-observations.ts");
    return collectDeepObservations(await this.collect(), this.#prober, this.#readPage);
  }

  async #probeStatus(endpoint: string): Promise<StatusProbe> {
    let about: MemberDetails | undefined;
    const onAbout = (probe: MemberDetails): void => void (about = probe);
    const status = await this.#prober.probe(endpoint, (client, options) =>
      client.maintenance.status(endpoint, { ...options, onAbout }),
    );
    return { endpoint, status, about };
  }

  /** A member that none of the configured endpoints reaches is probed at its advertised client URLs. */
  async #probeMember(member: Member, configured: readonly StatusProbe[]): Promise<MemberState> {
    const direct = configured.find(({ status }) => valueOf(status)?.header?.memberId === member.ID);
    if (direct !== undefined) return this.#observeMember(member, direct);
    const probes = await Promise.all(
      member.clientURLs.map((url) => {
        const known = configured.find(({ endpoint }) => toAddress(endpoint) === toAddress(url));
        return known === undefined ? this.#probeStatus(url) : Promise.resolve(known);
      }),
    );
    const best = probes.find(({ status }) => "value" in status) ?? probes[0];
    return this.#observeMember(member, best ?? NOT_STARTED);
  }

  async #observeMember(
    { ID, name, isLearner, clientURLs }: Member,
    { endpoint, status, about }: StatusProbe,
  ): Promise<MemberState> {
    const page = "value" in status ? await this.#readPage(endpoint, "/metrics") : status;
    return {
      id: ID,
      name: name || endpoint || ID.toString(16),
      isLearner,
      hasStarted: clientURLs.length > 0,
      clientUrls: clientURLs,
      endpoint,
      status,
      about,
      metrics: parseMetrics(page),
      certificateExpiry: valueOf(page)?.certificateExpiry,
      deep: { ...NO_DEEP_OBSERVATIONS, clock: readClock(page) },
    };
  }
}

function readClock(page: Observation<Page>): Observation<ClockReading> {
  if ("missing" in page) return page;
  const { clock, sentAt, receivedAt } = page.value;
  if (clock === undefined) return { missing: "its responses have no Date header" };
  // The Date header is truncated to seconds, and may have been generated at any time between request and response.
  const aheadMs = clock + 500 - (sentAt + receivedAt) / 2;
  return { value: { aheadMs, errorMs: 500 + (receivedAt - sentAt) / 2 } };
}

const NOT_STARTED: StatusProbe = {
  endpoint: "",
  status: { missing: "was added and has not started yet" },
  about: undefined,
};

/** Builds a placeholder for the member at an endpoint when the member list is unavailable. */
function placeholderMember({ endpoint, status }: StatusProbe): Member {
  const { header, isLearner = false } = valueOf(status) ?? {};
  const ID = header?.memberId ?? 0n;
  return { ID, name: "", isLearner, clientURLs: [endpoint], peerURLs: [] };
}

function findUnknownEndpoints(
  configured: readonly StatusProbe[],
  members: readonly Member[],
): ClusterState["unknownEndpoints"] {
  const ids = new Set(members.map(({ ID }) => ID));
  const addresses = new Set(members.flatMap(({ clientURLs }) => clientURLs.map(toAddress)));
  return configured.flatMap(({ endpoint, status }) => {
    if ("missing" in status) {
      return addresses.has(toAddress(endpoint)) ? [] : [{ endpoint, problem: status.missing }];
    }
    const isMember = ids.has(status.value.header?.memberId ?? 0n);
    return isMember ? [] : [{ endpoint, problem: "belongs to another cluster" }];
  });
}

export async function openCollector(session: Session): Promise<Collector> {
  return new Collector(session, await tlsOptions(session.flags));
}
