/** `import` and `apply`: write keys from a file. */
import { quote, toBytes } from "@kvorum/proto/go";
import { badArguments } from "../../ctl-error.ts";
import { startsWith } from "../../input/key-range.ts";
import { type KeyFile, readKeyFile } from "../../keyspace/files/key-file.ts";
import { formatKey, formatKeyCount, formatPrefix } from "../../printers/format-key.ts";
import { singleArgument } from "../shared/arguments.ts";
import { type FileSyncRequest, planFileSync } from "./plan-file-sync.ts";
import { leaseOptions } from "../../bulk/lease-rule.ts";
import {
  type BulkChange,
  checkPreviewFlags,
  runBulkChange,
  type Totals,
} from "../../bulk/run-bulk-change.ts";
import type { Command, CommandContext } from "../../command.ts";
import { withProgressBar } from "../../io/progress.ts";
import { INPUT_FORMATS } from "../../keyspace/files/formats.ts";
import { MAP_HINT } from "../../keyspace/files/shapes/shape.ts";
import { type Report, textListing } from "../../report.ts";

const prefixFlag = ({ flags }: CommandContext): Uint8Array | undefined =>
  flags.changed("prefix") ? toBytes(flags.string("prefix")) : undefined;

async function withKeyFile(
  context: CommandContext,
  name: string,
  use: (file: KeyFile) => Promise<void>,
): Promise<undefined> {
  const { args, flags, io } = context;
  const path = singleArgument(args, `${name} takes one file, or -`);
  checkPreviewFlags(context);
  const format = INPUT_FORMATS.find((known) => known === flags.string("format"));
  if (format === undefined && flags.changed("format")) {
    throw badArguments(
      `unknown format ${quote(flags.string("format"))}, expected ${INPUT_FORMATS.join(", ")}`,
    );
  }
  // A progress bar would interfere with typed input.
  const isInteractive = path === "-" && io.stdinIsTerminal;
  const terminal = { stderrIsTTY: io.stderrIsTTY && !isInteractive };
  await using file = await withProgressBar(terminal, { title: "Reading", unit: "bytes" }, (bar) =>
    readKeyFile(path, io, { format, prefix: prefixFlag(context), onProgress: bar.advance }),
  );
  for (const warning of file.warnings) io.err(`Warning: ${warning}\n`);
  await use(file);
}

/** Rejects a file with keys outside `--prefix`, because the flag implies that no other keys are written. */
async function rejectKeysOutside(file: KeyFile, prefix: Uint8Array | undefined): Promise<void> {
  if (prefix === undefined) return;
  for await (const records of file.records()) {
    const outside = records.find(({ key }) => !startsWith(key, prefix));
    if (outside === undefined) continue;
    const problem = `${formatKey(outside.key)} is not under --prefix ${formatKey(prefix)}`;
    throw badArguments(
      `${file.name}:${outside.line}: ${problem}; this file contains full key names, so omit the flag${file.keys === 1 ? MAP_HINT : ""}`,
    );
  }
}

function syncChange(
  { flags, io }: CommandContext,
  request: Pick<FileSyncRequest, "file" | "overwrites" | "prune">,
): BulkChange {
  const options = { ...leaseOptions(flags), ignoresLeases: flags.bool("ignore-leases") };
  return {
    plan: async (plan, store, bar) => {
      const { leaseNotes } = await planFileSync(plan, store, { ...request, ...options }, bar);
      for (const note of leaseNotes) io.err(`Warning: ${note}\n`);
    },
    undo: request.overwrites ? { includeLeased: options.includeLeased } : undefined,
  };
}

function importReport({
  changes: written,
  unchanged,
  revision,
  undoHint,
  skipped,
}: Totals): Report {
  const text = `${formatKeyCount(written)} imported`;
  return textListing([unchanged === 0 ? text : `${text}, ${unchanged} unchanged`], {
    ...(written === 0 ? {} : { revision }),
    written,
    unchanged,
    ...(skipped && { skipped }),
    ...undoHint,
  });
}

export const importKeys: Command = (context) =>
  withKeyFile(context, "import", async (file) => {
    const { flags } = context;
    await rejectKeysOutside(file, prefixFlag(context));
    const change = syncChange(context, { file, overwrites: flags.bool("force") });
    await runBulkChange(context, { ...change, summary: importReport });
  });

async function hasKeyUnder(file: KeyFile, prefix: Uint8Array): Promise<boolean> {
  for await (const records of file.records()) {
    if (records.some(({ key }) => startsWith(key, prefix))) return true;
  }
  return false;
}

/**
 * Returns the prefix under which `--prune` deletes keys. `prefixFlag` is the value of `--prefix`. An empty one is often
 * an unset variable, and so requires `force`.
 */
export async function resolvePrunePrefix(
  file: KeyFile,
  prefixFlag: Uint8Array | undefined,
  force: boolean,
): Promise<Uint8Array> {
  // An empty file is often the output of a failed program.
  if (file.keys === 0 && file.prefix === undefined) {
    throw badArguments("the file is empty, so --prune deletes nothing");
  }
  if (file.isPartial) {
    throw badArguments(
      `${file.name} does not list all keys of one prefix, so --prune cannot use it`,
    );
  }
  const prefix = prefixFlag ?? file.prefix;
  if (prefix === undefined) {
    throw badArguments(
      "the file declares no prefix, so --prune requires one, such as --prefix /app/",
    );
  }
  if (file.prefix !== undefined && !startsWith(prefix, file.prefix)) {
    throw badArguments(
      `the file covers only ${formatPrefix(file.prefix)}, not --prefix ${formatPrefix(prefix)}; omit the flag or narrow it`,
    );
  }
  const isDeclared = file.prefix !== undefined && !file.isRelative;
  if (isDeclared || force) return prefix;
  if (prefix.length === 0) {
    throw badArguments(
      '--prune with --prefix "" would cover all keys; if this is intended, add --force',
    );
  }
  if (await hasKeyUnder(file, prefix)) return prefix;
  throw badArguments(
    `no key in the file is under --prefix ${formatPrefix(prefix)}, so --prune would delete all keys under it; if this is intended, add --force`,
  );
}

export const apply: Command = (context) =>
  withKeyFile(context, "apply", async (file) => {
    const { flags } = context;
    const prune = flags.bool("prune")
      ? await resolvePrunePrefix(file, prefixFlag(context), flags.bool("force"))
      : undefined;
    if (prune === undefined) await rejectKeysOutside(file, prefixFlag(context));
    await runBulkChange(context, syncChange(context, { file, overwrites: true, prune }));
  });
