import { DeleteRangeRequest, type KeyRange } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import type { Io } from "../../io/io.ts";
import { pause } from "../../io/pause.ts";
import { parseKeyRange, PREFIX_FROM_KEY_CONFLICT } from "../shared/arguments.ts";
import { DECODE_FLAGS } from "../shared/flags.ts";

/** Delay before a range is deleted without `--range`, so that the user can interrupt the command. */
const RANGE_DELETE_DELAY_MS = 2_000;

async function warnAndWait(io: Io, from: string, to: string): Promise<void> {
  io.err(
    `Warning: Keys between ${quote(from)} and ${quote(to)} will be deleted. ` +
      "Please interrupt the command within next 2 seconds to cancel. " +
      "You can provide `--range` flag to avoid the delay.\n",
  );
  await pause(RANGE_DELETE_DELAY_MS);
}

/**
 * Builds the request for `del`, on the command line or in a transaction. `onUnconfirmedRange` is called for a range
 * without `--range`; by default it warns and gives the user time to interrupt.
 */
export async function buildDeleteRequest(
  args: readonly string[],
  flags: FlagValues,
  io: Io,
  onUnconfirmedRange: typeof warnAndWait = warnAndWait,
): Promise<DeleteRangeRequest> {
  const [key, end] = args;
  if (key === undefined || args.length > 2) {
    throw badArguments(
      "del command needs one argument as key and an optional argument as range_end",
    );
  }
  if (flags.bool("prefix") && flags.bool("from-key")) throw badArguments(PREFIX_FROM_KEY_CONFLICT);
  const range = parseKeyRange(args, flags);
  if (end !== undefined && !flags.bool("range")) {
    (await import("../../input/range-mistake.ts")).checkRangeWords(key, end);
    await onUnconfirmedRange(io, key, end);
  }
  return DeleteRangeRequest.create({ ...range, prevKv: flags.bool("prev-kv") });
}

/** Scripts and etcdctl's users get only the count. */
function showsUndo({ io, path }: CommandContext): boolean {
  return io.stdoutIsTerminal && io.stderrIsTTY && io.isQuiet !== true && path[0].isDropIn !== true;
}

async function runAsBulkChange(context: CommandContext, range: KeyRange): Promise<undefined> {
  const { runBulkChange } = await import("../../bulk/run-bulk-change.ts");
  const { planDeletion } = await import("./delete-range.ts");
  await runBulkChange(context, {
    plan: (plan, store) => planDeletion(plan, store, range),
    undo: showsUndo(context) ? {} : undefined,
  });
}

/** Like etcdctl, deletes a range atomically in one request. In scripts, it neither prompts nor reads first. */
export const del: Command = async (context) => {
  const { args, flags, io, session } = context;
  const isDryRun = flags.bool("dry-run");
  const isBatched = flags.bool("in-batches");
  if (isBatched && flags.bool("prev-kv")) {
    throw badArguments(
      "--in-batches cannot print values; omit --prev-kv, and save them with export first",
    );
  }
  const isConfirmed = isDryRun || flags.bool("yes");
  const skipWarning = (): Promise<void> => Promise.resolve();
  if (flags.bool("diff") || DECODE_FLAGS.some(({ name }) => flags.bool(name))) {
    (await import("../../bulk/run-bulk-change.ts")).checkPreviewFlags(context);
  }
  const request = await buildDeleteRequest(
    args,
    flags,
    io,
    isConfirmed ? skipWarning : warnAndWait,
  );
  if (isDryRun || isBatched) return runAsBulkChange(context, request);
  const store = await session();
  const mayPrompt = request.rangeEnd.length > 0 && io.stdinIsTerminal && !isConfirmed;
  const response = mayPrompt
    ? await (await import("./delete-range.ts")).deleteIfConfirmed(io, store, request)
    : await store.call((options) => store.client.kv.deleteRange(request, options));
  if (response.deleted <= 1 || !showsUndo(context)) return { kind: "del", response };
  await context.print({ kind: "del", response });
  const { formatUndo } = await import("./delete-range.ts");
  const prefix = flags.bool("prefix") ? args[0] : undefined;
  for (const line of formatUndo(request, prefix, response.header!.revision)) io.err(`${line}\n`);
  return undefined;
};
