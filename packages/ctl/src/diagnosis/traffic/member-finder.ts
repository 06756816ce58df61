/**
 * Finds an address for every member, for requests that each member answers for itself. It needs no quorum, and a member
 * that does not respond delays none of the others.
 */
import type { CallOptions, Client, TlsOptions } from "@kvorum/client";
import type { Member } from "@kvorum/proto";
import { tlsOptions } from "../../connection/client-options.ts";
import { commandError } from "../../ctl-error.ts";
import { hexId } from "../../printers/table-data.ts";
import { UNSUPPORTED } from "../../session/error-summary.ts";
import type { Session } from "../../session/session.ts";
import { NOT_STARTED, toAddress, verifyIdentity } from "../collect.ts";
import { EndpointProber, type EndpointView } from "../endpoint-prober.ts";
import { type Missing, type Observation, valueOf } from "../observations.ts";
import { Prober } from "../prober.ts";
import { timeLimit } from "../../io/pause.ts";

/** How long the configured endpoints have to respond before a member is tried at its advertised URLs. */
const CONFIGURED_GRACE_MS = 1_000;

export type Send<T> = (client: Client, options: CallOptions) => Promise<T>;

export interface Answer<T> {
  readonly member: string;
  readonly result: Observation<T>;
  /** The member's applied index when it was found; 0 if it was not. */
  readonly appliedIndex: number;
  readonly isShadow?: true;
}

export interface FoundMember {
  readonly name: string;
  /** Never rejects. */
  ask<T>(send: Send<T>): Promise<Answer<T>>;
}

const isUp = ({ status }: EndpointView): boolean => "value" in status;

/** Resolves to the first view that passes the test, or to undefined once all have failed it. */
function findFirst(
  views: readonly Promise<EndpointView>[],
  test: (view: EndpointView) => boolean,
): Promise<EndpointView | undefined> {
  return new Promise((resolve, reject) => {
    const tests = views.map(async (pending) => {
      const view = await pending;
      if (test(view)) resolve(view);
    });
    Promise.all(tests).then(() => resolve(undefined), reject);
  });
}

function explain({ missing, advice }: Missing): string {
  return advice === undefined ? missing : `${missing}; ${advice}`;
}

export class MemberFinder {
  readonly #session: Session;
  readonly #prober: Prober;
  readonly #endpoints: EndpointProber;

  constructor(session: Session, tls: TlsOptions | undefined) {
    this.#session = session;
    this.#prober = new Prober(session);
    this.#endpoints = new EndpointProber(session, this.#prober, tls);
  }

  /** Returns the members in the order of their names. Throws CtlError if no endpoint returns the member list. */
  async find(): Promise<readonly FoundMember[]> {
    const probes = new Map<string, Promise<EndpointView>>();
    const probe = (endpoint: string): Promise<EndpointView> =>
      probes.getOrInsertComputed(toAddress(endpoint), () => this.#prober.requestStatus(endpoint));
    const configured = this.#session.endpoints.map(probe);
    const { members, clusterId } = await this.#listMembers(configured);
    const grace = timeLimit(CONFIGURED_GRACE_MS);
    const locate = async (member: Member): Promise<EndpointView> => {
      const verify = async (view: Promise<EndpointView>): Promise<EndpointView> =>
        verifyIdentity(await view, member, clusterId);
      const direct = configured.map(verify);
      const early = await Promise.race([findFirst(direct, isUp), grace]);
      if (early !== undefined) return early;
      const advertised = member.clientURLs.map((url) => verify(probe(url)));
      const found = await findFirst([...direct, ...advertised], isUp);
      return found ?? advertised[0] ?? NOT_STARTED;
    };
    return members
      .map((member): FoundMember => {
        const [name, view] = [member.name || hexId(member.ID), locate(member)];
        return { name, ask: async (send) => this.#ask(name, await view, send) };
      })
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  async askAll<T>(send: Send<T>): Promise<readonly Answer<T>[]> {
    return askEach(await this.find(), send);
  }

  /** Prefers the list of a member that has a leader, because the others may have missed changes. */
  async #listMembers(
    configured: readonly Promise<EndpointView>[],
  ): Promise<{ readonly members: readonly Member[]; readonly clusterId: bigint }> {
    const hasLeader = ({ status }: EndpointView): boolean => (valueOf(status)?.leader ?? 0n) !== 0n;
    const preferred = await findFirst(configured, hasLeader);
    const failures = new Map<string, string>();
    for (const pending of [preferred, ...configured]) {
      const view = await pending;
      if (view === undefined || failures.has(view.endpoint)) continue;
      const { status } = view;
      const list = "missing" in status ? status : await this.#endpoints.listMembers(view);
      const clusterId = valueOf(status)?.header?.clusterId ?? 0n;
      if ("value" in list) return { members: list.value, clusterId };
      failures.set(view.endpoint, `${view.endpoint}: ${explain(list)}`);
    }
    const reasons = [...failures.values()].join("; ");
    throw commandError(`cannot list the members: ${reasons}`);
  }

  async #ask<T>(member: string, view: EndpointView, send: Send<T>): Promise<Answer<T>> {
    const { endpoint, status, about } = view;
    if ("missing" in status) {
      return { member, result: { missing: explain(status) }, appliedIndex: 0 };
    }
    const { raftAppliedIndex: appliedIndex, version } = status.value;
    const result = await this.#prober.probe(endpoint, send);
    if ("value" in result) {
      const { isShadow = false, name = member } = about?.migration ?? {};
      return { member: name, result, appliedIndex, ...(isShadow && { isShadow }) };
    }
    const release = about === undefined ? `etcd ${version}` : `Kvorum ${about.version}`;
    const failure: Missing =
      result.missing === UNSUPPORTED
        ? { missing: `it runs ${release}, which does not support this`, kind: "unsupported" }
        : { missing: explain(result) };
    return { member, result: failure, appliedIndex };
  }
}

export function askEach<T>(
  members: readonly FoundMember[],
  send: Send<T>,
): Promise<readonly Answer<T>[]> {
  return Promise.all(members.map((member) => member.ask(send)));
}

export async function openMemberFinder(session: Session): Promise<MemberFinder> {
  return new MemberFinder(session, await tlsOptions(session.flags));
}

export interface MemberFailure {
  readonly member: string;
  readonly reason: string;
}

export function failuresOf(answers: readonly Answer<unknown>[]): readonly MemberFailure[] {
  return answers.flatMap(({ member, result }) =>
    "missing" in result ? [{ member, reason: result.missing }] : [],
  );
}

export function responsesOf<T>(
  answers: readonly Answer<T>[],
): readonly { readonly member: string; readonly response: T }[] {
  return answers.flatMap(({ member, result }) =>
    "value" in result ? [{ member, response: result.value }] : [],
  );
}
