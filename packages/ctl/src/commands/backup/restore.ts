/** `backup restore`: validates the flags, plans the restore and passes it to its destination. */
import { checkPreviewFlags } from "../../bulk/run-bulk-change.ts";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { rejectEmptyFlags } from "../shared/arguments.ts";
import { optionalTimeFlag } from "../shared/time-flag.ts";
import {
  checkLiveFlags,
  DATA_DIR_FLAG_NAMES,
  readBump,
  readDataDirFlags,
  rejectFlags,
} from "../shared/restore/restore-options.ts";
import type { PlannedSource } from "./planned-source.ts";
import { restoreToCluster, restorePrefix, tryReadAncestry } from "./restore-live.ts";
import { restoreToDataDir, restoreToFile, withOutput } from "./restore-offline.ts";
import { withArchive } from "./with-archive.ts";
import { checkLiveRestore } from "../shared/restore/replace-contents.ts";

const FORMAT_NAME = /^(?:json|yaml|table|raw|(?:go-)?template(?:=.*)?)$/s;

function checkFlags(flags: FlagValues): void {
  rejectEmptyFlags(flags, ["data-dir", "output", "timeline"]);
  const output = flags.string("output");
  if (FORMAT_NAME.test(output)) {
    throw badArguments(
      `for backup restore, -o is the output file: use -w json or -w table, or -o ./${output} for a file with that name`,
    );
  }
  const isLive = flags.bool("live");
  if ([flags.changed("data-dir"), output !== "", isLive].filter(Boolean).length !== 1) {
    throw badArguments("backup restore requires exactly one of --data-dir, --output and --live");
  }
  checkLiveFlags(flags, ["allow-other-cluster"]);
  if (output !== "") rejectFlags(flags, DATA_DIR_FLAG_NAMES, "requires --data-dir");
  if (!isLive && !flags.changed("from")) {
    throw badArguments("--data-dir and --output require --from, the archive to restore from");
  }
  readBump(flags);
}

export const backupRestore: Command = async (context) => {
  const { args, flags } = context;
  if (args.length > 0) {
    throw badArguments("backup restore takes no arguments; name the archive with --from");
  }
  checkFlags(flags);
  checkPreviewFlags(context);
  const to = optionalTimeFlag(flags, "to");
  const timeline = flags.string("timeline") || undefined;
  const withSource = <T>(
    work: (source: PlannedSource) => Promise<T>,
    clusterTimeline?: string,
  ): Promise<T> =>
    withArchive(context, async (archive) => {
      const point = { revision: to?.revision, timeMs: to?.time };
      // The dry run of a prefix lists its keys, so it must read them.
      const isPreview = flags.bool("dry-run") && !flags.changed("prefix");
      const plan = await archive.plan({ timeline, clusterTimeline, ...point }, { isPreview });
      if (plan.lacksIdentity) {
        context.io.err("Warning: the backup is encrypted; the restore itself needs --identity\n");
      }
      if (plan.isSuspect) {
        context.io.err(`Warning: the last "backup verify" of timeline ${plan.timeline} failed\n`);
      }
      return work({ archive, plan });
    });
  if (flags.changed("data-dir")) {
    return withSource((source) => restoreToDataDir(context, source, readDataDirFlags(flags)));
  }
  if (flags.changed("output")) {
    return withOutput(context, (stream) =>
      withSource((source) => restoreToFile(context, source, stream)),
    );
  }
  if (flags.changed("prefix")) {
    const cluster = await tryReadAncestry(await context.session());
    return withSource(
      (source) => restorePrefix(context, source, cluster?.lineage),
      cluster?.timeline,
    );
  }
  const live = await checkLiveRestore(context);
  return withSource((source) => restoreToCluster(context, source, live), live.timeline);
};
