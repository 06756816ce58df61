/** Validates the steps of a live restore and proposes them. */
import {
  EtcdError,
  GrpcCode,
  RESTORE_BUMP_MIN,
  type RestoreContents,
  RestoreRequest,
  RestoreResponse,
  RestoreResponse_Phase,
} from "@kvorum/proto";
import { describeAccounts } from "../../../store/auth/account-digests.ts";
import { ROOT } from "../../../store/auth/auth-store.ts";
import { keyToBytes } from "../../../base/lib/bytes.ts";
import type { Caller, GetCaller } from "../../../store/auth/caller.ts";
import { describeRevivedAccess } from "../../../store/auth/revived-access.ts";
import { failedPrecondition, invalidArgument } from "../../../base/lib/status-errors.ts";
import { hasDigest } from "../../../store/snapshot-file/digest.ts";
import type { Transport } from "../../../member/interfaces.ts";
import type { StateMachine } from "../../../store/state/state-machine.ts";
import type { LiveRestorer } from "./live-restorer.ts";
import type { RestoreSpace } from "./restore-space.ts";
import type { ServiceOptions } from "../../../member/services/service-options.ts";

export interface RestoreServiceOptions extends ServiceOptions {
  readonly memberId: bigint;
  readonly transport: Pick<Transport, "activeSince">;
  readonly space: Pick<RestoreSpace, "checkMembers">;
  readonly restorer: Pick<LiveRestorer, "abortReason" | "readAccounts">;
  readonly canRequeueWaiters: () => boolean;
  readonly requestBytesMax: number;
}

const ID = /^[0-9a-f]{16}$/;
const CHUNK_BYTES_MAX = 256 * 1024;
const CHUNKS_MAX = 2 ** 22;
/** Leaves room for the cluster's own revision and later restores within the safe integers. */
const REVISION_MAX = 2 ** 50;

/** Describes what a restore by `caller` could revert. `adoptCluster` decides which users and roles are kept. */
function describeContents(
  { auth, purges, store }: Pick<StateMachine, "auth" | "purges" | "store">,
  caller: string,
): RestoreContents {
  return {
    ...describeAccounts(auth),
    keptUsers: auth.userNames.filter((name) => name === ROOT || name === caller),
    keptRoles: auth.roleNames.filter((name) => name === ROOT),
    purges: purges.known(store.currentRevision).map(({ start, end = "\0", revision }) => ({
      key: keyToBytes(start),
      rangeEnd: keyToBytes(end),
      revision,
    })),
  };
}

export class RestoreService {
  readonly #options: RestoreServiceOptions;

  constructor(options: RestoreServiceOptions) {
    this.#options = options;
  }

  /** Requires the root role, which is checked again when the entry is applied. */
  async step(request: RestoreRequest, getCaller: GetCaller): Promise<RestoreResponse> {
    const { state, proposals } = this.#options;
    const step = this.#validate(request);
    if (step === undefined) return this.#describe(request, getCaller);
    const { id, begin, chunk, commit } = step;
    const space = begin && (await this.#options.space.checkMembers(begin.totalBytes));
    const { abortReason } = this.#options.restorer;
    if (chunk !== undefined && abortReason !== undefined && id === state.restores.record.id) {
      throw failedPrecondition(abortReason);
    }
    const isUndecided = commit !== undefined && !commit.keepUsers && !commit.restoreUsers;
    const caller = isUndecided ? await this.#refuseRevivedAccess(id, getCaller) : getCaller();
    const response = await proposals.submit("liveRestore", step, caller);
    return this.#withPending(RestoreResponse.create({ ...response, space }));
  }

  async #describe({ id, preview }: RestoreRequest, getCaller: GetCaller): Promise<RestoreResponse> {
    const { state, reads } = this.#options;
    await reads.wait();
    const totalBytes = preview?.totalBytes ?? 0;
    const space = totalBytes > 0 ? await this.#options.space.checkMembers(totalBytes) : undefined;
    const contents = preview && describeContents(state, getCaller().user);
    const response = state.restores.describe(id);
    return this.#withPending(RestoreResponse.create({ ...response, space, contents }));
  }

  /** Returns undefined if the request has no step. */
  #validate(request: RestoreRequest): RestoreRequest | undefined {
    const { id, begin, chunk, prepare, commit, abort, prepared, abortReason } = request;
    const count = [begin, chunk, prepare, commit, abort].filter(Boolean).length;
    if (!ID.test(id)) {
      throw invalidArgument("the restore ID must be 16 lowercase hexadecimal digits");
    }
    if (count > 1 || prepared !== undefined) {
      throw invalidArgument("a request must have at most one step");
    }
    if (abortReason !== "") throw invalidArgument("only a member can give a reason for an abort");
    if (count > 0 && request.preview !== undefined) {
      throw invalidArgument("a preview must not have a step");
    }
    if (commit?.keepUsers === true && commit.restoreUsers) {
      throw invalidArgument("a commit cannot have both keep_users and restore_users");
    }
    if (commit !== undefined) {
      this.#checkBump(commit.revisionMin, commit.bump);
      return {
        ...request,
        commit: { ...commit, requeuesWaiters: this.#options.canRequeueWaiters() },
      };
    }
    if (begin === undefined) return count === 0 ? undefined : request;
    const { totalBytes } = begin;
    const chunkBytes = Math.min(CHUNK_BYTES_MAX, Math.ceil(this.#options.requestBytesMax / 2));
    if (!hasDigest(totalBytes) || totalBytes > chunkBytes * CHUNKS_MAX) {
      throw invalidArgument(`${totalBytes} bytes is not the size of a snapshot file with a digest`);
    }
    return RestoreRequest.create({ id, begin: { totalBytes, chunkBytes } });
  }

  #checkBump(revisionMin: number, bump: number): void {
    if (bump < RESTORE_BUMP_MIN)
      throw invalidArgument(`the revision bump must be at least ${RESTORE_BUMP_MIN}`);
    if (Math.max(revisionMin, this.#options.state.store.currentRevision) + bump > REVISION_MAX) {
      throw invalidArgument(`the bumped revision must not exceed ${REVISION_MAX}`);
    }
  }

  /**
   * Returns the caller at the auth revision that was compared. Applying the commit therefore fails if access is revoked in
   * the meantime.
   */
  async #refuseRevivedAccess(id: string, getCaller: GetCaller): Promise<Caller> {
    const { state, restorer } = this.#options;
    // A repeated commit must still learn the outcome of the first.
    if (id !== state.restores.record.id) return getCaller();
    state.restores.checkPrepared();
    const restored = await restorer.readAccounts();
    if (restored === undefined) {
      throw new EtcdError(GrpcCode.Unavailable, "this member has not prepared the restore yet");
    }
    const caller = getCaller();
    const revived = describeRevivedAccess(describeContents(state, caller.user), restored);
    if (revived !== undefined) {
      throw failedPrecondition(
        `${revived}; choose the cluster's users with --keep-users (keep_users in the RPC), or the backup's with --restore-users (restore_users)`,
      );
    }
    // Another system may sign tokens for a future revision.
    return { ...caller, authRevision: Math.min(caller.authRevision, state.auth.revision) };
  }

  #withPending(response: RestoreResponse): RestoreResponse {
    const { state, memberId, transport } = this.#options;
    if (response.phase !== RestoreResponse_Phase.PREPARING) return response;
    const pendingMemberIds = state.cluster
      .members()
      .map(({ id }) => id)
      .filter((id) => id === memberId || transport.activeSince(id) !== undefined)
      .filter((id) => !response.prepared.some((report) => report.memberId === id));
    return RestoreResponse.create({ ...response, pendingMemberIds });
  }
}
