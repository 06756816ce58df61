/** The recoverable data of a cluster: its surviving data directories, ranked by which member to recover from. */
import { ValueError } from "../../lib/value-error.ts";
import { type AskPeer, refuseWhileAnswering } from "./answering.ts";
import { judge, type Judgement } from "./judge.ts";
import type { DataPlace, RescueWorld } from "./opened-directory.ts";
import { type DamagedDirectory, readSurvivor, type Survivor } from "./survivor.ts";

export interface Remains extends Judgement {
  /** Corrupt directories that no member can start from. They are left untouched. */
  readonly damaged: readonly DamagedDirectory[];
}

/**
 * Inspects the data directories without modifying them. Rejects if none is intact, if they do not belong to
 * distinct members of one cluster, if one is in use, or if a member of the cluster is still running.
 */
export async function findSurvivors(
  world: RescueWorld,
  places: readonly DataPlace[],
  ask: AskPeer,
): Promise<Remains> {
  const survivors: Survivor[] = [];
  const damaged: DamagedDirectory[] = [];
  for (const place of places) {
    const found = await readSurvivor(world, place);
    if ("reason" in found) damaged.push(found);
    else survivors.push(found);
  }
  const [first, ...others] = survivors;
  if (first === undefined) {
    const reasons = damaged.map(({ dataDir, reason }) => `${dataDir} (${reason})`);
    throw new ValueError(`no member can start from ${reasons.join(", or from ")}`);
  }
  const judgement = judge([first, ...others]);
  await refuseWhileAnswering(judgement.survivors, ask);
  return { ...judgement, damaged };
}
