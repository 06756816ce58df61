/** Queries all members concurrently for the observations that the checks need. It never modifies the cluster. */
import { parseEndpoint, type TlsOptions } from "@kvorum/client";
import type { AboutMember, Member, StatusResponse } from "@kvorum/proto";
import { MILLISECOND } from "../go/duration.ts";
import type { Session } from "../session/session.ts";
import {
  type ClockReading,
  type ClusterFacts,
  type Fact,
  type MemberFacts,
  NOTHING_COMMON,
  NOTHING_DEEP,
  valueOf,
} from "./observations.ts";
import { metricsIn, type Page, readPage } from "./member-http.ts";
import { Prober } from "./prober.ts";
import type { PageReader } from "./deep-observations.ts";
import { tlsOptions } from "../connection/client-options.ts";

interface Answer {
  readonly endpoint: string;
  readonly status: Fact<StatusResponse>;
  readonly about: AboutMember | undefined;
}

const addressOf = (endpoint: string): string => parseEndpoint(endpoint, false).target;

export class Collector {
  readonly #session: Session;
  readonly #prober: Prober;
  readonly #pages: PageReader;

  constructor(session: Session, tls: TlsOptions | undefined) {
    this.#session = session;
    this.#prober = new Prober(session);
    const timeoutMs = session.flags.number("command-timeout") / MILLISECOND;
    this.#pages = (endpoint, path) => readPage(endpoint, path, { tls, timeoutMs });
  }

  async collect(): Promise<ClusterFacts> {
    const [list, given] = await Promise.all([
      // Use a serializable read, so that a cluster without a quorum can still be diagnosed.
      this.#prober.ask(undefined, (client, options) =>
        client.cluster.memberList({ ...options, linearizable: false }),
      ),
      Promise.all(this.#session.endpoints.map((endpoint) => this.#ask(endpoint))),
    ]);
    const known = valueOf(list)?.members;
    const now = Date.now();
    if (known === undefined) {
      const members = given.map((answer) => this.#facts(unlisted(answer), answer));
      return { now, members: await Promise.all(members), strangers: [], ...NOTHING_COMMON };
    }
    const sorted = known.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const members = await Promise.all(sorted.map((member) => this.#member(member, given)));
    return { now, members, strangers: strangersIn(given, known), ...NOTHING_COMMON };
  }

  /** Returns the observations of `collect` plus the more expensive ones. */
  async examine(): Promise<ClusterFacts> {
    const { deepFacts } = await import("./deep-observations.ts");
    return deepFacts(await this.collect(), this.#prober, this.#pages);
  }

  async #ask(endpoint: string): Promise<Answer> {
    let about: AboutMember | undefined;
    const onAbout = (answer: AboutMember): void => void (about = answer);
    const status = await this.#prober.ask(endpoint, (client, options) =>
      client.maintenance.status(endpoint, { ...options, onAbout }),
    );
    return { endpoint, status, about };
  }

  /** A member that none of the configured endpoints reaches is probed at its advertised client URLs. */
  async #member(member: Member, given: readonly Answer[]): Promise<MemberFacts> {
    const own = given.find(({ status }) => valueOf(status)?.header?.memberId === member.ID);
    if (own !== undefined) return this.#facts(member, own);
    const answers = await Promise.all(
      member.clientURLs.map((url) => {
        const known = given.find(({ endpoint }) => addressOf(endpoint) === addressOf(url));
        return known === undefined ? this.#ask(url) : Promise.resolve(known);
      }),
    );
    const best = answers.find(({ status }) => "value" in status) ?? answers[0];
    return this.#facts(member, best ?? NOT_STARTED);
  }

  async #facts(
    { ID, name, isLearner, clientURLs }: Member,
    { endpoint, status, about }: Answer,
  ): Promise<MemberFacts> {
    const page = "value" in status ? await this.#pages(endpoint, "/metrics") : status;
    return {
      id: ID,
      name: name || endpoint || ID.toString(16),
      isLearner,
      hasStarted: clientURLs.length > 0,
      clientUrls: clientURLs,
      endpoint,
      status,
      about,
      metrics: metricsIn(page),
      certificateEnd: valueOf(page)?.certificateEnd,
      deep: { ...NOTHING_DEEP, clock: clockOf(page) },
    };
  }
}

function clockOf(page: Fact<Page>): Fact<ClockReading> {
  if ("missing" in page) return page;
  const { clock, asked, answered } = page.value;
  if (clock === undefined) return { missing: "its responses have no Date header" };
  // The Date header is truncated to seconds, and may have been generated at any time between request and
  // response.
  const aheadMs = clock + 500 - (asked + answered) / 2;
  return { value: { aheadMs, errorMs: 500 + (answered - asked) / 2 } };
}

const NOT_STARTED: Answer = {
  endpoint: "",
  status: { missing: "was added and has not started yet" },
  about: undefined,
};

/** Builds a placeholder for the member at an endpoint when the member list is unavailable. */
function unlisted({ endpoint, status }: Answer): Member {
  const { header, isLearner = false } = valueOf(status) ?? {};
  const ID = header?.memberId ?? 0n;
  return { ID, name: "", isLearner, clientURLs: [endpoint], peerURLs: [] };
}

function strangersIn(
  given: readonly Answer[],
  members: readonly Member[],
): ClusterFacts["strangers"] {
  const ids = new Set(members.map(({ ID }) => ID));
  const addresses = new Set(members.flatMap(({ clientURLs }) => clientURLs.map(addressOf)));
  return given.flatMap(({ endpoint, status }) => {
    if ("missing" in status) {
      return addresses.has(addressOf(endpoint)) ? [] : [{ endpoint, problem: status.missing }];
    }
    const isOurs = ids.has(status.value.header?.memberId ?? 0n);
    return isOurs ? [] : [{ endpoint, problem: "belongs to another cluster" }];
  });
}

export async function openCollector(session: Session): Promise<Collector> {
  return new Collector(session, await tlsOptions(session.flags));
}
