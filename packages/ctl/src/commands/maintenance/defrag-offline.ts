/** etcdutl's `defrag`: on the data directory of a member that does not run. */
import type { Command } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { logLine } from "../../host/log.ts";
import { withOffline } from "../../offline.ts";
import { tookSince } from "./endpoint.ts";

export const defragOffline: Command = async ({ flags, host }) => {
  const path = flags.string("data-dir");
  const start = process.hrtime.bigint();
  try {
    const { bytesBefore, bytesAfter } = await withOffline((offline) =>
      offline.defragmentDataDir(path),
    );
    logLine(host, "info", "finished defragmenting directory", {
      path,
      "size-before": humanizeBytes(bytesBefore),
      size: humanizeBytes(bytesAfter),
      took: tookSince(start),
    });
  } catch (error) {
    const message = `Failed to defragment etcd data[${path}] (${(error as Error).message})`;
    throw new CtlError(ExitCode.error, message, { cause: error });
  }
  return undefined;
};
