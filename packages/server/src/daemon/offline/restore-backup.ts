/** Restores a backup into the first member of a cluster, for `kvorum init`, a rehearsal and `--initial-restore-from`. */
import { rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { FreeSpaceGuard } from "@kvorum/proto/disk";
import { formatTime } from "../../store/archive/branches.ts";
import type { Decryptor } from "../../base/age/cipher.ts";
import type { RestoreTarget } from "../../store/archive/restore-plan.ts";
import type { InspectedReplay, RestoredPoint } from "../../features/backup/restore/api.ts";
import { ArchiveReader } from "../../features/backup/restore/archive-reader.ts";
import { openObjectStore } from "../../base/object-store/open-store.ts";
import { objectUrl, parseStoreUrl } from "../../base/object-store/store-url.ts";
import { toError } from "../../base/lib/error-code.ts";
import type { Environment } from "../../config/environment.ts";
import { readDescription } from "../../store/snapshot-file/offline/describe-snapshot.ts";
import {
  type MemberRequest,
  type RestoreDeps,
  restoreMember,
} from "../../member/snapshot-restore/restore.ts";
import { snapshotSource } from "../../member/snapshot-restore/snapshot-source.ts";
import { assessArchive, assessSnapshot, type BackupAssessment } from "./assess-backup.ts";
import type { FoundBackup } from "./find-backup.ts";
import { withPlainSnapshot } from "./plain-snapshot.ts";

export interface RestoredRevision extends Pick<RestoredPoint, "revision" | "backupSettings"> {
  /** The file or archive, which is the chosen file if a directory of snapshots was given. */
  readonly source: string;
  readonly newRevision: number;
  /** The time of the restored state, if the backup records it. */
  readonly time?: string | undefined;
  readonly timeline?: string;
}

export interface RestoredBackup {
  readonly point: RestoredRevision;
  readonly backup: BackupAssessment;
}

/** A rehearsal keeps the backup's revisions and its auth status. */
export interface Rehearsal {
  readonly space: FreeSpaceGuard;
  /** Reads the backup's state from a snapshot file, which exists until the result settles. */
  readonly inspect: ((getPath: () => Promise<string>) => Promise<void>) | undefined;
}

export interface RestoreJob {
  readonly rehearsal?: Rehearsal | undefined;
  readonly deps: RestoreDeps;
  readonly environment: Environment;
  readonly target: RestoreTarget;
  readonly skipsHashCheck: boolean;
  readonly decryptor: Decryptor | undefined;
  /** The flag that takes the identities, by default `identity`. */
  readonly flag?: string;
  readonly member: MemberRequest;
  readonly workDirectory: string;
  readonly space: FreeSpaceGuard;
  readonly warn: (message: string) => void;
}

export async function restoreBackup(backup: FoundBackup, job: RestoreJob): Promise<RestoredBackup> {
  const spoolPath = join(job.workDirectory, "snapshot.db");
  const spool = (chunks: AsyncIterable<Uint8Array>) => writeSpool(spoolPath, chunks, job.space);
  try {
    if (backup.kind === "archive") return await replayArchive(job, backup.url, spool);
    const options = { ...job, spool, getDecryptor: () => Promise.resolve(job.decryptor) };
    return await withPlainSnapshot(backup, options, (path) => loadFile(job, backup.name, path));
  } finally {
    await rm(spoolPath, { force: true });
  }
}

/** Creates a private file, and rejects before it takes the space that `space` protects. */
async function writeSpool(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  space: FreeSpaceGuard,
): Promise<string> {
  async function* guarded(): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      await space.add(chunk.length);
      yield chunk;
    }
  }
  await writeFile(path, guarded(), { mode: 0o600 });
  return path;
}

async function replayArchive(
  job: RestoreJob,
  url: string,
  spool: (chunks: AsyncIterable<Uint8Array>) => Promise<string>,
): Promise<RestoredBackup> {
  const { deps, target, decryptor, member, workDirectory, warn, rehearsal } = job;
  const store = await openObjectStore(parseStoreUrl(url), deps.env, job.environment);
  const archive = new ArchiveReader({ deps, store, decryptor });
  try {
    // A listing after the plan could include a later state than the restored one.
    const timelines = rehearsal === undefined ? [] : await archive.timelines();
    const plan = await archive.plan(target);
    if (plan.isSuspect) warn(`the last "backup verify" of timeline ${plan.timeline} failed`);
    await rehearsal?.space.reserve(plan.snapshot.bytes);
    let replay: InspectedReplay | undefined;
    const inspect =
      rehearsal?.inspect &&
      (async (state: InspectedReplay) => {
        replay = state;
        await rehearsal.inspect?.(() => spool(state.chunks));
      });
    const source = archive.restoreSource(plan, { workDirectory, warn, inspect, advance: () => {} });
    const { point: restored, newRevision } = await restoreMember(source, member);
    const { revision, timeMs, timeline, backupSettings } = restored;
    const summary = timelines.find(({ id }) => id === timeline);
    const isLatest = (target.revision ?? target.timeMs) === undefined;
    return {
      point: {
        source: objectUrl(store.url, ""),
        revision,
        newRevision,
        time: formatTime(timeMs),
        timeline,
        backupSettings,
      },
      backup: assessArchive({ restored, summary, replay, isLatest }, warn),
    };
  } finally {
    archive.close();
  }
}

async function loadFile(job: RestoreJob, name: string, path: string): Promise<RestoredBackup> {
  const { deps, skipsHashCheck, member, warn, rehearsal } = job;
  await rehearsal?.space.reserve((await stat(path)).size);
  if (skipsHashCheck && rehearsal !== undefined) {
    warn(`--skip-hash-check is set, so corrupt values in ${name} are not detected`);
  }
  const source = snapshotSource(deps, { snapshotPath: path, skipHashCheck: skipsHashCheck });
  const load: typeof source.load = (directory, log) =>
    source.load(directory, log).catch((cause: unknown) => {
      throw new Error(`cannot restore ${name}: ${toError(cause).message}`, { cause });
    });
  const { revision, newRevision } = await restoreMember({ ...source, name, load }, member);
  const point = { source: name, revision, newRevision };
  const { provenance, backupSettings } = await readDescription(deps.env.fs, path);
  await rehearsal?.inspect?.(() => Promise.resolve(path));
  return {
    point: { ...point, backupSettings, time: provenance && formatTime(provenance.timeMs) },
    backup: assessSnapshot(name, provenance, warn),
  };
}
