import type { Member } from "../harness/member.ts";

/** Resolves to the time of the last backup that a member reports, in seconds, or to 0. */
export async function readLastBackup({ clientUrl }: Member): Promise<number> {
  const metrics = await (await fetch(`${clientUrl}/metrics`)).text();
  return Number(/^kvorum_last_backup_time_seconds (\S+)/m.exec(metrics)?.[1] ?? 0);
}
