/** Creates invitations and admits joining members as learners. `invited-learners.ts` promotes them. */
import {
  EtcdError,
  EtcdErrors,
  GrpcCode,
  InvitationChange,
  type InvitationCreateRequest,
  InvitationCreateResponse,
  type JoinRequest,
  JoinResponse,
  withScheme,
} from "@kvorum/proto";
import { MEMBER, type GetCaller } from "../../auth/caller.ts";
import type { Env } from "../../env/env.ts";
import { formatTimestamp } from "../../env/timestamp.ts";
import {
  alreadyUsedError,
  hashSecret,
  type Invitation,
  matchesSecret,
} from "../../invitation/invitations.ts";
import { encodeJoinToken } from "../../lib/join-token.ts";
import { parseUrlList } from "../../lib/member-url.ts";
import { quote, ValueError } from "../../lib/value-error.ts";
import { formatId, type Member } from "../../membership/member.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { ServiceOptions } from "../member-services.ts";
import type { Identity } from "../member-options.ts";
import type { IssueCredentials } from "../interfaces.ts";
import type { MembershipService } from "./membership-service.ts";

const TTL_SECONDS = 60 * 60;
const TTL_SECONDS_MAX = 30 * 24 * 60 * 60;
const ID_BYTES = 6;
/** The name is used in `--initial-cluster` and in a path. */
const NAME_PATTERN = /^[\w][\w.-]*$/;
/** The ID prefix for the record of a member that joined without an invitation. */
const UNINVITED_ID_PREFIX = "open-";
/** The maximum clock skew. Certificates and leases are unreliable beyond it. */
const CLOCK_SKEW_MS_MAX = 10 * 60 * 1000;

export interface InvitationServiceOptions extends ServiceOptions {
  readonly identity: Identity;
  readonly membership: MembershipService;
  readonly env: Pick<Env, "clock" | "random">;
}

export class InvitationService {
  readonly #options: InvitationServiceOptions;

  constructor(options: InvitationServiceOptions) {
    this.#options = options;
  }

  /** Requires the root role, which is checked when the entry is applied. */
  async create(
    { name: requestedName, ttl }: InvitationCreateRequest,
    issue: IssueCredentials,
    getCaller: GetCaller,
  ): Promise<InvitationCreateResponse> {
    const { env, identity, proposals, reads } = this.#options;
    if (ttl < 0 || ttl > TTL_SECONDS_MAX) {
      throw invalidArgument(
        `invitation TTL must be between 1 second and 30 days, got ${ttl} seconds`,
      );
    }
    await reads.wait();
    const name = requestedName === "" ? this.#nextUnusedName() : requestedName;
    this.#checkName(name);
    const time = Math.floor(env.clock.wallMs());
    const expires = time + (ttl === 0 ? TTL_SECONDS : ttl) * 1000;
    const id = Buffer.from(env.random.bytes(ID_BYTES)).toString("hex");
    const credentials = await issue(expires);
    const secretHash = hashSecret(credentials.secret);
    const change = InvitationChange.create({ id, name, expires, time, secretHash });
    const { header } = await proposals.submit("invitation", change, getCaller());
    const token = encodeJoinToken({
      endpoints: this.#endpoints(),
      clusterId: identity.clusterId,
      invitation: id,
      expiresMs: expires,
      name,
      ...credentials,
    });
    return InvitationCreateResponse.create({ header, token, name, expires });
  }

  /**
   * Adds a learner, or returns the one added by an earlier attempt from the same host. `isOpen` is true if clients need
   * no certificate. In that case anyone can join while authentication is disabled.
   */
  async join(request: JoinRequest, isOpen: boolean): Promise<JoinResponse> {
    const { reads, env, membership } = this.#options;
    await reads.wait();
    const nowMs = env.clock.wallMs();
    checkClock(request.time, nowMs);
    const peerURLs = this.#parsePeerUrls(request.peerUrls);
    const invitation = this.#verifyInvitation(request, isOpen) ?? this.#findEarlierJoin(peerURLs);
    const known = this.#findInvitedMember(invitation);
    if (known === undefined) {
      if (invitation !== undefined && invitation.expiresMs < nowMs) throw expiredError(invitation);
      this.#checkName(request.name);
      if (findUnstartedLearner(this.#options.state, peerURLs) === undefined) {
        this.#checkUrls(peerURLs);
      }
    } else if (known.name !== "" || known.peerURLs.join() !== peerURLs.join()) {
      throw alreadyUsedError();
    }
    const memberId = known?.id ?? (await this.#admit(request.name, invitation, peerURLs));
    return JoinResponse.create({ memberId, members: await membership.memberList(false) });
  }

  async #admit(
    name: string,
    invitation: Invitation | undefined,
    peerURLs: string[],
  ): Promise<bigint> {
    const { env, membership, proposals, state } = this.#options;
    const unstarted = findUnstartedLearner(state, peerURLs);
    // An earlier attempt may have used the invitation but failed to add the member. If so, reuse the ID it recorded.
    const memberId = unstarted?.id ?? invitation?.memberId ?? membership.newId(peerURLs);
    if (unstarted === undefined) {
      withLearnerLimitHint(state, () => membership.checkLearner(memberId, peerURLs));
    }
    const time = Math.floor(env.clock.wallMs());
    const id = invitation?.id ?? UNINVITED_ID_PREFIX + formatId(memberId);
    const change = { id, name, time, memberId, expires: invitation?.expiresMs ?? time };
    await proposals.submit("invitation", InvitationChange.create(change), MEMBER);
    if (unstarted === undefined) await membership.memberAdd(peerURLs, true, memberId);
    return memberId;
  }

  /** Validates the request's invitation. Returns undefined if it has none and none is required. */
  #verifyInvitation(request: JoinRequest, isOpen: boolean): Invitation | undefined {
    const { identity, state } = this.#options;
    if (request.invitation === "") {
      if (isOpen && !state.auth.isEnabled) return undefined;
      throw failedPrecondition(
        "this cluster requires client authentication, so new members need an invitation: " +
          "create one with kvorumctl member invite",
      );
    }
    if (request.clusterId !== identity.clusterId) {
      throw failedPrecondition("the invitation is for a different cluster");
    }
    const invitation = state.invitations.get(request.invitation);
    if (invitation !== undefined && matchesSecret(invitation, request.secret)) return invitation;
    throw failedPrecondition("the invitation is unknown or has been discarded: create a new one");
  }

  /** Finds the record of a member that joined without an invitation and is retrying before its first start. */
  #findEarlierJoin(peerURLs: readonly string[]): Invitation | undefined {
    const { cluster, invitations } = this.#options.state;
    return invitations.all.find(({ id, memberId = 0n }) => {
      const member = cluster.member(memberId);
      return (
        id.startsWith(UNINVITED_ID_PREFIX) &&
        member?.name === "" &&
        member.peerURLs.join() === peerURLs.join()
      );
    });
  }

  /** Returns the member that used this invitation, or undefined if it has not been added yet. */
  #findInvitedMember(invitation: Invitation | undefined): Member | undefined {
    const { cluster } = this.#options.state;
    if (invitation?.memberId === undefined) return undefined;
    if (cluster.isRemoved(invitation.memberId)) throw alreadyUsedError();
    return cluster.member(invitation.memberId);
  }

  #checkUrls(peerURLs: readonly string[]): void {
    for (const { id, name, peerURLs: memberUrls } of this.#options.state.cluster.members()) {
      const shared = memberUrls.find((url) => peerURLs.includes(url));
      if (shared === undefined) continue;
      throw failedPrecondition(
        `member ${quote(name)} already has the peer URL ${shared}: if that member is lost, ` +
          `run kvorumctl member remove ${formatId(id)} first`,
      );
    }
  }

  #checkName(name: string): void {
    if (!NAME_PATTERN.test(name)) {
      throw invalidArgument(
        `invalid member name ${quote(name)}: use only letters, digits, ".", "_" and "-"`,
      );
    }
    if (!this.#names().has(name)) return;
    throw failedPrecondition(
      `the cluster already has a member named ${quote(name)}: choose another with --name`,
    );
  }

  #names(): Set<string> {
    return new Set(this.#options.state.cluster.members().map((member) => member.name));
  }

  /** Returns the next name of the form m1, m2, … that no member or pending invitation uses. */
  #nextUnusedName(): string {
    const { cluster, invitations } = this.#options.state;
    const nowMs = this.#options.env.clock.wallMs();
    const pending = invitations.all.filter((item) => {
      return item.memberId === undefined && item.expiresMs > nowMs;
    });
    const taken = new Set([...this.#names(), ...pending.map((item) => item.name)]);
    let number = cluster.size + 1;
    while (taken.has(`m${number}`)) number += 1;
    return `m${number}`;
  }

  /** Returns the client URLs of all voters, starting with this member's. */
  #endpoints(): string[] {
    const { identity, state } = this.#options;
    const voters = state.cluster.voters().filter(({ clientURLs }) => clientURLs.length > 0);
    const rank = (member: Member): number => (member.id === identity.memberId ? 0 : 1);
    return voters.sort((a, b) => rank(a) - rank(b)).flatMap(({ clientURLs }) => clientURLs);
  }

  /** Parses peer URLs, defaulting to the scheme of this member's peer URL. */
  #parsePeerUrls(requested: readonly string[]): string[] {
    const { identity, state } = this.#options;
    const localUrl = state.cluster.member(identity.memberId)?.peerURLs[0] ?? "";
    const scheme = localUrl.startsWith("https:") ? "https" : "http";
    const urls = requested.map((url) => withScheme(url, scheme));
    try {
      return parseUrlList(urls.join(",")).map(({ text }) => text);
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      throw EtcdError.from(EtcdErrors.memberBadUrls, { cause: error });
    }
  }
}

function checkClock(remoteMs: number, localMs: number): void {
  const aheadMs = remoteMs - localMs;
  if (Math.abs(aheadMs) <= CLOCK_SKEW_MS_MAX) return;
  const hours = Math.abs(aheadMs) / 3_600_000;
  const skew = hours < 48 ? `${hours.toFixed(1)} hours` : `${Math.round(hours / 24)} days`;
  const direction = aheadMs > 0 ? "ahead of" : "behind";
  throw failedPrecondition(
    `the new host's clock is ${skew} ${direction} the cluster's: correct it, then rerun the command`,
  );
}

function expiredError({ expiresMs }: Invitation): EtcdError {
  return failedPrecondition(
    `the invitation expired at ${formatTimestamp(expiresMs)}: create a new one`,
  );
}

function failedPrecondition(reason: string): EtcdError {
  return new EtcdError(GrpcCode.FailedPrecondition, reason);
}

function invalidArgument(reason: string): EtcdError {
  return new EtcdError(GrpcCode.InvalidArgument, reason);
}

type MembershipState = Pick<StateMachine, "cluster" | "invitations">;

function unstartedLearners({ cluster, invitations }: MembershipState): Member[] {
  const isInvited = (id: bigint): boolean =>
    invitations.all.some(({ memberId }) => memberId === id);
  return cluster
    .members()
    .filter(({ id, name, isLearner }) => isLearner && name === "" && !isInvited(id));
}

/**
 * Finds the learner with these peer URLs that was added by `member add` (as in `kvorumctl member replace`) and has not
 * started yet.
 */
function findUnstartedLearner(
  state: MembershipState,
  peerURLs: readonly string[],
): Member | undefined {
  return unstartedLearners(state).find((learner) => learner.peerURLs.join() === peerURLs.join());
}

/**
 * Runs `check` for a joining member. If the learner limit is reached, adds the unstarted learner's URL to the error.
 * The joining host may be that learner, started without the peer URL it was added with.
 */
function withLearnerLimitHint(state: MembershipState, check: () => void): void {
  try {
    check();
  } catch (error) {
    const isFull = error instanceof EtcdError && error.is(EtcdErrors.tooManyLearners);
    const [waiting] = isFull ? unstartedLearners(state) : [];
    if (!isFull || waiting === undefined) throw error;
    const urls = waiting.peerURLs.join(",");
    const reason =
      `${error.message}: the cluster is waiting for the learner at ${urls}; ` +
      `if that is this machine, start it with --initial-advertise-peer-urls=${urls}`;
    throw new EtcdError(error.code, reason, { cause: error });
  }
}
