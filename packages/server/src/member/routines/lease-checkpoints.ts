/**
 * Checkpoints the remaining TTL of long leases through the log, so that a new leader resumes from it instead
 * of resetting each lease to its full TTL (etcd's LeaseCheckpoint feature gate).
 */
import { MEMBER } from "../../auth/caller.ts";
import type { LeaseCheckpointDue } from "../../lease/lessor.ts";
import type { Proposals } from "../log/proposals.ts";

/** Maximum lease checkpoints per log entry. */
const LEASES_PER_ENTRY = 1000;

/** Resolves when all due leases have been checkpointed. */
export async function saveLeaseCheckpoints(
  due: (limit: number) => readonly LeaseCheckpointDue[],
  proposals: Pick<Proposals, "submit">,
): Promise<void> {
  for (;;) {
    const leases = due(LEASES_PER_ENTRY);
    if (leases.length === 0) return;
    const checkpoints = leases.map(({ id, remainingTtlSeconds }) => ({
      ID: id,
      remainingTTL: remainingTtlSeconds,
    }));
    await proposals.submit("leaseCheckpoint", { checkpoints }, MEMBER, { asLeader: true });
  }
}
