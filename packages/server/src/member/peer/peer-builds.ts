/** Tracks the build of each peer, and whether it supports every request type in the Raft log. */
import type { RejectedMember } from "@kvorum/proto";
import type { Build } from "../../base/lib/capabilities.ts";
import { FIRST_VERSION, isReleaseBefore, OLDEST_PEER_RELEASE } from "../../base/lib/version.ts";
import type { PeerHandler } from "../interfaces.ts";
import { formatId } from "../../store/membership/member.ts";
import type { NodeId } from "../../consensus/raft/messages.ts";

export type LogRequirements = Pick<PeerHandler, "neededRelease" | "neededCapabilities">;

/** The oldest release that the member accepts as a peer. */
export function getNeededRelease({
  neededRelease,
}: Pick<LogRequirements, "neededRelease">): string {
  return isReleaseBefore(neededRelease, OLDEST_PEER_RELEASE) ? OLDEST_PEER_RELEASE : neededRelease;
}

export function missingCapabilities({ capabilities }: Build, log: LogRequirements): string[] {
  return log.neededCapabilities.filter((name) => capabilities?.includes(name) === false);
}

export function canApplyLog(build: Build, log: LogRequirements): boolean {
  const isTooOld = isReleaseBefore(build.release ?? FIRST_VERSION, getNeededRelease(log));
  return !isTooOld && missingCapabilities(build, log).length === 0;
}

export class PeerBuilds {
  readonly #log: LogRequirements;
  /** The build that each peer reported when it last connected. */
  readonly #reported = new Map<NodeId, Build>();
  /** The builds of the peers whose last connection attempt was rejected. */
  readonly #rejected = new Map<NodeId, Build>();
  /** The requirements that each build has last met. */
  readonly #met = new WeakMap<Build, LogRequirements>();

  constructor(log: LogRequirements) {
    this.#log = log;
  }

  recordAccepted(id: NodeId, build: Build): void {
    this.#reported.set(id, build);
    this.#rejected.delete(id);
  }

  recordRejected(id: NodeId, build: Build): void {
    this.#rejected.set(id, build);
  }

  remove(id: NodeId): void {
    this.#reported.delete(id);
    this.#rejected.delete(id);
  }

  get(id: NodeId): Build | undefined {
    return this.#reported.get(id);
  }

  isRejected(id: NodeId): boolean {
    return this.#rejected.has(id);
  }

  /** An unknown build counts as too old, because the peer may have been downgraded. */
  supportsLog(build: Build | undefined): boolean {
    const { neededRelease, neededCapabilities } = this.#log;
    if (build === undefined) return false;
    // This runs for every message, and comparing releases takes a microsecond.
    const met = this.#met.get(build);
    if (met?.neededRelease === neededRelease && met.neededCapabilities === neededCapabilities) {
      return true;
    }
    if (!canApplyLog(build, this.#log)) return false;
    this.#met.set(build, { neededRelease, neededCapabilities });
    return true;
  }

  get rejectedMembers(): RejectedMember[] {
    return [...this.#rejected].map(([id, build]) => {
      const missing = missingCapabilities(build, this.#log);
      return {
        id: formatId(id),
        release: build.release ?? FIRST_VERSION,
        needed: getNeededRelease(this.#log),
        ...(missing.length > 0 && { missingCapabilities: missing }),
      };
    });
  }
}
