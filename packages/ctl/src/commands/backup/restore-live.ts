/** `backup restore --live`: restores all keys, or one prefix, from an archive into the running cluster. */
import { type BackupStatus, EtcdError, EtcdErrors, GrpcCode, hasStatus } from "@kvorum/proto";
import type { FoundBackup } from "@kvorum/server/offline";
import { isRangeEmpty } from "../../bulk/read-keys.ts";
import type { CommandContext } from "../../command.ts";
import { commandError } from "../../ctl-error.ts";
import { prefixRange } from "../../input/key-range.ts";
import type { Store } from "../../keyspace/pages.ts";
import type { Listing } from "../../report.ts";
import {
  checkLiveRestore,
  type LiveRestore,
  liveReport,
  planLiveRestore,
  replaceContents,
  unreadPlan,
} from "../shared/restore/replace-contents.ts";
import { warnAboutPurgedPrefix } from "../shared/restore/restore-effects.ts";
import { writeBackPrefix } from "../shared/restore/write-back-prefix.ts";
import {
  formatPlanned,
  formatRestored,
  type PlannedSource,
  sourceFields,
  withPlannedSource,
  withRestoredState,
} from "./planned-source.ts";

/** A cluster that has neither keys nor a lineage was set up to receive a backup. */
async function checkLineage(
  { flags, session }: CommandContext,
  { archive, plan }: PlannedSource,
  lineage: string,
): Promise<void> {
  if (flags.bool("allow-other-cluster") || (lineage !== "" && lineage === plan.lineage)) return;
  if (lineage === "" && (await isRangeEmpty(await session(), prefixRange("")))) return;
  const reason =
    lineage === "" ? "has keys and has never been backed up" : `has lineage ${lineage}`;
  throw commandError(
    `${archive.url} is the backup of another cluster: timeline ${plan.timeline} has lineage ${plan.lineage || "unknown"}, ` +
      `and this cluster ${reason}; nothing was changed; check --from and the endpoints, or pass --allow-other-cluster`,
  );
}

async function restoreToCluster(
  context: CommandContext,
  source: PlannedSource,
  live: LiveRestore,
): Promise<Listing> {
  await checkLineage(context, source, live.lineage);
  if (source.plan.lacksIdentity) {
    return liveReport(live, unreadPlan(live, formatPlanned(source)), sourceFields(source));
  }
  // A dry run replays the archive too, because only the restored state shows its users and purged values.
  return withRestoredState(context.io, source, async (state) => {
    const isDryRun = context.flags.bool("dry-run");
    const plan = await planLiveRestore(live, {
      description: isDryRun ? formatPlanned(source) : formatRestored(state.point),
      revisionMin: source.plan.highestRevision,
      isOwn: live.lineage !== "" && live.lineage === source.plan.lineage,
      upload: await state.snapshot(0),
      readContents: (purges) => state.contents(purges),
    });
    if (isDryRun) return liveReport(live, plan, sourceFields(source));
    const outcome = await replaceContents(context, live, plan);
    return liveReport(live, plan, sourceFields(source, state.point), outcome);
  });
}

/** Returns undefined if the caller lacks the root role, which writing back a prefix does not require. */
async function tryReadAncestry({
  client,
  call,
}: Store): Promise<Pick<BackupStatus, "lineage" | "timeline"> | undefined> {
  try {
    return (await call((options) => client.backup.status(options))).status;
  } catch (error) {
    if (error instanceof EtcdError && error.code === GrpcCode.Unimplemented) {
      return { lineage: "", timeline: "" };
    }
    if (hasStatus(error, EtcdErrors.permissionDenied)) return undefined;
    throw error;
  }
}

async function restorePrefix(
  context: CommandContext,
  source: PlannedSource,
  lineage: string | undefined,
): Promise<undefined> {
  const { flags, io } = context;
  const session = await context.session();
  if (!flags.bool("dry-run")) await session.checkWritable();
  if (lineage !== undefined) await checkLineage(context, source, lineage);
  else if (!flags.bool("allow-other-cluster")) {
    io.err(
      "Warning: without the root role, it cannot be checked that the archive belongs to this cluster\n",
    );
  }
  await withRestoredState(io, source, async (state) => {
    const { timeline, revision } = state.point;
    io.err(`Read ${formatRestored(state.point)}\n`);
    await warnAboutPurgedPrefix(context, state);
    const resumeHint = `run the command again with --timeline ${timeline} --to ${revision}`;
    return writeBackPrefix(context, state, resumeHint);
  });
}

export async function restoreArchive(
  context: CommandContext,
  from: FoundBackup | undefined,
): Promise<Listing | undefined> {
  if (context.flags.changed("prefix")) {
    const cluster = await tryReadAncestry(await context.session());
    const restore = (source: PlannedSource) => restorePrefix(context, source, cluster?.lineage);
    return withPlannedSource(context, from, restore, cluster?.timeline);
  }
  const live = await checkLiveRestore(context);
  const restore = (source: PlannedSource) => restoreToCluster(context, source, live);
  return withPlannedSource(context, from, restore, live.timeline);
}
