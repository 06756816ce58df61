/** The surviving data directories of a cluster, ranked with the best one to recover from first. */
import { ValueError } from "../../lib/value-error.ts";
import { type ProbePeer, requireMembersStopped } from "./require-members-stopped.ts";
import { rankSurvivors, type SurvivorRanking } from "./rank-survivors.ts";
import type { DataLocation, RescueDeps } from "./opened-directory.ts";
import { type CorruptDirectory, readSurvivor, type Survivor } from "./survivor.ts";

export interface RecoverableData extends SurvivorRanking {
  /** Corrupt directories that no member can start from. They are left untouched. */
  readonly damaged: readonly CorruptDirectory[];
}

/**
 * Inspects the data directories without modifying them. Rejects if none is intact, if they do not belong to
 * distinct members of one cluster, if one is in use, or if a member of the cluster is still running.
 */
export async function findSurvivors(
  deps: RescueDeps,
  locations: readonly DataLocation[],
  probe: ProbePeer,
): Promise<RecoverableData> {
  const survivors: Survivor[] = [];
  const corrupt: CorruptDirectory[] = [];
  for (const location of locations) {
    const result = await readSurvivor(deps, location);
    if ("reason" in result) corrupt.push(result);
    else survivors.push(result);
  }
  const [first, ...others] = survivors;
  if (first === undefined) {
    const reasons = corrupt.map(({ dataDir, reason }) => `${dataDir} (${reason})`);
    throw new ValueError(`no member can start from ${reasons.join(", or from ")}`);
  }
  const ranking = rankSurvivors([first, ...others]);
  await requireMembersStopped(ranking.survivors, probe);
  return { ...ranking, damaged: corrupt };
}
