import type { Command } from "../../command.ts";
import { commandError, SilentExit } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { clusterEndpoints } from "./cluster-endpoints.ts";
import { elapsedSince, printResult } from "../shared/print-result.ts";
import { formatError } from "../../format-error.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { logLine } from "../../io/log.ts";
import { withOffline } from "../../offline.ts";

/** Defragments the data directory of a stopped member, like `etcdutl defrag`. */
export const defragOffline: Command = async ({ flags, io }) => {
  if (!flags.changed("data-dir")) {
    throw commandError('required flag(s) "data-dir" not set');
  }
  const path = flags.string("data-dir");
  const start = process.hrtime.bigint();
  try {
    const { bytesBefore, bytesAfter } = await withOffline((offline) =>
      offline.defragmentDataDir(path),
    );
    logLine(io, "info", "finished defragmenting directory", {
      path,
      "size-before": humanizeBytes(bytesBefore),
      size: humanizeBytes(bytesAfter),
      took: elapsedSince(start),
    });
  } catch (error) {
    const message = `Failed to defragment etcd data[${path}] (${(error as Error).message})`;
    throw commandError(message, { cause: error });
  }
};

export const defrag: Command = async (context) => {
  const { explain, flags, io, session } = context;
  if (flags.changed("data-dir")) return defragOffline(context);
  const openSession = await session();
  const { client, call } = openSession;
  let failures = 0;
  for (const endpoint of await clusterEndpoints(openSession)) {
    const start = process.hrtime.bigint();
    try {
      await call((options) => client.maintenance.defragment(endpoint, options));
      const took = elapsedSince(start);
      const text = `Finished defragmenting etcd member[${endpoint}]. took ${took}`;
      await printResult(context, text, { endpoint, took });
    } catch (error) {
      failures++;
      const details = `took ${elapsedSince(start)}. (${formatError(error)})`;
      await explain(error);
      io.err(`Failed to defragment etcd member[${endpoint}]. ${details}\n`);
    }
  }
  if (failures > 0) throw new SilentExit(ExitCode.error);
  return undefined;
};
