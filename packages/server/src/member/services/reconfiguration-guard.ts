/**
 * Rejects membership changes that would leave the cluster without a working quorum (etcd's strict reconfiguration
 * check). It counts the members that have ever started and those that are currently connected.
 */
import { EtcdError, EtcdErrors, quorumSize } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import type { Cluster } from "../../store/membership/cluster.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import type { Transport } from "../interfaces.ts";

/** A member counts as connected once it has been active for this long. */
const HEALTH_INTERVAL_MS = 5_000;

export interface ReconfigurationGuardOptions {
  readonly localId: bigint;
  readonly clock: Clock;
  readonly transport: Pick<Transport, "activeSince">;
  readonly cluster: () => Cluster;
  /** `--strict-reconfig-check`. If false, all checks pass. */
  readonly strict: boolean;
}

function startedCount(members: readonly ClusterMember[]): number {
  return members.filter((member) => member.name !== "").length;
}

export class ReconfigurationGuard {
  readonly #options: ReconfigurationGuardOptions;

  constructor(options: ReconfigurationGuardOptions) {
    this.#options = options;
  }

  /** Throws if adding a member would risk quorum. The new member is assumed to be down initially. */
  checkAdd(role: "voter" | "learner", leaving: readonly bigint[] = []): void {
    if (!this.#options.strict) return;
    const voters = this.#options
      .cluster()
      .voters()
      .filter(({ id }) => !leaving.includes(id));
    const started = startedCount(voters);
    const isSoleVoter = voters.length === 1;
    const newSize = voters.length + 1;
    if (role === "voter" && !(started === 1 && isSoleVoter) && started < quorumSize(newSize)) {
      throw EtcdError.from(EtcdErrors.memberNotEnoughStarted);
    }
    if (!isSoleVoter && this.#connectedCount(voters) < quorumSize(newSize)) {
      throw EtcdError.from(EtcdErrors.unhealthy);
    }
  }

  /** A learner that only an operator promotes leaves the quorum as it is, so a voter may be down. */
  checkAddLearner(): void {
    const voters = this.#options.cluster().voters();
    if (this.#options.strict && this.#connectedCount(voters) < quorumSize(voters.length)) {
      throw EtcdError.from(EtcdErrors.unhealthy);
    }
  }

  /**
   * Throws if removing this member would risk quorum. For a disconnected member, only the number of remaining
   * started voters matters.
   */
  checkRemove(id: bigint): void {
    if (!this.#options.strict) return;
    const { localId, transport, cluster } = this.#options;
    if (cluster().member(id)?.isLearner === true) return;
    const voters = cluster().voters();
    const remaining = voters.filter((member) => member.id !== id);
    if (startedCount(remaining) < quorumSize(remaining.length)) {
      throw EtcdError.from(EtcdErrors.memberNotEnoughStarted);
    }
    if (id !== localId && transport.activeSince(id) === undefined) return;
    if (this.#connectedCount(voters) - 1 < quorumSize(voters.length - 1)) {
      throw EtcdError.from(EtcdErrors.unhealthy);
    }
  }

  /** Throws if the started voters would not be a quorum after the promotion. The learner counts as started. */
  checkPromote(): void {
    if (!this.#options.strict) return;
    const voters = this.#options.cluster().voters();
    if (startedCount(voters) + 1 < quorumSize(voters.length + 1)) {
      throw EtcdError.from(EtcdErrors.memberNotEnoughStarted);
    }
  }

  /** Counts the connected members, including this one. */
  #connectedCount(members: readonly ClusterMember[]): number {
    const { clock, transport, localId } = this.#options;
    const cutoffMs = clock.monotonicMs() - HEALTH_INTERVAL_MS;
    return members.filter((member) => {
      const activeSinceMs = member.id === localId ? -Infinity : transport.activeSince(member.id);
      return activeSinceMs !== undefined && activeSinceMs < cutoffMs;
    }).length;
  }
}
