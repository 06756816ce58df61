/** Tracks the release of each peer, and whether it supports every request type in the Raft log. */
import type { RejectedMember } from "@kvorum/proto";
import { FIRST_VERSION, isReleaseBefore } from "../lib/version.ts";
import type { NodeId } from "../raft/messages.ts";
import { formatHex } from "./identity.ts";

export class PeerReleases {
  /** The release that each peer reported when it last connected. */
  readonly #reported = new Map<NodeId, string>();
  /** The releases of the peers whose last connection attempt was rejected. */
  readonly #rejected = new Map<NodeId, string>();
  readonly #needed: () => string;
  /** Caches the last successful comparison in `supportsLog`. */
  #sufficient = { needed: "", release: "" };

  /** `needed` returns the earliest release that supports every request type in the log. */
  constructor(needed: () => string) {
    this.#needed = needed;
  }

  recordAccepted(id: NodeId, release: string): void {
    this.#reported.set(id, release);
    this.#rejected.delete(id);
  }

  /** Records that a peer was rejected because its release is too old. */
  recordRejected(id: NodeId, release: string): void {
    this.#rejected.set(id, release);
  }

  remove(id: NodeId): void {
    this.#reported.delete(id);
    this.#rejected.delete(id);
  }

  get(id: NodeId): string | undefined {
    return this.#reported.get(id);
  }

  /** An unknown release counts as too old, because the peer may have been downgraded. */
  supportsLog(release: string | undefined): boolean {
    const needed = this.#needed();
    if (needed === FIRST_VERSION) return true;
    if (release === undefined) return false;
    // This runs for every message, and comparing releases takes a microsecond.
    if (this.#sufficient.needed !== needed || this.#sufficient.release !== release) {
      if (isReleaseBefore(release, needed)) return false;
      this.#sufficient = { needed, release };
    }
    return true;
  }

  get rejectedMembers(): RejectedMember[] {
    const needed = this.#needed();
    return [...this.#rejected].map(([id, release]) => ({ id: formatHex(id), release, needed }));
  }
}
