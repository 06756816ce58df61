/** `check perf`: tests whether a cluster sustains a minute of writes. */
import type { Client } from "@kvorum/client";
import type { Command, CommandContext } from "../../command.ts";
import { SilentExit } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import {
  compactAt,
  defragmentAll,
  deleteKeys,
  parseLoadModel,
  printErrors,
  requireEmptyPrefix,
  writeUntilInterrupted,
} from "./workload.ts";
import type { LoadStats } from "./write-load.ts";

const MODELS = {
  s: { perSecond: 150, clients: 50 },
  m: { perSecond: 1000, clients: 200 },
  l: { perSecond: 8000, clients: 500 },
  xl: { perSecond: 15_000, clients: 1000 },
} as const;

const DURATION_SECONDS = 60;
const KEY_BYTES = 256;
const VALUE_BYTES = 1024;

/**
 * Pass thresholds: the minimum fraction of the target throughput, and the maximum latency and standard deviation in
 * seconds.
 */
const THROUGHPUT_MIN = 0.9;
const SLOWEST_MAX = 0.5;
const STDDEV_MAX = 0.1;
const DECIMALS = 6;

/** Deletes the test keys. A failed deletion is printed and does not terminate the command. */
async function cleanUp(context: CommandContext, client: Client): Promise<void> {
  let revision: number;
  try {
    revision = await deleteKeys(client, context.flags.string("prefix"));
  } catch (error) {
    const text = formatError(error);
    context.io.out(`FAIL: Cleanup failed during key deletion: ERROR(${text})\n`);
    return;
  }
  if (context.flags.bool("auto-compact")) await compactAt(context, client, revision);
}

/** Prints the results. Returns true if all of them pass. */
function printResults(context: CommandContext, stats: LoadStats, perSecond: number): boolean {
  const { io } = context;
  const { writesPerSecond, slowest, stddev, errors } = stats;
  const hasErrors = printErrors(context, errors);
  const rate = `${Math.trunc(writesPerSecond) + 1} writes/s`;
  const throughputPassed = writesPerSecond / perSecond > THROUGHPUT_MIN;
  io.out(
    throughputPassed ? `PASS: Throughput is ${rate}\n` : `FAIL: Throughput too low: ${rate}\n`,
  );
  const slowestText = `${slowest.toFixed(DECIMALS)}s`;
  const stddevText = `${stddev.toFixed(DECIMALS)}s`;
  const latencyPassed = slowest <= SLOWEST_MAX;
  io.out(
    latencyPassed
      ? `PASS: Slowest request took ${slowestText}\n`
      : `Slowest request took too long: ${slowestText}\n`,
  );
  const stddevPassed = !(stddev > STDDEV_MAX);
  io.out(stddevPassed ? `PASS: Stddev is ${stddevText}\n` : `Stddev too high: ${stddevText}\n`);
  return !hasErrors && throughputPassed && latencyPassed && stddevPassed;
}

export const checkPerf: Command = async (context) => {
  const { flags, io, path, session } = context;
  const model = MODELS[parseLoadModel(flags.string("load"))];
  const prefix = flags.string("prefix");
  const { client, checkWritable } = await session();
  await checkWritable();
  await requireEmptyPrefix(client, prefix, `'${path[0].name} del --prefix ${prefix}'`);
  const stats = await writeUntilInterrupted(
    context,
    `writing for ${DURATION_SECONDS} s`,
    "writes",
    {
      ...model,
      prefix,
      keyBytes: KEY_BYTES,
      valueBytes: VALUE_BYTES,
      durationMs: DURATION_SECONDS * 1000,
    },
  );
  await cleanUp(context, client);
  if (flags.bool("auto-defrag")) await defragmentAll(context, client);
  const passed = printResults(context, stats, model.perSecond);
  io.out(passed ? "PASS\n" : "FAIL\n");
  if (!passed) throw new SilentExit(ExitCode.error);
};
