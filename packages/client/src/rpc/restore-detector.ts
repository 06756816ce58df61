/**
 * Recognizes from response headers that a cluster was restored, so that earlier revisions belong to another history. The
 * cluster ID is not enough: etcd keeps it, and so do a live restore and a second restore of one snapshot.
 */
import { isTermJump, type ResponseHeader } from "@kvorum/proto";

/** A restore raises the revision by at least this much, if it raises it by itself. */
const BUMP_MIN = 1e9;
/** No cluster commits revisions faster. */
const REVISIONS_PER_MS_MAX = 200;

export type HistoryPosition = Pick<ResponseHeader, "clusterId" | "revision" | "raftTerm">;

export class RestoreDetector {
  #clusterId = 0n;
  #revision = 0;
  #term = 0;
  #quorumTerm = 0;
  #recordedAt = 0;

  constructor(position?: HistoryPosition) {
    this.record(position);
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
  isRestored(header: HistoryPosition | undefined): boolean {
    // grpc-proxy makes up the headers that have no cluster ID.
    if (!header?.clusterId) return false;
    const { revision, raftTerm } = header;
    if (this.isOtherCluster(header) || this.isBumped(header)) return true;
    if (revision < this.#revision || (raftTerm > 0 && raftTerm < this.#quorumTerm)) return true;
    return this.#term > 0 && isTermJump(raftTerm, this.#term, this.#elapsedMs);
  }

  isOtherCluster({ clusterId }: HistoryPosition): boolean {
    return this.#clusterId !== 0n && clusterId !== 0n && clusterId !== this.#clusterId;
  }

  /** Reports whether a restore has raised the revision, and thereby compacted all earlier ones. */
  isBumped({ revision }: HistoryPosition): boolean {
    const writesMax = Math.max(BUMP_MIN, REVISIONS_PER_MS_MAX * this.#elapsedMs);
    return this.#term > 0 && revision - this.#revision >= writesMax;
  }

  get #elapsedMs(): number {
    return performance.now() - this.#recordedAt;
  }
}
