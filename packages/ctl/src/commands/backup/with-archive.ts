/** Opens the archive that `--from` names, or else the cluster's, and reports the progress of reading it. */
import { fileURLToPath } from "node:url";
import type { BackupArchive, FoundBackup, ReplayOptions } from "@kvorum/server/offline";
import type { CommandContext } from "../../command.ts";
import { commandError } from "../../ctl-error.ts";
import { tryStat } from "../../io/file-identity.ts";
import type { Io } from "../../io/io.ts";
import { openProgress, type Progress } from "../../io/progress.ts";
import { withOffline } from "../../offline.ts";
import { checkIdentityFlag, readIdentities } from "../../input/identities.ts";
import { findBackup } from "../../input/snapshot-input.ts";
import { rejectEmptyFlags } from "../shared/arguments.ts";
import { readBackupStatus } from "../shared/read-backup-status.ts";
import { readStorageEngine } from "../shared/restore/restore-options.ts";
import { checkFormat } from "../shared/result-listing.ts";

interface Location {
  readonly url: string;
  /** Set if the archive was found through a cluster that is archiving to it. */
  readonly clusterTimeline?: string | undefined;
}

async function findClusterArchive(context: CommandContext): Promise<Location> {
  const session = await context.session();
  await checkFormat(context, session.printer);
  const remedy = "name the archive with --from";
  const { archiver, progress, timeline } = await readBackupStatus(
    session,
    "looking up the archive",
    remedy,
  );
  const url = progress?.url;
  if (!url) throw commandError(`the cluster has no backup archive; ${remedy}`);
  if (url.startsWith("file:") && (await tryStat(fileURLToPath(url))) === undefined) {
    const host = archiver === "" ? "a member" : archiver;
    const text = `the cluster's archive, ${url}, is not accessible from here; run this command on the host of ${host}, or ${remedy}`;
    throw commandError(text);
  }
  return { url, clusterTimeline: (archiver !== "" && timeline) || undefined };
}

/** Resolves to undefined without `--from`. `archiveFlags` are the command's flags that a snapshot cannot satisfy. */
export async function findFrom(
  context: CommandContext,
  archiveFlags: readonly string[] = [],
): Promise<FoundBackup | undefined> {
  const { flags, io } = context;
  rejectEmptyFlags(flags, ["from"]);
  await checkFormat(context);
  const path = flags.string("from");
  // A wrong key file is reported before any request to the backup's location.
  checkIdentityFlag(context, path);
  await readIdentities(context);
  return path === "" ? undefined : findBackup({ io, flags, path }, archiveFlags);
}

export async function withArchive<T>(
  context: CommandContext,
  from: FoundBackup | undefined,
  work: (archive: BackupArchive, clusterTimeline: string | undefined) => Promise<T>,
): Promise<T> {
  const { flags, io } = context;
  if (from?.kind === "snapshot") {
    throw commandError(
      `${from.name} is a snapshot file, which has no timelines; name a continuous backup`,
    );
  }
  const storageEngine = flags.has("storage-engine") ? readStorageEngine(flags) : undefined;
  const identities = await readIdentities(context);
  const { url, clusterTimeline }: Location = from ?? (await findClusterArchive(context));
  const archive = await withOffline((offline) =>
    offline.openArchive(url, { identities, environment: io.env, storageEngine }),
  );
  try {
    return await work(archive, clusterTimeline);
  } finally {
    archive.close();
  }
}

type ReplayProgress = Omit<ReplayOptions, "workDirectory"> &
  Pick<Progress, "log"> & { readonly warnNow: (message: string) => void };

/** `warn` prints each message once, at the end, because a replay that is retried repeats it. */
export async function withReplayProgress<T>(
  io: Io,
  title: string,
  work: (progress: ReplayProgress) => Promise<T>,
): Promise<T> {
  const warnings = new Set<string>();
  try {
    using progress = await openProgress(io, title);
    progress.log(title, {});
    return await work({
      advance: (bytes, total) => progress.advance(bytes, total),
      log: (message, fields) => progress.log(message, fields),
      warnNow: (message) => progress.warn(message),
      warn: (message) => void warnings.add(message),
    });
  } finally {
    for (const warning of warnings) io.err(`Warning: ${warning}\n`);
  }
}
