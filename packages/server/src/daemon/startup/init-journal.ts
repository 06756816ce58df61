/**
 * Records an unfinished `kvorum init` in the data directory. The record keeps the member from starting without auth,
 * and tells a rerun what to undo.
 */
import { toText } from "@kvorum/proto";
import { readFile, replaceFile, tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { isStrings, tryParseJson } from "../../base/lib/json.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";

const JOURNAL_FILE = "init.json";

export interface InitJournal {
  /** True if the member's data comes from a restore, and must survive an undo. */
  readonly isRestored: boolean;
  /** True if the run had `--restore`. An undo removes its data, so a rerun needs the flag too. */
  readonly needsRestore?: boolean;
  readonly walDir: string;
  readonly contextsFile: string;
  readonly context: string;
  /** Identifies the admin's files as those of this run. Empty until the run has issued it. */
  readonly adminCertificate: string;
}

async function hasJournal(fs: FileSystem, dataDir: string): Promise<boolean> {
  // The member's own startup reports an inaccessible directory.
  return (await tryStat(fs, `${dataDir}/${JOURNAL_FILE}`).catch(() => undefined)) !== undefined;
}

export async function readJournal(
  fs: FileSystem,
  dataDir: string,
): Promise<InitJournal | undefined> {
  if (!(await hasJournal(fs, dataDir))) return undefined;
  const path = `${dataDir}/${JOURNAL_FILE}`;
  const journal = tryParseJson(toText(await readFile(fs, path))) as InitJournal | undefined;
  const texts = [
    journal?.walDir,
    journal?.contextsFile,
    journal?.context,
    journal?.adminCertificate,
  ];
  if (isStrings(texts) && typeof journal?.isRestored === "boolean") return journal;
  throw new StartError(`${path} was not written by kvorum init: move it out of the data directory`);
}

export function writeJournal(fs: FileSystem, dataDir: string, journal: InitJournal): Promise<void> {
  return replaceFile(fs, dataDir, JOURNAL_FILE, Buffer.from(JSON.stringify(journal)));
}

export async function removeJournal(fs: FileSystem, dataDir: string): Promise<void> {
  await fs.remove(`${dataDir}/${JOURNAL_FILE}.tmp`);
  await fs.remove(`${dataDir}/${JOURNAL_FILE}`);
  await fs.syncDirectory(dataDir);
}

export async function checkNoUnfinishedInit(fs: FileSystem, dataDir: string): Promise<void> {
  if (!(await hasJournal(fs, dataDir))) return;
  throw new StartError(
    `kvorum init has not finished in ${dataDir}: wait for it, or run it again if it was interrupted`,
  );
}
