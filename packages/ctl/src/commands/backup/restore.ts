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
import { restoreFileToDataDir } from "../snapshot/restore.ts";
import { restoreFile } from "../snapshot/restore-live.ts";
import { withPlannedSource } from "./planned-source.ts";
import { restoreArchive } from "./restore-live.ts";
import { restoreToDataDir, restoreToFile, withOutput } from "./restore-offline.ts";
import { findFrom } from "./with-archive.ts";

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
  checkLiveFlags(flags);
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
  // An invalid time is reported before the backup is opened.
  optionalTimeFlag(flags, "to");
  const find = () => findFrom(context, ["to", "timeline", "output"]);
  if (flags.changed("output")) {
    return withOutput(context, async (stream) =>
      withPlannedSource(context, await find(), (source) => restoreToFile(context, source, stream)),
    );
  }
  const found = await find();
  const isLive = flags.bool("live");
  if (found?.kind === "snapshot") {
    if (!isLive) rejectFlags(flags, ["dry-run"], "requires --live or a continuous backup");
    const argument = { io: context.io, flags, path: found.location, found, skipsHashCheck: false };
    return isLive
      ? restoreFile(context, argument, !flags.bool("allow-other-cluster"))
      : restoreFileToDataDir(context, argument);
  }
  if (isLive) return restoreArchive(context, found);
  return withPlannedSource(context, found, (source) =>
    restoreToDataDir(context, source, readDataDirFlags(flags)),
  );
};
