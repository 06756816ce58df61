/**
 * The file in which a member records rescues. It is not replicated state, because older releases must be able to apply
 * the log, and a cluster restored from a backup must not inherit it.
 */
import { readFile, replaceFile, tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { tryParseJson } from "../../base/lib/json.ts";
import { isRescue, type Rescue } from "../../store/membership/rescue.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";

const FILE = "RESCUES";
/** The length of each list in the file. Older items are dropped. */
const ITEMS_MAX = 16;

export interface RescueRecord {
  /** The rescues that this member's side descends from, oldest first. */
  readonly rescues: readonly Rescue[];
  /** The IDs of the rescues that must not fence this member. */
  readonly dismissed: readonly string[];
}

export const NO_RESCUES: RescueRecord = { rescues: [], dismissed: [] };

/** Rejects with StartError if the file is corrupt. */
export async function readRescueRecord(fs: FileSystem, dataDir: string): Promise<RescueRecord> {
  const path = `${dataDir}/member/${FILE}`;
  if ((await tryStat(fs, path)) === undefined) return NO_RESCUES;
  const record = tryParseJson(Buffer.from(await readFile(fs, path)).toString());
  const { rescues, dismissed } = (record ?? {}) as Record<string, unknown>;
  if (Array.isArray(rescues) && rescues.every(isRescue) && Array.isArray(dismissed)) {
    return { rescues, dismissed: dismissed.map(String) };
  }
  throw new StartError(
    `${path} is corrupt: make sure that the members that a rescue excluded are stopped, then delete the file`,
  );
}

export function writeRescueRecord(
  fs: FileSystem,
  dataDir: string,
  { rescues, dismissed }: RescueRecord,
): Promise<void> {
  const record = { rescues: rescues.slice(-ITEMS_MAX), dismissed: dismissed.slice(-ITEMS_MAX) };
  return replaceFile(fs, `${dataDir}/member`, FILE, Buffer.from(`${JSON.stringify(record)}\n`));
}
