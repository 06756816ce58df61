import { CompactionRequest } from "@kvorum/proto";
import { parseInt64, toSafeNumber } from "@kvorum/proto/go";
import type { Command } from "../../command.ts";
import { commandError } from "../../ctl-error.ts";
import { singleArgument } from "../shared/arguments.ts";
import { printResult } from "../shared/print-result.ts";

export const compaction: Command = async (context) => {
  const { args, flags, session } = context;
  const argument = singleArgument(args, "compaction command needs 1 argument");
  const revision = parseInt64(argument, 10);
  if (revision.error !== undefined) throw commandError(revision.error);
  const { client, call } = await session();
  const request = CompactionRequest.create({
    revision: toSafeNumber(revision.value),
    physical: flags.bool("physical"),
  });
  await call((options) => client.kv.compact(request, options));
  await printResult(context, `compacted revision ${revision.value}`, {
    compactedRevision: request.revision,
  });
};
