/** `check datascale`: measures a member's memory usage for a data set of known size. */
import type { Command, CommandContext } from "../../command.ts";
import { SilentExit } from "../../ctl-error.ts";
import { valueOf } from "../../diagnosis/observations.ts";
import { parseMetrics, readPage } from "../../diagnosis/member-http.ts";
import { ExitCode } from "../../exit-codes.ts";
import { tlsOptions } from "../../connection/client-options.ts";
import {
  compactAt,
  defragmentAll,
  deleteKeys,
  parseLoadModel,
  printErrors,
  requireEmptyPrefix,
  writeUntilInterrupted,
} from "./workload.ts";

const MODELS = {
  s: { pairs: 10_000, clients: 50 },
  m: { pairs: 100_000, clients: 200 },
  l: { pairs: 1_000_000, clients: 500 },
  xl: { pairs: 3_000_000, clients: 1000 },
} as const;

const KEY_BYTES = 512;
const VALUE_BYTES = 512;
const MEMORY_METRIC = "process_resident_memory_bytes";
const MEGABYTE = 1024 * 1024;

async function readMemoryUsage(context: CommandContext, when: "before" | "after"): Promise<number> {
  const { endpoints, flags } = await context.session();
  const timeoutMs = flags.milliseconds("command-timeout");
  const page = await readPage(endpoints[0] ?? "", "/metrics", {
    tls: await tlsOptions(flags),
    timeoutMs,
  });
  const bytes = valueOf(parseMetrics(page))?.value(MEMORY_METRIC);
  if (bytes) return bytes;
  if ("missing" in page) context.io.out(`${page.missing}\n`);
  context.io.out(`FAIL: Could not read ${MEMORY_METRIC} ${when} the put operations.\n`);
  throw new SilentExit(ExitCode.error);
}

export const checkDatascale: Command = async (context) => {
  const { flags, io, path, session } = context;
  const model = MODELS[parseLoadModel(flags.string("load"))];
  const prefix = flags.string("prefix");
  const { client, checkWritable } = await session();
  await checkWritable();
  await requireEmptyPrefix(client, prefix, `${path[0].name} del --prefix ${prefix}`);
  const before = await readMemoryUsage(context, "before");
  const size = `${KEY_BYTES + VALUE_BYTES} bytes per key-value, ${model.clients} concurrent clients`;
  io.out(`Start data scale check for work load [${model.pairs} key-value pairs, ${size}].\n`);
  const { errors } = await writeUntilInterrupted(
    context,
    `writing ${model.pairs} pairs`,
    "written",
    {
      clients: model.clients,
      prefix,
      keyBytes: KEY_BYTES,
      valueBytes: VALUE_BYTES,
      count: model.pairs,
    },
  );
  const after = await readMemoryUsage(context, "after");
  const revision = await deleteKeys(client, prefix);
  if (flags.bool("auto-compact")) await compactAt(context, client, revision);
  if (flags.bool("auto-defrag")) await defragmentAll(context, client);
  if (printErrors(context, errors)) throw new SilentExit(ExitCode.error);
  const used = ((after - before) / MEGABYTE).toFixed(2);
  io.out(`PASS: Approximate system memory used : ${used} MB.\n`);
};
