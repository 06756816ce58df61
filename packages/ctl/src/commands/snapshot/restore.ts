import { dirname } from "node:path";
import { provenanceWarnings } from "@kvorum/proto";
import type { RestoreOptions, SnapshotDescription } from "@kvorum/server/offline";
import { shellQuote } from "@kvorum/proto/text";
import { offlineResumeLines } from "../../advice/resume-backup.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { logLine, logWarning } from "../../io/log.ts";
import { findBackup, type SnapshotArgument, withSnapshotFile } from "../../input/snapshot-input.ts";
import { withOffline } from "../../offline.ts";
import type { Listing } from "../../report.ts";
import { singleArgument } from "../shared/arguments.ts";
import { describeInvocation } from "../shared/restore/restore-advice.ts";
import {
  checkLiveFlags,
  memberNames,
  readDataDirFlags,
  rejectFlags,
} from "../shared/restore/restore-options.ts";
import { withFileProgress } from "./file-progress.ts";
import { descriptionRows, printSummary, wantsSummary } from "./snapshot-summary.ts";
import { withQuiet } from "./with-quiet.ts";

const SAME_DATA =
  "restore the other members from the same file or revision: a member with a newer backup gets another cluster ID, and cannot join";

function describeBump(options: Pick<RestoreOptions, "autoBump" | "bumpRevision">): string {
  if (options.autoBump === true)
    return "raised when the cluster starts, so that watchers list again";
  return options.bumpRevision > 0n
    ? `raised by ${options.bumpRevision}`
    : "not raised, so restart the clients that watch or cache keys";
}

function printRestored(
  context: CommandContext,
  { name, dataDir, walDir, initialCluster, ...bump }: Omit<RestoreOptions, "snapshotPath">,
  description: SnapshotDescription,
): void {
  const others = memberNames({ initialCluster })
    .filter((other) => other !== name)
    .join(", ");
  const start = [
    "kvorum",
    "--name",
    name,
    "--data-dir",
    dataDir,
    ...(walDir ? ["--wal-dir", walDir] : []),
  ];
  const title = `Restored member ${name} of a new cluster into ${dataDir}, from this snapshot:`;
  printSummary(
    context,
    title,
    [...descriptionRows(description), ["revision", describeBump(bump)]],
    [
      ...(others
        ? [`Restore the same file for ${others}, changing only the name and peer URL.`]
        : []),
      'For a cluster from "kvorum init", delete this directory and use "kvorum init --restore" instead.',
      "Start the member's service, or run this with its usual URL and TLS flags:",
      `  ${start.map((word) => shellQuote(word)).join(" ")}`,
      ...offlineResumeLines(description.backupSettings),
    ],
  );
}

export const snapshotRestore: Command = withQuiet(async (context) => {
  const { args, flags, io } = context;
  const path = singleArgument(args, "snapshot restore requires exactly one argument");
  // etcdutl has neither --auto-bump nor --live.
  const hasAutoBumpFlag = flags.has("auto-bump") && flags.bool("auto-bump");
  if (hasAutoBumpFlag) {
    rejectFlags(flags, ["bump-revision", "prefix"], "cannot be combined with --auto-bump");
  }
  const argument = { io, flags, path, skipsHashCheck: flags.bool("skip-hash-check") };
  if (flags.has("live")) {
    checkLiveFlags(flags, ["dry-run"]);
    if (flags.bool("live")) return restoreLive(context, argument);
  }
  if (!hasAutoBumpFlag && flags.bigint("bump-revision") > 0n !== flags.bool("mark-compacted")) {
    throw badArguments("--mark-compacted required if --revision-bump > 0");
  }
  // A missing digest is left to the import, which reports it in etcdutl's words.
  const skipsHashCheck = argument.skipsHashCheck || undefined;
  return restoreFileToDataDir(context, { ...argument, operation: "open", skipsHashCheck });
});

async function restoreLive(
  context: CommandContext,
  argument: SnapshotArgument & { readonly skipsHashCheck: boolean },
): Promise<Listing | undefined> {
  const { flags, io } = context;
  (await import("../../bulk/run-bulk-change.ts")).checkPreviewFlags(context);
  if (io.isQuiet === true && (flags.bool("dry-run") || !flags.bool("yes"))) {
    throw badArguments(
      "--quiet hides the preview, so with --live it requires --yes and excludes --dry-run",
    );
  }
  const found = await findBackup(argument);
  return found.kind === "archive"
    ? (await import("../backup/restore-live.ts")).restoreArchive(context, found)
    : (await import("./restore-live.ts")).restoreFile(context, { ...argument, found });
}

export async function restoreFileToDataDir(
  context: CommandContext,
  argument: SnapshotArgument,
): Promise<undefined> {
  const { flags, io } = context;
  const skipHashCheck = argument.skipsHashCheck === true;
  const bumpRevision = flags.bigint("bump-revision");
  const markCompacted = bumpRevision > 0n;
  const autoBump = !flags.changed("bump-revision");
  const target = readDataDirFlags(flags);
  const spoolFallbacks = [dirname(target.dataDir), target.dataDir];
  await withSnapshotFile({ ...argument, spoolFallbacks }, async (file, snapshot) => {
    const path = snapshot.location;
    const source = kvorumctl("snapshot restore", [/^-./.test(path) ? `./${path}` : path], {
      "skip-hash-check": skipHashCheck,
      "bump-revision": !autoBump && String(bumpRevision),
      "mark-compacted": markCompacted,
    });
    const initSource = { restore: path, "skip-hash-check": skipHashCheck };
    const options: Omit<RestoreOptions, "snapshotPath"> = {
      ...target,
      advice: {
        ...describeInvocation(context, target, source, initSource),
        warn: (message) => logWarning(io, message),
      },
      skipHashCheck,
      bumpRevision,
      markCompacted,
      autoBump,
      // The log names the snapshot instead of its temporary copy.
      log: (message, fields) => {
        if (io.stderrIsTTY) return;
        logLine(io, "info", message, "path" in fields ? { ...fields, path } : fields);
      },
    };
    await withFileProgress(io, "restoring", file, (offline, onProgress) =>
      offline.restoreSnapshot({ ...options, snapshotPath: file, onProgress }),
    );
    const description = await withOffline((offline) => offline.describeSnapshot(file));
    for (const text of provenanceWarnings(description.provenance)) logWarning(io, text);
    if (snapshot.isChosen === true && memberNames(target).length > 1) logWarning(io, SAME_DATA);
    if (wantsSummary(context)) printRestored(context, options, description);
  });
}
