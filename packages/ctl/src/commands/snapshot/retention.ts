/** `snapshot save --keep`: deletes the oldest files that the new snapshot is known to descend from. */
import { hasOtherOrigin, type SnapshotProvenance, UNKNOWN_MEMBER_ID } from "@kvorum/proto";
import type { Ancestry } from "@kvorum/server/offline";
import { withOffline } from "../../offline.ts";
import { openSpool } from "./open-spool.ts";
import {
  isBackup,
  measureFreed,
  removeLeftovers,
  type SnapshotDirectory,
  snapshotName,
} from "./snapshot-directory.ts";
import {
  inspectStored,
  isCorrupt,
  isMissing,
  matchesDigest,
  readUncompressed,
  type StoredSnapshot,
} from "./stored-snapshot.ts";
import { compareAge, sharesHistory, traceAncestors } from "./trace-ancestors.ts";

/** The paths of the files that have the cluster's ID, but that are neither counted nor deleted. */
export interface KeptFiles {
  /** These have a higher revision than the new snapshot. */
  readonly ahead: readonly string[];
  readonly unrelated: readonly string[];
  readonly corrupt: readonly string[];
}

const NONE_KEPT: KeptFiles = { ahead: [], unrelated: [], corrupt: [] };
const READS_IN_FLIGHT = 8;
/** Rewritten values may compress less well than the old ones. */
const COMPRESSED_MARGIN = 1.1;

export class Retention {
  /** The paths of the files that were deleted so far. */
  readonly deleted: string[] = [];
  readonly #directory: SnapshotDirectory;
  readonly #keep: number;
  /** The names from before the download. A file that an overlapping run adds later may hold newer data. */
  readonly #earlier: ReadonlySet<string> | undefined;
  readonly #stored = new Map<string, StoredSnapshot | undefined>();
  readonly #corrupt = new Set<string>();

  private constructor(
    directory: SnapshotDirectory,
    keep: number,
    earlier: ReadonlySet<string> | undefined,
  ) {
    this.#directory = directory;
    this.#keep = keep;
    this.#earlier = earlier;
  }

  /** A directory that cannot be listed must not prevent the backup, so only `prune` reports that. */
  static async open(directory: SnapshotDirectory, keep: number): Promise<Retention> {
    const entries = await directory.list().catch(() => undefined);
    return new Retention(directory, keep, entries && new Set(entries.map(({ name }) => name)));
  }

  /** Adds the ancestors to a new snapshot's record. Resolves to undefined if that takes a `copy` of the snapshot. */
  async amend(saved: SnapshotProvenance, copy?: string): Promise<SnapshotProvenance | undefined> {
    if (!isBackup(saved)) return saved;
    let needsCopy = false;
    // After a failure, `prune` tries again once the snapshot is safe, and reports the error.
    const amended = await this.#trace(saved, async (file) => {
      if (copy !== undefined) return this.#compare(file, saved, copy);
      needsCopy = true;
      return "unproven";
    }).catch(() => saved);
    return needsCopy ? undefined : amended;
  }

  /** Keeps the stored snapshot and its newest ancestors. Overlapping runs delete only files older than their own. */
  async prune(record: SnapshotProvenance): Promise<KeptFiles> {
    if (!isBackup(record)) return NONE_KEPT;
    await removeLeftovers(this.#directory, record);
    const saved = record.ancestors
      ? record
      : await this.#trace(record, (file) =>
          this.#withFile(record, (path) => this.#compare(file, record, path)),
        ).catch((error: unknown) => {
          if (isMissing(error)) return undefined;
          throw error;
        });
    // An overlapping run is deleting the old files.
    if (saved === undefined) return NONE_KEPT;
    const backups = await this.#list(saved);
    await this.#remove(findOlder(backups, saved).slice(this.#keep - 1));
    const earlier = backups.filter((file) => this.#isEarlier(file, saved));
    const isAhead = ({ revision }: SnapshotProvenance): boolean => revision > saved.revision;
    const toPath = (file: SnapshotProvenance): string => this.#directory.pathOf(snapshotName(file));
    return {
      ahead: earlier.filter(isAhead).map(toPath),
      unrelated: earlier
        .filter((file) => !isAhead(file) && !sharesHistory(file, saved))
        .map(toPath),
      corrupt: [...this.#corrupt].map(this.#directory.pathOf),
    };
  }

  /** Estimates the size of the new file. Growth since the newest compressed file counts as incompressible. */
  async estimateBytes(saved: SnapshotProvenance, totalBytes: number): Promise<number> {
    const older = saved.isCompressed === true ? await this.#listOlder(saved) : [];
    const newest = older.find(({ isCompressed }) => isCompressed === true);
    const stored = newest && this.#stored.get(snapshotName(newest));
    if (stored === undefined) return totalBytes;
    const growth = Math.max(0, totalBytes - stored.bytes);
    return Math.min(totalBytes, COMPRESSED_MARGIN * stored.storedBytes + growth);
  }

  /** Deletes early what `prune` would delete, if that frees enough. The save may still fail, so a verified file always stays. */
  async reclaim(saved: SnapshotProvenance, missingBytes: number): Promise<void> {
    const older = await this.#listOlder(saved);
    const survivors = Math.max(1, this.#keep - 1);
    for (; (await this.#countSurvivors(older, missingBytes)) >= survivors; older.shift()) {
      const name = snapshotName(older[0]!);
      if (await matchesDigest(this.#directory, name)) return this.#remove(older.slice(survivors));
      this.#corrupt.add(name);
    }
  }

  /** Resolves to the highest `--keep` below the current one with which `reclaim` frees enough, if there is one. */
  async findLowerKeep(
    saved: SnapshotProvenance,
    missingBytes: number,
  ): Promise<number | undefined> {
    const keep = 1 + (await this.#countSurvivors(await this.#listOlder(saved), missingBytes));
    return keep > 1 && keep < this.#keep ? keep : undefined;
  }

  /** Resolves to the number of files that are left once the oldest ones have freed `missingBytes`. */
  async #countSurvivors(
    newestFirst: readonly SnapshotProvenance[],
    missingBytes: number,
  ): Promise<number> {
    let freedBytes = 0;
    for (let count = newestFirst.length - 1; count > 0; count--) {
      freedBytes += await measureFreed(this.#directory, snapshotName(newestFirst[count]!));
      if (freedBytes >= missingBytes) return count;
    }
    return 0;
  }

  /** A failure to list the files must not hide the lack of space. */
  async #listOlder(saved: SnapshotProvenance): Promise<SnapshotProvenance[]> {
    return isBackup(saved) ? findOlder(await this.#list(saved).catch(() => []), saved) : [];
  }

  async #remove(newestFirst: readonly SnapshotProvenance[]): Promise<void> {
    for (const name of newestFirst.toReversed().map(snapshotName)) {
      await this.#directory.remove(name);
      this.deleted.push(this.#directory.pathOf(name));
    }
  }

  #isEarlier(file: SnapshotProvenance, saved: SnapshotProvenance): boolean {
    return this.#earlier?.has(snapshotName(file)) ?? file.timeMs < saved.timeMs;
  }

  /** A file counts only if its name matches its provenance, so copies and renamed files stay. */
  async #list(saved: SnapshotProvenance): Promise<SnapshotProvenance[]> {
    const ownName = new RegExp(`^kvorum-${saved.clusterId}-\\d{8}T\\d{6}\\.\\d{3}Z\\.db(\\.gz)?$`);
    const entries = (await this.#directory.list()).filter(({ name }) => ownName.test(name));
    const unread = entries.filter(({ name }) => !this.#stored.has(name)).values();
    const read = async (): Promise<void> => {
      for (const entry of unread)
        this.#stored.set(entry.name, await inspectStored(this.#directory, entry));
    };
    await Promise.all(Array.from({ length: READS_IN_FLIGHT }, read));
    return entries.flatMap(({ name }) => {
      const { provenance, isComplete = true } = this.#stored.get(name) ?? {};
      if (provenance && (snapshotName(provenance) !== name || hasOtherOrigin(provenance, saved)))
        return [];
      if (!isComplete) this.#corrupt.add(name);
      return provenance === undefined || this.#corrupt.has(name) ? [] : [provenance];
    });
  }

  async #trace(
    saved: SnapshotProvenance,
    compare: (file: SnapshotProvenance) => Promise<Ancestry>,
  ): Promise<SnapshotProvenance> {
    const files = (await this.#list(saved)).filter((file) => this.#isEarlier(file, saved));
    if ([saved, ...files].every(({ originId }) => originId !== undefined)) return saved;
    return { ...saved, ancestors: await traceAncestors(files, saved, compare) };
  }

  /** Rejects if the file is gone, because only the newer file of the run that deleted it knows its history. */
  async #compare(
    file: SnapshotProvenance,
    saved: SnapshotProvenance,
    copy: string,
  ): Promise<Ancestry> {
    const options = {
      isEtcd: [file, saved].every(({ release }) => release.startsWith("etcd")),
      isSameMember: file.memberId === saved.memberId && file.memberId !== UNKNOWN_MEMBER_ID,
      elapsedMs: saved.timeMs - file.timeMs,
    };
    const ancestry = await this.#withFile(file, (path) =>
      withOffline((offline) => offline.compareAncestry(path, copy, options)),
    ).catch((error: unknown) => {
      if (isCorrupt(error)) return "corrupt" as const;
      throw error;
    });
    if (ancestry === "corrupt") this.#corrupt.add(snapshotName(file));
    return ancestry;
  }

  /** Calls `work` with the path of an uncompressed local file. */
  async #withFile<T>(file: SnapshotProvenance, work: (path: string) => Promise<T>): Promise<T> {
    const [directory, name] = [this.#directory, snapshotName(file)];
    if (directory.localPath !== undefined && !file.isCompressed)
      return work(directory.pathOf(name));
    await using spool = await openSpool(this.#stored.get(name)?.bytes ?? 0, directory.localPath);
    for await (const chunk of readUncompressed(directory, name)) await spool.append(chunk);
    return await work(spool.path);
  }
}

/** The newest file comes first. */
function findOlder(
  files: readonly SnapshotProvenance[],
  saved: SnapshotProvenance,
): SnapshotProvenance[] {
  return files
    .filter((file) => sharesHistory(file, saved) && compareAge(file, saved) < 0)
    .toSorted((a, b) => compareAge(b, a));
}
