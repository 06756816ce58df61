/** `import` and `apply`: write keys from a file. */
import { quote, toBytes } from "@kvorum/proto/go";
import { planFileSync } from "./plan-file-sync.ts";
import { resolvePrunePrefix } from "./prune-scope.ts";
import { checkPreviewFlags, runBulkChange, type Totals } from "../../bulk/run-bulk-change.ts";
import type { Command, CommandContext } from "../../command.ts";
import { withProgressBar } from "../../io/progress.ts";
import { startsWith } from "../../input/key-range.ts";
import { INPUT_FORMATS } from "../../keyspace/files/formats.ts";
import { type KeyFile, readKeyFile } from "../../keyspace/files/key-file.ts";
import { MAP_HINT } from "../../keyspace/files/shapes/shape.ts";
import { formatKeyCount, formatKey } from "../../printers/format-key.ts";
import type { Report } from "../../report.ts";
import { badArguments } from "../shared/arguments.ts";

const prefixFlag = ({ flags }: CommandContext): Uint8Array | undefined =>
  flags.changed("prefix") ? toBytes(flags.string("prefix")) : undefined;

async function withKeyFile(
  context: CommandContext,
  name: string,
  use: (file: KeyFile) => Promise<void>,
): Promise<undefined> {
  const { args, flags, io } = context;
  const [path] = args;
  if (path === undefined || args.length > 1) throw badArguments(`${name} takes one file, or -`);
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
  const file = await withProgressBar(terminal, { title: "Reading", unit: "bytes" }, (bar) =>
    readKeyFile(path, io, { format, prefix: prefixFlag(context), onProgress: bar.advance }),
  );
  for (const warning of file.warnings) io.err(`Warning: ${warning}\n`);
  try {
    await use(file);
  } finally {
    await file.close();
  }
  return undefined;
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

function importReport({ changes: written, unchanged, revision, undoHint }: Totals): Report {
  const text = `${formatKeyCount(written)} imported`;
  return {
    kind: "listing",
    lines: () => [unchanged === 0 ? text : `${text}, ${unchanged} unchanged`],
    json: () => ({ ...(written === 0 ? {} : { revision }), written, unchanged, ...undoHint }),
  };
}

export const importKeys: Command = (context) =>
  withKeyFile(context, "import", async (file) => {
    const { flags } = context;
    await rejectKeysOutside(file, prefixFlag(context));
    const request = {
      file,
      ignoresLeases: flags.bool("ignore-leases"),
      overwrites: flags.bool("force"),
    };
    await runBulkChange(context, {
      plan: (plan, store, bar) => planFileSync(plan, store, request, bar),
      summary: importReport,
      undo: request.overwrites ? {} : undefined,
    });
  });

export const apply: Command = (context) =>
  withKeyFile(context, "apply", async (file) => {
    const { flags } = context;
    const prune = flags.bool("prune")
      ? await resolvePrunePrefix(file, prefixFlag(context), flags.bool("force"))
      : undefined;
    if (prune === undefined) await rejectKeysOutside(file, prefixFlag(context));
    const request = { file, ignoresLeases: flags.bool("ignore-leases"), overwrites: true, prune };
    await runBulkChange(context, {
      plan: (plan, store, bar) => planFileSync(plan, store, request, bar),
      undo: {},
    });
  });
