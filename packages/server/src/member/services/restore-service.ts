/** Validates the steps of a live restore and proposes them. */
import {
  EtcdError,
  GrpcCode,
  RestoreRequest,
  RestoreResponse,
  RestoreResponse_Phase,
} from "@kvorum/proto";
import type { GetCaller } from "../../auth/caller.ts";
import { hasDigest } from "../../backup/digest.ts";
import type { Transport } from "../interfaces.ts";
import type { ServiceOptions } from "../member-services.ts";
import type { LowDiskMonitor } from "../space/low-disk-monitor.ts";

export interface RestoreServiceOptions extends ServiceOptions {
  readonly memberId: bigint;
  readonly transport: Pick<Transport, "activeSince">;
  readonly disk: Pick<LowDiskMonitor, "isLow" | "freeBytes">;
  readonly requestBytesMax: number;
}

const ID = /^[0-9a-f]{16}$/;
const CHUNK_BYTES_MAX = 256 * 1024;
const CHUNKS_MAX = 2 ** 22;
/** A synced watcher waits for the revision after the current one. The compacted revision must exceed that. */
const BUMP_MIN = 2;
/** Leaves room for the cluster's own revision and later restores within the safe integers. */
const REVISION_MAX = 2 ** 50;

function invalid(reason: string): EtcdError {
  return new EtcdError(GrpcCode.InvalidArgument, reason);
}

export class RestoreService {
  readonly #options: RestoreServiceOptions;

  constructor(options: RestoreServiceOptions) {
    this.#options = options;
  }

  /** Requires the root role, which is checked again when the entry is applied. */
  async step(request: RestoreRequest, getCaller: GetCaller): Promise<RestoreResponse> {
    const { state, proposals, reads } = this.#options;
    const step = this.#validate(request);
    if (step !== undefined) {
      return this.#withPending(await proposals.submit("liveRestore", step, getCaller()));
    }
    await reads.wait();
    return this.#withPending(state.restores.describe(request.id));
  }

  /** Returns undefined if the request has no step. */
  #validate(request: RestoreRequest): RestoreRequest | undefined {
    const { id, begin, chunk, prepare, commit, abort, prepared } = request;
    const count = [begin, chunk, prepare, commit, abort].filter(Boolean).length;
    if (!ID.test(id)) throw invalid("the restore ID must be 16 lowercase hexadecimal digits");
    if (count > 1 || prepared !== undefined) throw invalid("a request must have at most one step");
    if (commit !== undefined) this.#checkBump(commit.revisionMin, commit.bump);
    if (chunk !== undefined) this.#checkSpace(0);
    if (begin === undefined) return count === 0 ? undefined : request;
    const { totalBytes } = begin;
    const chunkBytes = Math.min(CHUNK_BYTES_MAX, Math.ceil(this.#options.requestBytesMax / 2));
    if (!hasDigest(totalBytes) || totalBytes > chunkBytes * CHUNKS_MAX) {
      throw invalid(`${totalBytes} bytes is not the size of a snapshot file with a digest`);
    }
    // The staged file and the store that is built from it exist together.
    this.#checkSpace(2 * totalBytes);
    return RestoreRequest.create({ id, begin: { totalBytes, chunkBytes } });
  }

  #checkBump(revisionMin: number, bump: number): void {
    if (bump < BUMP_MIN) throw invalid(`the revision bump must be at least ${BUMP_MIN}`);
    if (Math.max(revisionMin, this.#options.state.store.currentRevision) + bump > REVISION_MAX) {
      throw invalid(`the bumped revision must not exceed ${REVISION_MAX}`);
    }
  }

  #checkSpace(bytes: number): void {
    const { isLow, freeBytes = Infinity } = this.#options.disk;
    if (!isLow && bytes < freeBytes) return;
    throw new EtcdError(
      GrpcCode.FailedPrecondition,
      "a live restore needs free disk space of twice the snapshot's size on every member; free up space",
    );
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
