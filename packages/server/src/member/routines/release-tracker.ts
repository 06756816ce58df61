/**
 * Tracks the build that every other member runs or last ran, so that the log never gets an entry that one of them
 * cannot apply.
 *
 * Each member publishes its build through the log at startup. A member that applied that entry under an early release
 * did not record all of it. Each member therefore also publishes the build that a peer reported on
 * connecting, if it differs from the recorded one.
 */
import { ClusterMemberAttrSetRequest } from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import type { Log } from "../../base/env/env.ts";
import { type Build, type Capability, isSameBuild, supports } from "../../base/lib/capabilities.ts";
import { FIRST_VERSION, KVORUM_VERSION, lowestVersion } from "../../base/lib/version.ts";
import { formatId } from "../../store/membership/member.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";
import type { MemberRelease, Transport } from "../interfaces.ts";
import type { ClusterRules } from "../cluster-rules.ts";

export interface ReleaseTrackerOptions {
  readonly memberId: bigint;
  readonly state: Pick<StateMachine, "cluster">;
  readonly transport: Pick<Transport, "build">;
  readonly proposals: Pick<Proposals, "submit">;
  readonly hasLeader: () => boolean;
  readonly log: Log;
  readonly rules: ClusterRules;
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
    return state.cluster.members().flatMap((member) => {
      const { id, name, clientURLs } = member;
      const reported = transport.build(id);
      if (id === memberId || (clientURLs.length === 0 && reported === undefined)) return [];
      const { release = FIRST_VERSION, capabilities } = reported ?? member;
      return [{ id, name, release, capabilities }];
    });
  }

  lacking(capability: Capability): MemberRelease[] {
    return this.list().filter((member) => !supports(member, capability));
  }

  /** The lowest release among the members. */
  get lowestRelease(): string {
    return lowestVersion([KVORUM_VERSION, ...this.list().map(({ release }) => release)]);
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    const { state, transport, hasLeader } = this.#options;
    if (nowMs < this.#backoffUntilMs || !hasLeader()) return;
    if (!this.#options.rules.allows("publish-peer-releases")) return;
    for (const member of state.cluster.members()) {
      const { id, clientURLs } = member;
      const reported = transport.build(id);
      // Skip a member without client URLs: it is starting for the first time and is about to publish its own release.
      const hasChanged =
        reported !== undefined && !isSameBuild(reported, member) && clientURLs.length > 0;
      if (hasChanged && !this.#publishing.has(id)) this.#publish(id, reported, nowMs);
    }
  }

  #publish(memberID: bigint, build: Build, nowMs: number): void {
    const { proposals, log } = this.#options;
    const { release = FIRST_VERSION, capabilities = [] } = build;
    const request = ClusterMemberAttrSetRequest.create({
      memberID,
      release,
      capabilities: [...capabilities],
    });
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
