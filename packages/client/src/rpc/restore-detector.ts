/**
 * Decides from response headers whether a cluster was restored, so that earlier revisions belong to another history. The
 * cluster ID is not enough: etcd keeps it, and so do a live restore and a second restore of one snapshot.
 *
 * 1. Another cluster ID, or a revision or a term that goes back, is certain with any server.
 * 2. A restored member states its restore point. Any earlier position precedes the restore.
 * 3. Where a header states no revision or no term, as etcd's does, a rise that only a restore explains takes its place.
 */
import { getRestorePoint, getRestoreTerm, isTermJump, type ResponseHeader } from "@kvorum/proto";

/** A restore raises the revision by at least this much, if it raises it by itself. */
const BUMP_MIN = 1e9;
/** No cluster commits revisions faster. */
const REVISIONS_PER_MS_MAX = 200;

export type HistoryPosition = Pick<ResponseHeader, "clusterId" | "revision" | "raftTerm">;

export class RestoreDetector {
  #clusterId = 0n;
  #revision = 0;
  /** 0 until a response is recorded. A revision that the application has chosen may precede any restore point. */
  #term = 0;
  #quorumTerm = 0;
  #recordedAt = 0;

  constructor(position?: HistoryPosition) {
    this.record(position);
  }

  /** Like `isRestored`, for a position that another process has saved at `savedAtMs` by the wall clock. */
  static isRestoredSince(
    saved: HistoryPosition,
    savedAtMs: number,
    header: HistoryPosition,
  ): boolean {
    // A later restore has taken its term from a later clock, so elections explain any lower term.
    const elapsedMs = header.raftTerm >= getRestoreTerm(savedAtMs) ? 0 : Infinity;
    return new RestoreDetector(saved).isRestored(header, elapsedMs);
  }

  /** A member that is cut off can raise its own term, so only one that `isInQuorum` shows the cluster's. */
  record(position: HistoryPosition | undefined, isInQuorum = true): void {
    if (position === undefined) return;
    this.#clusterId ||= position.clusterId;
    this.#revision = Math.max(this.#revision, position.revision);
    this.#term = Math.max(this.#term, position.raftTerm);
    if (isInQuorum) this.#quorumTerm = position.raftTerm;
    this.#recordedAt = performance.now();
  }

  /** Reports whether the header of a linearizable response is from another history. Any other may only lag. */
  isRestored(header: HistoryPosition | undefined, elapsedMs: number = this.#elapsedMs): boolean {
    // grpc-proxy makes up the headers that have no cluster ID.
    if (!header?.clusterId) return false;
    const { revision, raftTerm } = header;
    if (this.isOtherCluster(header) || this.isBumped(header, elapsedMs)) return true;
    if (revision < this.#revision || (raftTerm > 0 && raftTerm < this.#quorumTerm)) return true;
    if (this.#term === 0) return false;
    const point = getRestorePoint(header);
    if (this.#revision < point.revision) return true;
    if (point.raftTerm > 0) return this.#term < point.raftTerm;
    return isTermJump(raftTerm, this.#term, elapsedMs);
  }

  isOtherCluster({ clusterId }: HistoryPosition): boolean {
    return this.#clusterId !== 0n && clusterId !== 0n && clusterId !== this.#clusterId;
  }

  /** Reports whether a restore has raised the revision, and thereby compacted the one after the recorded position. */
  isBumped(header: HistoryPosition, elapsedMs: number = this.#elapsedMs): boolean {
    if (this.#term === 0) return false;
    const point = getRestorePoint(header);
    if (point.revision > 0) return this.#revision + 1 < point.revision;
    return header.revision - this.#revision >= Math.max(BUMP_MIN, REVISIONS_PER_MS_MAX * elapsedMs);
  }

  get #elapsedMs(): number {
    return performance.now() - this.#recordedAt;
  }
}
