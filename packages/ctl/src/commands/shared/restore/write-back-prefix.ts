/** `--live --prefix`: makes the keys under a prefix equal to those of a restored state, as `undo` does. */
import type { KeyRange } from "@kvorum/proto";
import type { RestoredState } from "@kvorum/server/offline";
import { planWriteBack } from "../../../bulk/plan-undo.ts";
import { runBulkChange } from "../../../bulk/run-bulk-change.ts";
import { EMPTY_PREFIX_WARNING } from "../../../bulk/undo-hint.ts";
import type { CommandContext } from "../../../command.ts";
import { prefixRange } from "../../../input/key-range.ts";
import type { Page } from "../../../keyspace/pages.ts";
import { formatKey, formatKeyCount } from "../../../printers/format-key.ts";

async function* readPages(state: RestoredState, { key, rangeEnd }: KeyRange): AsyncGenerator<Page> {
  const { revision } = state.point;
  for await (const kvs of state.range(key, rangeEnd)) yield { revision, kvs, more: true };
}

async function hasKeys(state: RestoredState, range: KeyRange): Promise<boolean> {
  for await (const { kvs } of readPages(state, range)) if (kvs.length > 0) return true;
  return false;
}

export async function writeBackPrefix(
  context: CommandContext,
  state: RestoredState,
  resumeHint: string,
): Promise<void> {
  const { flags, io } = context;
  const prefix = flags.string("prefix");
  const range = prefixRange(prefix);
  if (prefix === "") io.err(`${EMPTY_PREFIX_WARNING}\n`);
  const isAbsent = !(await hasKeys(state, range));
  const options = {
    withoutLease: flags.bool("without-lease"),
    onlyDeleted: flags.bool("only-deleted"),
    includeLeased: flags.bool("include-leased"),
  };
  let notes: string[] = [];
  await runBulkChange(context, {
    plan: async (plan, store, bar) => {
      const pages = readPages(state, range);
      const skipped = await planWriteBack(plan, store, { range, pages, ...options }, bar);
      notes = skipped.leaseNotes;
      if (!isAbsent) return;
      const where = prefix === "" ? "" : ` under ${formatKey(range.key)}`;
      const effect =
        plan.length === 0
          ? "there is nothing to restore"
          : `restoring it only deletes ${formatKeyCount(plan.length)}`;
      io.err(`Warning: the backup has no key${where}, so ${effect}\n`);
    },
    resumeHint: () => resumeHint,
    undo: {
      prefix,
      includeLeased: options.includeLeased,
      isAlwaysPrinted: io.isQuiet !== true || prefix === "" || isAbsent,
    },
  });
  for (const note of notes) io.err(`${note}\n`);
}
