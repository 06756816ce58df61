/**
 * Checks the invitations of joining members, records their joins, and withdraws those that cannot start.
 * `joining-members.ts` changes the membership.
 */
import {
  areSameUrls,
  EtcdError,
  EtcdErrors,
  findSharedUrl,
  InvitationChange,
  type JoinRequest,
  JoinResponse,
  type SettingFile,
  withScheme,
} from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import { MEMBER } from "../../store/auth/caller.ts";
import type { Env } from "../../base/env/env.ts";
import { formatTimestamp } from "../../base/env/timestamp.ts";
import { failedPrecondition, invalidArgument } from "../../base/lib/status-errors.ts";
import {
  getStatus,
  type InvitationStatus,
  markerId,
  UNINVITED_ID_PREFIX,
} from "../../store/state/invitation-status.ts";
import type { JoiningMembers } from "./joining-members.ts";
import { alreadyUsedError, type Invitation, matchesSecret } from "../../store/state/invitations.ts";
import { parseUrlList } from "../../base/lib/member-url.ts";
import { ValueError, quoteInput } from "../../base/lib/value-error.ts";
import { formatId, isPlainLearner, type ClusterMember } from "../../store/membership/member.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { Identity } from "../../member/member-options.ts";
import type { ServiceOptions } from "../../member/services/service-options.ts";
import type { MembershipService } from "../../member/services/membership-service.ts";
import { JoinRefusals } from "../../base/lib/join-refusals.ts";

/** The name is used in `--initial-cluster` and in a path. */
const NAME_PATTERN = /^[\w][\w.-]*$/;
/** The maximum clock skew. Certificates and leases are unreliable beyond it. */
const CLOCK_SKEW_MS_MAX = 10 * 60 * 1000;

/** The daemon's part in admitting a member. */
export interface AdmissionConfig {
  /** True if neither clients nor members need a certificate. If auth is also disabled, joining needs no invitation. */
  readonly isOpen: boolean;
  /**
   * Called after the invitation is verified and before the membership changes. Rejects if the request is invalid or no
   * signer is reachable. The result is called once the learner is added, and returns the files that it needs.
   */
  prepareFiles(request: JoinRequest): Promise<(memberId: bigint) => Promise<SettingFile[]>>;
}

export interface AdmissionServiceOptions extends ServiceOptions {
  readonly identity: Identity;
  readonly membership: MembershipService;
  readonly joining: JoiningMembers;
  readonly env: Pick<Env, "clock" | "random">;
}

/** An authenticated join request. */
interface Applicant {
  readonly peerURLs: string[];
  /** Undefined if the cluster requires no invitation. */
  readonly invitation: InvitationStatus | undefined;
  /** Undefined on the first attempt without an invitation. */
  readonly record: Invitation | undefined;
  /** The learner that an earlier attempt from the same host added. It has not started. */
  readonly learner: ClusterMember | undefined;
}

export class AdmissionService {
  readonly #options: AdmissionServiceOptions;

  constructor(options: AdmissionServiceOptions) {
    this.#options = options;
  }

  async preflight(request: JoinRequest, config: AdmissionConfig): Promise<string[]> {
    await this.#options.reads.wait();
    return this.#verify(request, config).peerURLs;
  }

  /** Adds a learner, or returns the one added by an earlier attempt from the same host. */
  async join(request: JoinRequest, config: AdmissionConfig): Promise<JoinResponse> {
    await this.preflight(request, config);
    const createFiles = await config.prepareFiles(request);
    // The invitation may have been used or revoked in the meantime.
    const applicant = this.#verify(request, config);
    const memberId = applicant.learner?.id ?? (await this.#admit(request, applicant));
    try {
      const files = await createFiles(memberId);
      const members = await this.#options.membership.memberList(false);
      return JoinResponse.create({ memberId, members, files });
    } catch (error) {
      // If this fails too, the joining member's retry finds the learner, or `--join-timeout` removes it.
      await this.withdraw(request, config).catch(() => undefined);
      throw error;
    }
  }

  /** Removes the learner that this request added, if there is one, and reopens its invitation. */
  async withdraw(request: JoinRequest, config: AdmissionConfig): Promise<void> {
    const { reads, state, membership } = this.#options;
    await reads.wait();
    const { invitation, record, learner } = this.#authenticate(request, config);
    if (record === undefined || learner === undefined) return;
    // The operator's own learner stays, and the next attempt finds it.
    if (state.invitations.get(markerId(record.id, "adopted")) !== undefined) return;
    if (!learner.isLearner) throw alreadyUsedError();
    await membership.memberRemove(learner.id);
    if (invitation?.nextRecordId === undefined) return;
    const { name, expiresMs: expires, secretHash } = record;
    const readReplica = record.isReadReplica === true;
    await this.#submit({ id: invitation.nextRecordId, name, expires, secretHash, readReplica });
  }

  /**
   * Has the leader promote or remove a learner that `--auto-join` has authenticated. The record is the first to be
   * discarded once the join has ended, so that replacements cannot use up the limit on invitations.
   */
  recordAutoJoin(memberId: bigint, name: string): Promise<void> {
    return this.#submit({
      id: UNINVITED_ID_PREFIX + formatId(memberId),
      name,
      memberId,
      expires: 0,
    });
  }

  #verify(request: JoinRequest, config: AdmissionConfig): Applicant {
    const { env, state } = this.#options;
    const nowMs = env.clock.wallMs();
    checkClock(request.time, nowMs);
    const applicant = this.#authenticate(request, config);
    const { invitation, learner, peerURLs } = applicant;
    if (invitation !== undefined && invitation.record.expiresMs < nowMs) {
      throw expiredError(invitation.record);
    }
    checkName(request.name, state);
    checkPeerTls(peerURLs, state);
    const added = learner ?? findUnstartedLearner(state, peerURLs);
    checkRole(request, invitation?.record, added);
    if (added === undefined) this.#checkUrls(peerURLs);
    return applicant;
  }

  #authenticate(request: JoinRequest, { isOpen }: AdmissionConfig): Applicant {
    const { cluster } = this.#options.state;
    const invitation = this.#findInvitation(request, isOpen);
    if (invitation?.state === "revoked") {
      throw failedPrecondition(
        `${JoinRefusals.revoked}: create a new one with kvorumctl member invite`,
      );
    }
    const peerURLs = this.#parsePeerUrls(request.peerUrls);
    const record = invitation?.record ?? this.#findEarlierJoin(peerURLs);
    const memberId = record?.memberId ?? 0n;
    if (cluster.isRemoved(memberId)) throw alreadyUsedError();
    const learner = cluster.member(memberId);
    if (
      learner !== undefined &&
      (learner.name !== "" || !areSameUrls(learner.peerURLs, peerURLs))
    ) {
      throw alreadyUsedError();
    }
    return { peerURLs, invitation, record, learner };
  }

  async #admit(
    { name, readReplica }: JoinRequest,
    { record, peerURLs }: Applicant,
  ): Promise<bigint> {
    const { env, identity, joining, membership, state } = this.#options;
    const unstarted = findUnstartedLearner(state, peerURLs);
    // An earlier attempt may have used the invitation but failed to add the member. If so, reuse the ID it recorded.
    const memberId = unstarted?.id ?? record?.memberId ?? membership.newId(peerURLs);
    const id = record?.id ?? UNINVITED_ID_PREFIX + formatId(memberId);
    const expires = record?.expiresMs ?? Math.floor(env.clock.wallMs());
    const redeem = (): Promise<void> => this.#submit({ id, name, memberId, expires });
    if (unstarted !== undefined) {
      await redeem();
      await this.#submit({ id: markerId(id, "adopted"), memberId: identity.memberId, expires });
      return memberId;
    }
    try {
      await joining.add({ id: memberId, peerURLs, isReadReplica: readReplica }, redeem);
    } catch (error) {
      const isRedeemed = state.invitations.get(id)?.memberId === memberId;
      const added = isRedeemed ? state.cluster.member(memberId) : undefined;
      if (added === undefined) throw withLearnerLimitHint(state, error);
      // A concurrent join with the same invitation won.
      if (!areSameUrls(added.peerURLs, peerURLs)) throw alreadyUsedError();
    }
    return memberId;
  }

  async #submit(change: Partial<InvitationChange>): Promise<void> {
    const { env, proposals, state } = this.#options;
    const time = state.invitations.discardTime(env.clock.wallMs());
    await proposals.submit("invitation", InvitationChange.create({ ...change, time }), MEMBER);
  }

  /** Checks the request's secret. Returns undefined if it has no invitation and none is required. */
  #findInvitation(request: JoinRequest, isOpen: boolean): InvitationStatus | undefined {
    const { identity, state, env } = this.#options;
    if (request.invitation === "") {
      if (isOpen && !state.auth.isEnabled) return undefined;
      throw failedPrecondition(
        `${JoinRefusals.uninvited}: ` + "create one with kvorumctl member invite",
      );
    }
    if (request.clusterId !== identity.clusterId) {
      throw failedPrecondition(JoinRefusals.otherCluster);
    }
    const status = getStatus(state.invitations, request.invitation, env.clock.wallMs());
    if (status !== undefined && matchesSecret(status.record, request.secret)) return status;
    throw failedPrecondition(`${JoinRefusals.unknown}: create a new one`);
  }

  /** Finds the record of a member that joined without an invitation and is retrying before its first start. */
  #findEarlierJoin(peerURLs: readonly string[]): Invitation | undefined {
    const { cluster, invitations } = this.#options.state;
    return invitations.all.find(({ id, memberId = 0n }) => {
      const member = cluster.member(memberId);
      return (
        id.startsWith(UNINVITED_ID_PREFIX) &&
        member?.name === "" &&
        areSameUrls(member.peerURLs, peerURLs)
      );
    });
  }

  #checkUrls(peerURLs: readonly string[]): void {
    const { state, joining } = this.#options;
    const members = state.cluster.members().filter((member) => !joining.isAbandoned(member));
    for (const { id, name, peerURLs: memberUrls } of members) {
      const shared = findSharedUrl(memberUrls, peerURLs);
      if (shared === undefined) continue;
      throw failedPrecondition(
        `member ${quoteInput(name)} already has the peer URL ${shared}: if that member is lost, ` +
          `run kvorumctl member remove ${formatId(id)} first`,
      );
    }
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

/** `added` is the unstarted member that the joining host would become. */
function checkRole(
  { readReplica }: JoinRequest,
  invitation: Invitation | undefined,
  added: ClusterMember | undefined,
): void {
  if (invitation?.isReadReplica && !readReplica) {
    throw failedPrecondition(`${JoinRefusals.replicaOnly}: start Kvorum with --read-replica`);
  }
  if (added === undefined || readReplica === (added.isReadReplica === true)) return;
  const [role, preposition] = readReplica ? ["learner", "without"] : ["read replica", "with"];
  const id = formatId(added.id);
  throw failedPrecondition(
    `member ${id} at this peer URL was added as a ${role}: join ${preposition} --read-replica, ` +
      `or run kvorumctl member remove ${id} first`,
  );
}

/** One plaintext peer port would let anyone act as a member of a cluster that otherwise uses TLS. */
function checkPeerTls(peerURLs: readonly string[], { cluster }: MembershipState): void {
  const plaintext = peerURLs.find((url) => url.startsWith("http:"));
  const usesTls = cluster
    .voters()
    .every((voter) => voter.peerURLs.every((url) => url.startsWith("https:")));
  if (plaintext === undefined || !usesTls) return;
  throw failedPrecondition(
    `the members use TLS, but the peer URL ${plaintext} does not: use https:// in the peer URLs`,
  );
}

/** Throws an `EtcdError` if a new member cannot have this name. */
export function checkName(name: string, { cluster }: MembershipState): void {
  if (!NAME_PATTERN.test(name)) {
    throw invalidArgument(
      `invalid member name ${quoteInput(name)}: use only letters, digits, ".", "_" and "-"`,
    );
  }
  if (!cluster.members().some((member) => member.name === name)) return;
  throw failedPrecondition(
    `the cluster already has a member named ${quoteInput(name)}: choose another with --name`,
  );
}

function checkClock(remoteMs: number, localMs: number): void {
  const aheadMs = remoteMs - localMs;
  if (Math.abs(aheadMs) <= CLOCK_SKEW_MS_MAX) return;
  const hours = Math.abs(aheadMs) / 3_600_000;
  const skew = hours < 48 ? `${hours.toFixed(1)} hours` : `${Math.round(hours / 24)} days`;
  const direction = aheadMs > 0 ? "ahead of" : "behind";
  throw failedPrecondition(
    `${JoinRefusals.clock} is ${skew} ${direction} the cluster's: correct it, then rerun the command`,
  );
}

function expiredError({ expiresMs }: Invitation): EtcdError {
  return failedPrecondition(
    `${JoinRefusals.expired} at ${formatTimestamp(expiresMs)}: create a new one`,
  );
}

type MembershipState = Pick<StateMachine, "cluster" | "invitations">;

function unstartedLearners({ cluster, invitations }: MembershipState): ClusterMember[] {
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
): ClusterMember | undefined {
  return unstartedLearners(state).find((learner) => areSameUrls(learner.peerURLs, peerURLs));
}

/**
 * If the learner limit is reached, adds the unstarted learner's URL to the error.
 * The joining host may be that learner, started without the peer URL it was added with.
 */
function withLearnerLimitHint(state: MembershipState, error: unknown): unknown {
  const isFull = error instanceof EtcdError && error.is(EtcdErrors.tooManyLearners);
  const [waiting] = isFull ? unstartedLearners(state).filter(isPlainLearner) : [];
  if (!isFull || waiting === undefined) return error;
  const urls = waiting.peerURLs.join(",");
  const reason =
    `${error.message}: the cluster is waiting for the learner at ${urls}; ` +
    `if that is this machine, start it with --initial-advertise-peer-urls=${shellQuote(urls)}`;
  return new EtcdError(error.code, reason, { cause: error });
}
