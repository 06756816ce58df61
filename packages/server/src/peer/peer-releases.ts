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
  readonly #getRequiredRelease: () => string;
  /** Caches the last successful comparison in `supportsLog`. */
  #lastSupported = { needed: "", release: "" };

  /** `needed` returns the earliest release that supports every request type in the log. */
  constructor(needed: () => string) {
    this.#getRequiredRelease = needed;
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
    const needed = this.#getRequiredRelease();
    if (needed === FIRST_VERSION) return true;
    if (release === undefined) return false;
    // This runs for every message, and comparing releases takes a microsecond.
    if (this.#lastSupported.needed !== needed || this.#lastSupported.release !== release) {
      if (isReleaseBefore(release, needed)) return false;
      this.#lastSupported = { needed, release };
    }
    return true;
  }

  get rejectedMembers(): RejectedMember[] {
    const needed = this.#getRequiredRelease();
    return [...this.#rejected].map(([id, release]) => ({ id: formatHex(id), release, needed }));
  }
}
