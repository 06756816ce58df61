/** `--live --prefix`: makes the keys under a prefix equal to those of a restored state, as `undo` does. */
import type { RestoredState } from "@kvorum/server/offline";
import { planWriteBack } from "../../../bulk/plan-undo.ts";
import { runBulkChange } from "../../../bulk/run-bulk-change.ts";
import type { CommandContext } from "../../../command.ts";
import { type KeyRange, prefixRange } from "../../../input/key-range.ts";
import type { Page } from "../../../keyspace/pages.ts";

async function* readPages(state: RestoredState, { key, rangeEnd }: KeyRange): AsyncGenerator<Page> {
  const { revision } = state.point;
  for await (const kvs of state.range(key, rangeEnd)) yield { revision, kvs, more: true };
}

export async function writeBackPrefix(
  context: CommandContext,
  state: RestoredState,
  resumeHint: string,
): Promise<void> {
  const { flags, io } = context;
  const range = prefixRange(flags.string("prefix"));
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
    },
    resumeHint: () => resumeHint,
  });
  for (const note of notes) io.err(`${note}\n`);
}
