/**
 * Tracks the Kvorum release that every other member runs or last ran, so that the log never gets an entry that one of
 * them would ignore.
 *
 * Each member publishes its release through the log at startup. Members on the first release neither publish theirs nor
 * record the others', so that information is missing even after they upgrade. Each member therefore also publishes the
 * release that a peer reported on connecting, if it differs from the recorded one.
 */
import { MEMBER } from "../../auth/caller.ts";
import type { Log } from "../../env/env.ts";
import { FIRST_VERSION, KVORUM_VERSION, lowestVersion } from "../../lib/version.ts";
import { formatId } from "../../membership/member.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";
import type { MemberRelease, Transport } from "../interfaces.ts";

export interface ReleaseTrackerOptions {
  readonly memberId: bigint;
  readonly state: Pick<StateMachine, "cluster">;
  readonly transport: Pick<Transport, "release">;
  readonly proposals: Pick<Proposals, "submit">;
  readonly hasLeader: () => boolean;
  readonly log: Log;
}

/** An overloaded member rejects proposals immediately, so without a backoff every tick would retry. */
const RETRY_MS = 1000;

export class ReleaseTracker {
  readonly #options: ReleaseTrackerOptions;
  readonly #publishing = new Set<bigint>();
  #backoffUntilMs = 0;

  constructor(options: ReleaseTrackerOptions) {
    this.#options = options;
  }

  /**
   * Returns the other members that hold data. Members that never started are excluded, because pending invitations
   * would otherwise block each other. If such a member is too old for the existing log, its peers reject it.
   */
  list(): MemberRelease[] {
    const { memberId, state, transport } = this.#options;
    return state.cluster.members().flatMap(({ id, name, clientURLs, release = FIRST_VERSION }) => {
      const reported = transport.release(id);
      const isConnected = reported !== undefined;
      if (id === memberId || (clientURLs.length === 0 && !isConnected)) return [];
      return [{ id, name, release: reported ?? release, isConnected }];
    });
  }

  /** The lowest release among the members. */
  get lowestRelease(): string {
    return lowestVersion([KVORUM_VERSION, ...this.list().map(({ release }) => release)]);
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    const { state, transport, hasLeader } = this.#options;
    if (nowMs < this.#backoffUntilMs || !hasLeader()) return;
    for (const { id, clientURLs, release = FIRST_VERSION } of state.cluster.members()) {
      const reported = transport.release(id);
      // Skip a member without client URLs: it is starting for the first time and is about to publish its own release.
      const hasChanged = reported !== undefined && reported !== release && clientURLs.length > 0;
      if (hasChanged && !this.#publishing.has(id)) this.#publish(id, reported, nowMs);
    }
  }

  #publish(memberID: bigint, release: string, nowMs: number): void {
    const { proposals, log } = this.#options;
    const request = { memberID, memberAttributes: undefined, release };
    this.#publishing.add(memberID);
    proposals
      .submit("clusterMemberAttrSet", request, MEMBER)
      .catch((error: unknown) => {
        this.#backoffUntilMs = nowMs + RETRY_MS;
        const fields = { "member-id": formatId(memberID), release, error };
        log.warn("failed to publish the release of another member, will retry", fields);
      })
      .finally(() => this.#publishing.delete(memberID));
  }
}
