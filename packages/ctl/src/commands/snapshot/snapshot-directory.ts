/** Lists and names the snapshots in a directory or under an S3 prefix. */
import { createReadStream } from "node:fs";
import { mkdir, readdir, rm } from "node:fs/promises";
import type { SnapshotProvenance } from "@kvorum/proto";
import { openObjectUrl } from "../../input/object-url.ts";
import { tryStat } from "../../io/file-identity.ts";
import { isOpenElsewhere } from "../../io/open-elsewhere.ts";
import { withOsError } from "../../io/os-error.ts";

export interface DirectoryEntry {
  readonly name: string;
  readonly bytes: number;
}

export interface SnapshotDirectory {
  readonly localPath?: string;
  readonly pathOf: (name: string) => string;
  readonly list: () => Promise<readonly DirectoryEntry[]>;
  readonly read: (name: string, start?: number) => AsyncIterable<Uint8Array>;
  readonly remove: (name: string) => Promise<void>;
  readonly close: () => void;
}

const OWNER_ONLY = 0o700;
const LEFTOVER_NAME =
  /^kvorum-[0-9a-f]+-(\d{8}T\d{6}\.\d{3}Z)[-a-z]*\.db(?:\.gz)?(?:\.[0-9a-f]{16})?\.part$/;

/** Creates the directory but not its parents, whose absence suggests a volume that is not mounted. */
export async function openLocalDirectory(path: string): Promise<SnapshotDirectory> {
  await withOsError("mkdir", path, () =>
    mkdir(path, OWNER_ONLY).catch(async (error: unknown) => {
      if ((await tryStat(path))?.isDirectory() !== true) throw error;
    }),
  );
  const pathOf = (name: string): string => path.replace(/\/*$/, "/") + name;
  const measure = async ({ name }: { readonly name: string }) => ({
    name,
    bytes: Number((await tryStat(pathOf(name)))?.size ?? 0),
  });
  return {
    localPath: path,
    pathOf,
    list: async () => {
      const entries = await withOsError("open", path, () => readdir(path, { withFileTypes: true }));
      return Promise.all(entries.filter((entry) => entry.isFile()).map(measure));
    },
    read: (name, start = 0) => createReadStream(pathOf(name), { start }),
    remove: (name) => withOsError("remove", pathOf(name), () => rm(pathOf(name), { force: true })),
    close: () => undefined,
  };
}

export async function openObjectPrefix(
  url: string,
  env: NodeJS.ProcessEnv,
): Promise<SnapshotDirectory> {
  const pathOf = (name: string): string => url.replace(/\/?(\?|$)/, `/${name}$1`);
  // Every object under the prefix has the same store.
  const { store } = await openObjectUrl(pathOf("snapshot.db"), env);
  return {
    pathOf,
    list: () => store.list(""),
    read: (name, start) => store.get(name, start),
    remove: (name) => store.delete([name]),
    close: () => store.close(),
  };
}

export function isBackup({ isConfirmed, isPartial }: SnapshotProvenance): boolean {
  return isConfirmed && !isPartial;
}

const formatTime = (timeMs: number): string =>
  new Date(timeMs).toISOString().replaceAll(/[-:]/g, "");

/** Returns a name such as `kvorum-cdf818194e3a8c32-20261230T020000.125Z.db`. */
export function snapshotName(provenance: SnapshotProvenance): string {
  const { clusterId, timeMs, isConfirmed, isPartial } = provenance;
  const time = formatTime(timeMs);
  const marks = (isConfirmed ? "" : "-unconfirmed") + (isPartial ? "-partial" : "");
  return `kvorum-${clusterId}-${time}${marks}.db${provenance.isCompressed === true ? ".gz" : ""}`;
}

/** Resolves to the space that deleting a local file would free, which is none if it has another hard link. */
export async function measureFreed(directory: SnapshotDirectory, name: string): Promise<number> {
  const stats = await tryStat(directory.pathOf(name));
  return stats === undefined || stats.nlink > 1 ? 0 : Number(stats.size);
}

/** Removes the temporary files that killed runs left before `saved` began, and resolves to their size. */
export async function removeLeftovers(
  directory: SnapshotDirectory,
  saved: SnapshotProvenance,
): Promise<number> {
  let freedBytes = 0;
  for (const { name, bytes } of await directory.list()) {
    const time = LEFTOVER_NAME.exec(name)?.[1];
    if (time === undefined || time >= formatTime(saved.timeMs)) continue;
    if (await isOpenElsewhere(directory.pathOf(name))) continue;
    // A leftover only wastes space, and may belong to another user's job.
    freedBytes += await directory.remove(name).then(
      () => bytes,
      () => 0,
    );
  }
  return freedBytes;
}
