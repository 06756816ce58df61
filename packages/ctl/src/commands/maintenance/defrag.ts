import type { Command } from "../../command.ts";
import { SilentExit } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { clusterEndpoints } from "./cluster-endpoints.ts";
import { tookSince } from "./endpoint.ts";
import { errorText } from "../../error-text.ts";
import { say } from "../shared/print-result.ts";

export const defrag: Command = async (context) => {
  const { explain, flags, host, session } = context;
  if (flags.changed("data-dir")) {
    const { defragOffline } = await import("./defrag-offline.ts");
    return defragOffline(context);
  }
  const open = await session();
  let failures = 0;
  for (const endpoint of await clusterEndpoints(open)) {
    const start = process.hrtime.bigint();
    try {
      await open.call((options) => open.client.maintenance.defragment(endpoint, options));
      const took = tookSince(start);
      const text = `Finished defragmenting etcd member[${endpoint}]. took ${took}`;
      await say(context, text, { endpoint, took });
    } catch (error) {
      failures++;
      const why = `took ${tookSince(start)}. (${errorText(error)})`;
      await explain(error);
      host.err(`Failed to defragment etcd member[${endpoint}]. ${why}\n`);
    }
  }
  if (failures > 0) throw new SilentExit(ExitCode.error);
  return undefined;
};
