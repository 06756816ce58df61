/** `backup now`: requests a full snapshot and waits until it is archived. */
import { type BackupProgress, BackupState, type BackupStatus, isTransient } from "@kvorum/proto";
import { findResumeStep } from "../../advice/resume-backup.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { addConnectionFlags } from "../../advice/member-advice.ts";
import type { Command } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { isoTime } from "../../diagnosis/backup-summary.ts";
import { formatError } from "../../format-error.ts";
import { openSpinner } from "../../io/progress.ts";
import { FAST_POLL_MS, pause } from "../../io/pause.ts";
import type { Session } from "../../session/session.ts";
import { readBackupStatus } from "../shared/read-backup-status.ts";
import { checkFormat, formatPoint, resultListing } from "../shared/result-listing.ts";

/** Long enough for the archiver's retries, or for another member to take over. */
const FAILURE_MS_MAX = 30_000;

function findProblem({ state, archiver, progress }: BackupStatus): string | undefined {
  if (state === BackupState.WAITING) return progress && addConnectionFlags(progress.error);
  if (archiver === "") {
    return "the cluster has no archiver; start a member that has a backup location";
  }
  return progress?.error ? `the archiver ${archiver} is failing: ${progress.error}` : undefined;
}

async function waitForSnapshot(session: Session, index: number): Promise<BackupProgress> {
  const { flags } = session;
  const timeoutMs = flags.changed("command-timeout") && flags.milliseconds("command-timeout");
  const start = performance.now();
  for (let lastHealthy = start; ; await pause(FAST_POLL_MS)) {
    let problem: string | undefined;
    try {
      const status = await readBackupStatus(session, "continuous backup");
      const { progress } = status;
      problem = findProblem(status);
      if (progress !== undefined && progress.snapshotIndex >= index) {
        if (status.state !== BackupState.UNCHECKED) return progress;
        problem = "it has not been found in the archive";
      }
    } catch (error) {
      if (!isTransient(error, "overloaded")) throw error;
      problem = formatError(error);
    }
    const now = performance.now();
    if (problem === undefined) lastHealthy = now;
    if (now - lastHealthy > FAILURE_MS_MAX || (timeoutMs && now - start > timeoutMs)) {
      const reason = problem ?? "--command-timeout has passed";
      throw commandError(`the snapshot is requested but not archived yet: ${reason}`);
    }
  }
}

export const backupNow: Command = async (context) => {
  if (context.args.length > 0) throw badArguments("backup now takes no arguments");
  const session = await context.session();
  await checkFormat(context, session.printer);
  await session.checkWritable();
  const status = await readBackupStatus(session, "continuous backup");
  if (!status.enabled) {
    const remedy =
      findResumeStep(status) ??
      `run "${kvorumctl("config set", ["backup-to", "URL"])}", start the members with --backup-to, or use "snapshot save"`;
    throw commandError(`continuous backup is not enabled; ${String(remedy)}`);
  }
  const { index } = await session.call((options) => session.client.backup.snapshot(options));
  using _spinner = await openSpinner(context.io, "waiting for the archiver");
  const archived = await waitForSnapshot(session, index);
  const { url, snapshotRevision: revision, snapshotTime } = archived;
  return resultListing(
    [`Archived a snapshot of ${formatPoint(revision, snapshotTime)} to ${url}`],
    {
      url,
      revision,
      time: isoTime(snapshotTime),
    },
  );
};
