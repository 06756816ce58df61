/** `export`: writes keys as human-readable text that suits diffs and version control. */
import type { KeyRange } from "@kvorum/proto";
import { quote, toBytes } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, badFeature, commandError } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { prefixRange } from "../../input/key-range.ts";
import { formatKeyCount } from "../../printers/format-key.ts";
import { FORMAT_NAMES, type FormatName, loadFormat } from "../../keyspace/files/formats.ts";
import { markFields, recordFields } from "../../keyspace/files/record.ts";
import { type Destination, guardDescriptor, openOutputStream } from "../../io/output-stream.ts";
import { STDOUT } from "../../io/stdout.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import { retryOnCompaction, type Page, readPages } from "../../keyspace/pages.ts";
import { openHistory } from "../../history/open-history.ts";
import { IncompleteRanges } from "../../history/incomplete-ranges.ts";
import { unsupportedFormatError } from "../../printers/printer.ts";
import { textListing } from "../../report.ts";
import { optionalPrefix } from "../shared/arguments.ts";
import { optionalTimeFlag } from "../shared/time-flag.ts";

function parseFormatName(text: string): FormatName {
  const name = FORMAT_NAMES.find((known) => known === text);
  if (name !== undefined) return name;
  throw badFeature(`unknown format ${quote(text)}, expected jsonl or yaml`);
}

interface ExportStats {
  readonly keys: number;
  readonly revision: number;
}

/** Yields the current keys or, with `--at`, the historical ones. */
async function* pagesToExport(
  { flags, session }: CommandContext,
  range: KeyRange,
): AsyncGenerator<Page, void, void> {
  const store = await session();
  const timeSpec = optionalTimeFlag(flags, "at");
  if (timeSpec === undefined) return yield* readPages(store, range);
  const history = await openHistory(store, range);
  const { revision } = await history.resolve(timeSpec);
  const unknown = new IncompleteRanges(revision);
  for await (const page of unknown.track(history.pages(range, { revision }))) {
    // An incomplete export would still declare its prefix, so `apply --prune` would delete the missing keys.
    if (unknown.warning !== undefined) {
      throw commandError(`${unknown.warning}; get --prefix --at shows the other keys`);
    }
    yield page;
  }
}

async function writeExport(
  context: CommandContext,
  emit: (text: string) => Promise<void>,
): Promise<ExportStats> {
  const prefix = optionalPrefix("export", context.args);
  const name = parseFormatName(context.flags.string("format"));
  const format = await loadFormat(name);
  const written = { keys: 0, revision: 0 };
  let text = format.formatEntry(markFields("begin", toBytes(prefix), name));
  for await (const { kvs, revision } of pagesToExport(context, prefixRange(prefix))) {
    for (const kv of kvs) text += format.formatEntry(recordFields(kv));
    await emit(text);
    text = "";
    written.keys += kvs.length;
    written.revision = revision;
  }
  await emit(text + format.formatEntry(markFields("end", toBytes(prefix), name)));
  return written;
}

async function writeStream(context: CommandContext, stream: Destination): Promise<ExportStats> {
  try {
    const written = await writeExport(context, (text) => stream.append(text));
    await stream.commit();
    return written;
  } finally {
    await stream.close();
  }
}

const OUTPUT_FORMATS: ReadonlySet<string> = new Set(["json", "jsonl", "yaml", "table", "raw"]);

/**
 * Returns the output path. Rejects format names: -o selects a format in other commands, but here it would
 * create a file named "yaml".
 */
function outputPath(flags: FlagValues): string {
  const path = flags.string("output");
  if (!OUTPUT_FORMATS.has(path)) return path;
  const text = `for export, -o is the output file: use --format jsonl or yaml, or -o ./${path} for a file with that name`;
  throw badArguments(text);
}

export const exportKeys: Command = async (context) => {
  const { flags, io, session } = context;
  const path = outputPath(flags);
  parseFormatName(flags.string("format"));
  optionalPrefix("export", context.args);
  optionalTimeFlag(flags, "at");
  const { format } = (await session()).printer;
  if (format !== "simple" && format !== "json") throw unsupportedFormatError(format);
  if (path === "") {
    const space = guardDescriptor(STDOUT, "stdout");
    await writeExport(context, async (text) => {
      await space?.add(Buffer.byteLength(text));
      io.out(Buffer.from(text));
      return io.flush();
    });
    return undefined;
  }
  const stream = await openOutputStream(path);
  const writeFile = () =>
    AtomicFile.write(path, (file) => writeExport(context, (text) => file.append(text)));
  const { keys, revision } = await (stream
    ? writeStream(context, stream)
    : retryOnCompaction(writeFile));
  if (stream?.isStdout === true) return undefined;
  return textListing([`${formatKeyCount(keys)} exported to ${path}`], {
    revision,
    keys,
    file: path,
  });
};
