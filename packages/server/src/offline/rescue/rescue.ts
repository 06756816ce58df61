/**
 * Turns the most up-to-date survivor into a single-member cluster. The other survivors are fenced first, so that they
 * cannot resume as the old cluster even if the rescue is interrupted. Then the entries that remove the other members
 * are appended to the survivor's log in one durable write; nothing else in it changes. Every step is idempotent, so
 * rerunning an interrupted rescue completes it.
 */
import { formatTimestamp } from "../../env/timestamp.ts";
import { ValueError } from "../../lib/value-error.ts";
import { type ContinuedLog, continueLog, logAfter } from "../../member/continue-log.ts";
import { removeOthers } from "../../member/bootstrap/force-new-cluster.ts";
import { fenceMember, unfenceMember } from "../../member/bootstrap/rescue-fence.ts";
import { formatId } from "../../membership/member.ts";
import { openWal } from "../../wal/open-wal.ts";
import type { WalContent } from "../../wal/wal-reader.ts";
import { type ProbePeer, requireMembersStopped } from "./require-members-stopped.ts";
import type { SurvivorRanking } from "./rank-survivors.ts";
import { type OpenedDirectory, type RescueDeps, withDirectory } from "./opened-directory.ts";
import type { Survivor } from "./survivor.ts";

export async function rescueNewest(
  deps: RescueDeps,
  { survivors }: SurvivorRanking,
  probe: ProbePeer,
): Promise<void> {
  const [newest, ...others] = survivors;
  // Check again, because time has passed since the operator confirmed.
  await requireMembersStopped(survivors, probe);
  await withDirectory(deps, newest, (opened) => forceSingleMember(deps, newest, others, opened));
  if (newest.leftBehind !== undefined) await unfenceMember(deps.env.fs, newest.dataDir);
}

async function forceSingleMember(
  { env }: RescueDeps,
  survivor: Survivor,
  others: readonly Survivor[],
  { state }: OpenedDirectory,
): Promise<void> {
  const beforeWriting = async (content: WalContent): Promise<void> => {
    await requireUnchanged(survivor, logAfter(content, state.applied));
    await markOthersExcluded(env, survivor, others);
  };
  const { wal, ...content } = await openWal(env, survivor.walDir, { beforeWriting });
  try {
    const { nodeId: memberId, clusterId } = content.metadata;
    const stableLog = await continueLog(wal, content, state.applied);
    await removeOthers({ identity: { memberId, clusterId }, state, log: { wal, stableLog }, env });
  } finally {
    await wal.close();
  }
}

async function markOthersExcluded(
  { clock, fs }: RescueDeps["env"],
  { own: { id, name } }: Survivor,
  others: readonly Survivor[],
): Promise<void> {
  const time = formatTimestamp(clock.wallMs()).replace(/\.\d+/, "");
  const rescued = `${name || "member"} (${formatId(id)}) went on alone at ${time}`;
  for (const { dataDir, leftBehind } of others) {
    if (leftBehind === undefined) await fenceMember(fs, dataDir, rescued);
  }
}

/** Rejects if the log has changed since it was shown to the operator for confirmation. */
async function requireUnchanged(
  { dataDir, last }: Survivor,
  { stableLog }: ContinuedLog,
): Promise<void> {
  const index = stableLog.lastIndex();
  if (index === last.index && stableLog.term(index) === last.term) return;
  throw new ValueError(`${dataDir} has changed since it was inspected: run the command again`);
}
