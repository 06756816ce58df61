/** Creates, lists and revokes invitations. */
import {
  EtcdError,
  GrpcCode,
  hideEndpointPasswords,
  InvitationChange,
  type InvitationCreateRequest,
  InvitationCreateResponse,
  type InvitationInfo,
} from "@kvorum/proto";
import { invalidArgument } from "../../base/lib/status-errors.ts";
import type { GetCaller } from "../../store/auth/caller.ts";
import {
  getStatus,
  type InvitationStatus,
  listStatuses,
  markerId,
} from "../../store/state/invitation-status.ts";
import { hashSecret } from "../../store/state/invitations.ts";
import { encodeJoinToken, type JoinToken } from "../../base/lib/join-token.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import { AdmissionService, type AdmissionServiceOptions, checkName } from "./admission-service.ts";
import { quoteInput } from "../../base/lib/value-error.ts";
import { getMemberName } from "../../store/state/member-names.ts";

const TTL_SECONDS = 60 * 60;
const TTL_SECONDS_MAX = 30 * 24 * 60 * 60;
const ID_BYTES = 6;

/** Creates the credentials of a `JoinToken`, valid until the invitation expires. */
export type IssueCredentials = (invitation: {
  readonly id: string;
  readonly expiresMs: number;
}) => Promise<Pick<JoinToken, "secret" | "caFingerprint" | "certificate">>;

export class InvitationService {
  readonly admissions: AdmissionService;
  readonly #options: AdmissionServiceOptions;

  constructor(options: AdmissionServiceOptions) {
    this.#options = options;
    this.admissions = new AdmissionService(options);
  }

  /** Requires the root role, which is checked when the entry is applied. */
  async create(
    { name: requestedName, ttl, peerUrls, readReplica }: InvitationCreateRequest,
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
    checkName(name, this.#options.state);
    const nowMs = Math.floor(env.clock.wallMs());
    const expires = nowMs + (ttl === 0 ? TTL_SECONDS : ttl) * 1000;
    const id = Buffer.from(env.random.bytes(ID_BYTES)).toString("hex");
    const credentials = await issue({ id, expiresMs: expires });
    const secretHash = hashSecret(credentials.secret);
    const time = this.#options.state.invitations.discardTime(nowMs);
    const change = InvitationChange.create({ id, name, expires, time, secretHash, readReplica });
    const { header } = await proposals.submit("invitation", change, getCaller());
    const token = encodeJoinToken({
      endpoints: this.#endpoints().map(hideEndpointPasswords),
      clusterId: identity.clusterId,
      invitation: id,
      expiresMs: expires,
      name,
      peerUrls,
      isReadReplica: readReplica,
      ...credentials,
    });
    return InvitationCreateResponse.create({ header, token, name, expires, id, readReplica });
  }

  async list(): Promise<InvitationInfo[]> {
    const { reads, state, env } = this.#options;
    await reads.wait();
    return listStatuses(state.invitations, env.clock.wallMs()).map((status) => {
      const { id, record } = status;
      const state = this.#getState(status);
      const memberId = state === "used" ? (record.memberId ?? 0n) : 0n;
      const readReplica = record.isReadReplica === true;
      return { id, name: record.name, expires: record.expiresMs, state, memberId, readReplica };
    });
  }

  /** Returns the IDs that were pending. Changes nothing if an ID is unknown. */
  async revoke(ids: readonly string[], getCaller: GetCaller): Promise<string[]> {
    const { reads, state, env, identity, proposals } = this.#options;
    await reads.wait();
    const nowMs = env.clock.wallMs();
    const time = state.invitations.discardTime(nowMs);
    const statuses = [...new Set(ids)].map((id) => {
      const status = getStatus(state.invitations, id, nowMs);
      if (status !== undefined) return status;
      throw new EtcdError(
        GrpcCode.NotFound,
        `unknown invitation ${quoteInput(id)}: find its ID with kvorumctl member invitation list`,
      );
    });
    const pending = statuses.filter((status) => this.#getState(status) === "pending");
    for (const { record } of pending) {
      const change = { time, memberId: identity.memberId, expires: record.expiresMs };
      // The first entry fails if a concurrent join has redeemed the invitation.
      const redemption = record.memberId === undefined ? [record.id] : [];
      for (const id of [...redemption, markerId(record.id, "revoked")]) {
        await proposals.submit(
          "invitation",
          InvitationChange.create({ ...change, id }),
          getCaller(),
        );
      }
    }
    return pending.map(({ id }) => id);
  }

  /** A join that redeemed the invitation but failed to add its member can be retried, so the invitation is not used up. */
  #getState({ state, record }: InvitationStatus): InvitationStatus["state"] {
    const {
      state: { cluster },
      env,
    } = this.#options;
    const { memberId = 0n, expiresMs } = record;
    if (state !== "used" || cluster.member(memberId) !== undefined || cluster.isRemoved(memberId)) {
      return state;
    }
    return expiresMs < env.clock.wallMs() ? "expired" : "pending";
  }

  /** Returns the next name of the form m1, m2, … that no member or pending invitation uses. */
  #nextUnusedName(): string {
    const { cluster, invitations } = this.#options.state;
    const nowMs = this.#options.env.clock.wallMs();
    const pending = invitations.all.filter((item) => {
      return item.memberId === undefined && item.expiresMs > nowMs;
    });
    const names = cluster.members().map((member) => getMemberName(invitations, member));
    const taken = new Set([...names, ...pending.map(({ name }) => name)]);
    let number = cluster.size + 1;
    while (taken.has(`m${number}`)) number += 1;
    return `m${number}`;
  }

  /** Returns the client URLs of all voters, starting with this member's. */
  #endpoints(): string[] {
    const { identity, state } = this.#options;
    const voters = state.cluster.voters().filter(({ clientURLs }) => clientURLs.length > 0);
    const rank = (member: ClusterMember): number => (member.id === identity.memberId ? 0 : 1);
    return voters.sort((a, b) => rank(a) - rank(b)).flatMap(({ clientURLs }) => clientURLs);
  }
}
