/** Names the snapshots in a directory or under an S3 prefix, and deletes the old ones. */
import { createReadStream } from "node:fs";
import { mkdir, readdir, rm } from "node:fs/promises";
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import {
  hasOtherOrigin,
  PROVENANCE_END,
  readProvenance,
  type SnapshotProvenance,
} from "@kvorum/proto";
import { openObjectUrl } from "../../input/object-url.ts";
import { tryStat } from "../../io/file-identity.ts";
import { withOsError } from "../../io/os-error.ts";
import { hasDigest } from "../shared/snapshot-digest.ts";

export interface SnapshotDirectory {
  readonly pathOf: (name: string) => string;
  readonly list: () => Promise<readonly { readonly name: string; readonly bytes: number }[]>;
  readonly read: (name: string) => AsyncIterable<Uint8Array>;
  readonly remove: (name: string) => Promise<void>;
  readonly close: () => void;
}

export interface PruneResult {
  readonly deleted: readonly string[];
  /** The files of the same cluster with a higher revision than the new one. They are kept. */
  readonly ahead: readonly string[];
}

const OWNER_ONLY = 0o700;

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
    pathOf,
    list: async () => {
      const entries = await withOsError("open", path, () => readdir(path, { withFileTypes: true }));
      return Promise.all(entries.filter((entry) => entry.isFile()).map(measure));
    },
    read: (name) => createReadStream(pathOf(name)),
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
    read: (name) => store.get(name),
    remove: (name) => store.delete([name]),
    close: () => store.close(),
  };
}

export function isBackup({ isConfirmed, isPartial }: SnapshotProvenance): boolean {
  return isConfirmed && !isPartial;
}

/** Returns a name such as `kvorum-cdf818194e3a8c32-20261230T020000.125Z.db`. */
export function snapshotName(provenance: SnapshotProvenance): string {
  const { clusterId, timeMs, isConfirmed, isPartial } = provenance;
  const time = new Date(timeMs).toISOString().replaceAll(/[-:]/g, "");
  const marks = (isConfirmed ? "" : "-unconfirmed") + (isPartial ? "-partial" : "");
  return `kvorum-${clusterId}-${time}${marks}.db${provenance.isCompressed === true ? ".gz" : ""}`;
}

async function readRecord(
  chunks: AsyncIterable<Uint8Array>,
): Promise<SnapshotProvenance | undefined> {
  let head = Buffer.alloc(0);
  try {
    for await (const chunk of chunks) {
      head = Buffer.concat([head, chunk]);
      if (head.length >= PROVENANCE_END) break;
    }
  } catch (error) {
    // An overlapping run may have deleted the file.
    const { code, kind } = error as { code?: string; kind?: string };
    if (code !== "ENOENT" && kind !== "not-found" && !code?.startsWith("Z_")) throw error;
  }
  return readProvenance(head);
}

/** The revision comes first, so that a wrong clock cannot make newer data look old. */
function compareAge(a: SnapshotProvenance, b: SnapshotProvenance): number {
  return a.revision - b.revision || a.timeMs - b.timeMs;
}

/**
 * Keeps `saved` and the newest older backups of its cluster, `keep` in total. A file counts only if its name matches
 * its provenance, so copies and renamed files stay. Overlapping runs delete only files older than their own.
 */
export async function pruneDirectory(
  directory: SnapshotDirectory,
  saved: SnapshotProvenance,
  keep: number,
): Promise<PruneResult> {
  if (!isBackup(saved)) return { deleted: [], ahead: [] };
  const ownName = new RegExp(
    `^kvorum-${saved.clusterId}-\\d{8}T\\d{6}\\.\\d{3}Z\\.db(\\.gz)?(\\.part)?$`,
  );
  const backups: SnapshotProvenance[] = [];
  for (const { name, bytes } of await directory.list()) {
    if (!ownName.test(name)) continue;
    if (name.endsWith(".part")) {
      // A killed run left it. A run that is still writing it recovers the data from its descriptor.
      if (name < snapshotName(saved)) await directory.remove(name);
    } else if (name.endsWith(".gz") || hasDigest(bytes)) {
      const provenance = await readRecord(
        name.endsWith(".gz")
          ? pipeline(directory.read(name), createGunzip(), () => undefined)
          : directory.read(name),
      );
      if (provenance === undefined || snapshotName(provenance) !== name) continue;
      if (!hasOtherOrigin(provenance, saved)) backups.push(provenance);
    }
  }
  const older = backups.filter((backup) => compareAge(backup, saved) < 0).toSorted(compareAge);
  const expired = older.slice(0, Math.max(0, older.length + 1 - keep)).map(snapshotName);
  for (const name of expired) await directory.remove(name);
  const ahead = backups.filter(({ revision }) => revision > saved.revision).map(snapshotName);
  return { deleted: expired.map(directory.pathOf), ahead: ahead.map(directory.pathOf) };
}
