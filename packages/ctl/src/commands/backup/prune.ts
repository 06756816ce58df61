/** `backup prune`: deletes what is beyond a retention limit, or a whole timeline. */
import type { PlannedPrune, PruneOptions } from "@kvorum/server/offline";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { confirmOrAbort, requireInteractive } from "../../io/confirm.ts";
import { openSpinner } from "../../io/progress.ts";
import type { Style } from "../../io/style.ts";
import { pluralize } from "../../printers/format-key.ts";
import { rejectEmptyFlags } from "../shared/arguments.ts";
import { rejectFlags } from "../shared/restore/restore-options.ts";
import { timelineJson, timelineLines, timelineTable } from "./format-timelines.ts";
import { findFrom, withArchive } from "./with-archive.ts";

const LIMITS = ["retention", "retention-count"];

/** There is no default limit, because it could delete what the members' flags keep. */
function readOptions(flags: FlagValues): PruneOptions {
  rejectEmptyFlags(flags, ["drop-timeline", "timeline"]);
  const dropTimeline = flags.string("drop-timeline") || undefined;
  if (dropTimeline !== undefined) {
    rejectFlags(flags, [...LIMITS, "timeline"], "cannot be combined with --drop-timeline");
  } else if (!LIMITS.some((name) => flags.changed(name))) {
    throw badArguments("backup prune requires --retention, --retention-count or --drop-timeline");
  }
  const invalid = LIMITS.find((name) => flags.changed(name) && flags.number(name) <= 0);
  if (invalid !== undefined) {
    throw badArguments(`--${invalid} must be positive; omit it for no limit`);
  }
  const ageMs = Math.ceil(flags.milliseconds("retention"));
  const timeline = flags.string("timeline") || undefined;
  return { policy: { ageMs, count: flags.number("retention-count") }, dropTimeline, timeline };
}

function pruneLines(
  { timelines, remaining }: PlannedPrune,
  style: Style,
  verb: "Deleted" | "Would delete",
): string[] {
  const deletions = timelines.map(({ id, isDropped, snapshots, objects, bytes }) => {
    const amount = `${pluralize(objects, "object")}, including ${pluralize(snapshots, "snapshot")} (${humanizeBytes(bytes)})`;
    return `${verb} ${isDropped ? "all" : "part"} of timeline ${id}: ${amount}`;
  });
  return [
    ...(deletions.length === 0 ? ["Nothing to delete."] : deletions),
    "",
    "What stays restorable:",
    ...timelineLines(remaining, style),
  ];
}

async function confirm({ flags, io }: CommandContext, plan: PlannedPrune): Promise<void> {
  if (flags.bool("yes")) return;
  requireInteractive(io);
  const style = await io.loadStyle("stderr");
  for (const line of pruneLines(plan, style, "Would delete")) io.err(`${line}\n`);
  await confirmOrAbort(io, "This cannot be undone. Continue?", "nothing was deleted");
}

export const backupPrune: Command = async (context) => {
  const { args, flags, io } = context;
  if (args.length > 0) {
    throw badArguments("backup prune takes no arguments; name the archive with --from");
  }
  const options = readOptions(flags);
  const isDryRun = flags.bool("dry-run");
  // A read-only context also protects the archive that is found through it.
  if (!isDryRun && !flags.changed("from")) await (await context.session()).checkWritable();
  return withArchive(context, await findFrom(context), async (archive, clusterTimeline) => {
    const plan = await archive.planPrune({ ...options, clusterTimeline });
    if (plan.isHeldBack) {
      io.err(
        "Warning: some backups have expired by this host's clock, but not by the cluster's running time, so they are kept; " +
          "check the clock, or use --retention-count\n",
      );
    }
    if (!isDryRun && plan.timelines.length > 0) {
      await confirm(context, plan);
      if (plan.watchMs > 0) {
        const seconds = Math.ceil(plan.watchMs / 1000);
        io.err(`Waiting ${seconds}s to confirm that no cluster writes to the timeline\n`);
      }
      using _spinner = await openSpinner(io, `pruning ${archive.url}`);
      await plan.execute();
    }
    return {
      kind: "listing",
      lines: (style) => pruneLines(plan, style, isDryRun ? "Would delete" : "Deleted"),
      table: () => timelineTable(plan.remaining),
      json: () => ({
        url: archive.url,
        dryRun: isDryRun,
        deleted: plan.timelines.map(({ id, isDropped, snapshots, objects, bytes }) => ({
          timeline: id,
          dropped: isDropped,
          snapshots,
          objects,
          bytes,
        })),
        remaining: plan.remaining.map(timelineJson),
      }),
    };
  });
};
