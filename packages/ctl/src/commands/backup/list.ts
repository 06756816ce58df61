/** `backup list`: shows what can be restored from an archive. */
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { timelineJson, timelineLines, timelineTable } from "./format-timelines.ts";
import { findFrom, withArchive } from "./with-archive.ts";

export const backupList: Command = async (context) => {
  if (context.args.length > 0) {
    throw badArguments("backup list takes no arguments; name the archive with --from");
  }
  return withArchive(context, await findFrom(context), async (archive) => {
    const timelines = await archive.timelines();
    return {
      kind: "listing",
      lines: (style) => timelineLines(timelines, style),
      table: () => timelineTable(timelines),
      json: () => ({ url: archive.url, timelines: timelines.map(timelineJson) }),
    };
  });
};
