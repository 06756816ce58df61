/**
 * A member without usable data. It joins a cluster through that cluster's leader, or bootstraps one if every listed
 * member confirms that it is empty.
 *
 * To bootstrap, a member probes twice and sets its claim in between. Of two members that list each other, at least one
 * therefore sees the other's claim or data. The same processes must respond in both rounds, which shows that all were
 * empty at one instant, so that no data can have moved past the probes.
 */
import { sharesUrl } from "@kvorum/proto";
import type { Env } from "../../env/env.ts";
import { toError } from "../../lib/error-code.ts";
import type { BootstrapState } from "../../member/bootstrap/bootstrap.ts";
import { formatId } from "../../membership/member.ts";
import {
  describeProblems,
  listNames,
  type Probed,
  probeMember,
  QUORUM_LOSS_HINT,
} from "./probe-member.ts";
import type {
  AdmitResponse,
  AutoJoinPeers,
  AutoJoinSettings,
  EmptyState,
  ProbeResponse,
} from "./protocol.ts";

/** A cluster that has this member dials it about every second, even if `--initial-cluster` omits all of that cluster. */
const LISTEN_MS = 3_000;
const CONTACT_TTL_MS = 30_000;
const CONTACTS_MAX = 16;

export type Decision =
  | { readonly kind: "wait"; readonly reason: string }
  | { readonly kind: "join"; readonly state: BootstrapState }
  /** The claim stays set until `withdrawClaim`. */
  | { readonly kind: "bootstrap"; readonly voters: number };

export interface ApplicantOptions {
  readonly settings: AutoJoinSettings;
  readonly peers: AutoJoinPeers;
  readonly env: Pick<Env, "clock" | "random">;
  /** The cluster that removed this member, whose data it still holds. */
  readonly removedFrom: bigint | undefined;
}

interface Peer extends Probed {
  /** True if the member has dialed this one as a member of a cluster. */
  readonly isContact?: boolean;
}

function wait(reason: string): Decision {
  return { kind: "wait", reason };
}

export class Applicant {
  readonly #options: ApplicantOptions;
  readonly #processId: string;
  readonly #startMs: number;
  /** When members of a cluster last dialed this one, by their peer URL. */
  readonly #contacts = new Map<string, number>();
  #isClaiming = false;
  #requestId: string | undefined;

  constructor(options: ApplicantOptions) {
    this.#options = options;
    this.#processId = this.#randomId();
    this.#startMs = options.env.clock.monotonicMs();
  }

  describe(): ProbeResponse {
    const { settings, removedFrom } = this.#options;
    return {
      name: settings.name,
      token: settings.token,
      ...(removedFrom === undefined
        ? { empty: this.#emptyState() }
        : { member: { clusterId: formatId(removedFrom), leaderUrls: [] } }),
      ...(this.#requestId !== undefined && { requestId: this.#requestId }),
    };
  }

  recordContact(url: string): void {
    if (this.#contacts.size >= CONTACTS_MAX && !this.#contacts.has(url)) return;
    this.#contacts.set(url, this.#options.env.clock.monotonicMs());
  }

  withdrawClaim(): void {
    this.#isClaiming = false;
  }

  /** Makes one attempt. Never rejects. */
  async decide(): Promise<Decision> {
    const first = await this.#probeAll();
    const withData = first.filter(({ response, isContact }) => response?.member ?? isContact);
    if (withData.length > 0) return this.#join(withData, first);
    const obstacle = this.#findObstacle(first);
    if (obstacle !== undefined) return wait(obstacle);
    this.#isClaiming = true;
    const second = await this.#probeAll();
    const isUnchanged = ({ response }: Probed, position: number): boolean =>
      response?.empty?.isClaiming === false &&
      response.empty.processId === first[position]?.response?.empty?.processId;
    if (second.every(isUnchanged) && this.#contacts.size === 0) {
      const voters = second.filter(({ response }) => response?.empty?.isReadReplica === false);
      return { kind: "bootstrap", voters: voters.length + 1 };
    }
    this.withdrawClaim();
    return wait("waiting for all members to confirm again that they are empty");
  }

  #emptyState(): EmptyState {
    const { listed, mayBootstrap, isReadReplica, restores } = this.#options.settings;
    return {
      processId: this.#processId,
      listed: listed.map(({ name }) => name).sort(),
      mayBootstrap,
      isReadReplica,
      restores,
      isClaiming: this.#isClaiming,
    };
  }

  #probeAll(): Promise<Peer[]> {
    const { settings, env } = this.#options;
    const others = settings.listed.filter(({ name }) => name !== settings.name);
    for (const [url, lastMs] of this.#contacts) {
      if (env.clock.monotonicMs() - lastMs > CONTACT_TTL_MS) this.#contacts.delete(url);
    }
    const isListed = (url: string): boolean =>
      others.some(({ peerURLs }) => sharesUrl(peerURLs, [url]));
    const unlisted = [...this.#contacts.keys()].filter((url) => !isListed(url));
    return Promise.all([
      ...others.map(({ name, peerURLs }) => this.#probe(name, peerURLs)),
      ...unlisted.map(async (url) => ({
        ...(await this.#probe("", [url])),
        name: url,
        isContact: true,
      })),
    ]);
  }

  async #probe(name: string, urls: readonly string[]): Promise<Probed> {
    const probed = await probeMember(this.#options, name, urls);
    if (probed.response?.empty !== undefined) this.#contacts.delete(probed.url!);
    return probed;
  }

  /** Returns why this member must not bootstrap, given that no member has reported data. */
  #findObstacle(others: readonly Probed[]): string | undefined {
    const { settings, env, removedFrom } = this.#options;
    const problems = describeProblems(others);
    if (removedFrom !== undefined) {
      return `waiting for a member of cluster ${formatId(removedFrom)}, which removed this member${problems}`;
    }
    if (!settings.mayBootstrap && !settings.isReadReplica) {
      return `waiting for a running cluster, because --initial-cluster-state is existing${problems}`;
    }
    const silent = others.filter(({ response }) => response?.empty === undefined);
    if (silent.length > 0) {
      return `waiting for ${listNames(silent)} to respond, because a new cluster needs every member to be empty${problems}`;
    }
    const own = this.#emptyState();
    const states = others.map(({ name, response }) => ({ name, ...response!.empty! }));
    const differing = states.find(({ listed }) => listed.join() !== own.listed.join());
    if (differing !== undefined) {
      return `waiting for the same --initial-cluster on all members: ${differing.name} lists ${differing.listed.join(", ")}`;
    }
    const first = chooseBootstrapper([...states, { name: settings.name, ...own }]);
    if (first === undefined) {
      return "waiting for a member that can bootstrap the cluster: it must be a voter, and have --initial-restore-from if any member has";
    }
    if (first !== settings.name) return `waiting for ${first} to bootstrap the cluster`;
    const hasListened = env.clock.monotonicMs() - this.#startMs >= LISTEN_MS;
    return hasListened ? undefined : "checking that no cluster has this member";
  }

  async #join(withData: readonly Probed[], all: readonly Probed[]): Promise<Decision> {
    const { removedFrom, settings } = this.#options;
    const led = withData.flatMap(({ response }) =>
      response?.member?.leaderUrls.length ? [response.member] : [],
    );
    const [target] = led;
    if (target === undefined) return wait(describeNoLeader(withData, all));
    const { clusterId, leaderUrls } = target;
    if (led.some((other) => other.clusterId !== clusterId)) {
      return wait(
        `${listNames(withData)} belong to different clusters: stop those of the wrong one`,
      );
    }
    if (removedFrom !== undefined && formatId(removedFrom) !== clusterId) {
      return wait(
        `the data in ${settings.dataDir} belongs to cluster ${formatId(removedFrom)}, which removed this member, ` +
          `but the others belong to cluster ${clusterId}: empty the directory and restart to join them`,
      );
    }
    let problem = "";
    for (const url of leaderUrls) {
      try {
        return {
          kind: "join",
          state: toBootstrapState(clusterId, await this.#apply(url, clusterId)),
        };
      } catch (error) {
        problem = toError(error).message;
      }
    }
    return wait(
      `waiting for the leader at ${leaderUrls.join(", ")} to admit this member: ${problem}`,
    );
  }

  async #apply(url: string, clusterId: string): Promise<AdmitResponse> {
    const { name, token, peerUrls, isReadReplica } = this.#options.settings;
    const requestId = this.#randomId();
    this.#requestId = requestId;
    try {
      const request = { requestId, name, token, peerUrls, isReadReplica, clusterId };
      return await this.#options.peers.admit(url, request);
    } finally {
      this.#requestId = undefined;
    }
  }

  #randomId(): string {
    return Buffer.from(this.#options.env.random.bytes(16)).toString("hex");
  }
}

/** A StatefulSet updates one pod first, so a single member with `--initial-restore-from` must suffice. */
function chooseBootstrapper(all: readonly (EmptyState & { name: string })[]): string | undefined {
  const isRestore = all.some(({ restores }) => restores);
  return all
    .filter(({ mayBootstrap, restores }) => mayBootstrap && restores === isRestore)
    .map(({ name }) => name)
    .sort()[0];
}

function describeNoLeader(withData: readonly Probed[], all: readonly Probed[]): string {
  const empty = all.filter(({ response }) => response?.empty !== undefined);
  return (
    `waiting for a leader among the members that have data: ${listNames(withData)}${describeProblems(all)}` +
    (empty.length === 0 ? "" : `; also empty: ${listNames(empty)}`) +
    `; ${QUORUM_LOSS_HINT}`
  );
}

function toBootstrapState(clusterId: string, { memberId, members }: AdmitResponse): BootstrapState {
  const remotes = members
    .filter(({ id }) => id !== memberId)
    .map(({ id, peerUrls: peerURLs }) => ({
      id: BigInt(`0x${id}`),
      name: "",
      peerURLs,
      clientURLs: [],
      isLearner: false,
    }));
  return {
    memberId: BigInt(`0x${memberId}`),
    clusterId: BigInt(`0x${clusterId}`),
    entries: [],
    hardState: { term: 0, vote: 0n, commit: 0 },
    remotes,
  };
}
