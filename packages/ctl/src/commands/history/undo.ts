/** `undo`: reverts a key, or all keys under a prefix, to an earlier state. */
import { planUndo, type Skipped, type UndoOrder } from "../../bulk/plan-undo.ts";
import { checkPreviewFlags, runChange } from "../../bulk/run-change.ts";
import type { Command } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { KeyRange } from "../../input/key-range.ts";
import type { Store } from "../../keyspace/pages.ts";
import { refuseFolder } from "../../history/prefix-hint.ts";
import { beforeLastChange } from "../../history/last-change.ts";
import type { Past } from "../../history/history.ts";
import { openPast } from "../../history/open-history.ts";
import type { When } from "../../history/time-spec.ts";
import { badArguments } from "../shared/arguments.ts";
import { pastRange } from "./key-argument.ts";
import { optionalWhen } from "../shared/time-flag.ts";

/** Rejects a timestamp that `history` prints for two versions of the key, because it is ambiguous. */
async function refuseTie(
  past: Past,
  range: KeyRange,
  revision: number,
  time: number,
): Promise<void> {
  const tied: number[] = [];
  for await (const change of past.changes(range, { to: revision, limit: 2 })) {
    if (change.origin?.time === time) tied.push(change.revision);
  }
  if (tied.length < 2) return;
  throw badArguments(
    `--to is ambiguous: revisions ${tied[1]} and ${tied[0]} both changed the key in that millisecond; specify one of them`,
  );
}

async function targetOf(
  store: Store,
  { past, range }: Pick<UndoOrder, "past" | "range">,
  to: When | undefined,
): Promise<Pick<UndoOrder, "revision" | "modRevision">> {
  if (to === undefined) return beforeLastChange(store, past, range);
  const { revision, time } = await past.moment(to);
  const isOneKey = range.rangeEnd.length === 0;
  if (isOneKey && time !== undefined && time === to.time) {
    await refuseTie(past, range, revision, time);
  }
  return { revision };
}

/** Returns notes that explain why keys were skipped. */
function notesOn({ leaseEnded, forgotten, unknown }: Skipped, isOneKey: boolean): string[] {
  const notes: string[] = [];
  if (leaseEnded.count > 0) {
    notes.push(
      `${leaseEnded.text} had a lease that no longer exists, so nothing is restored there; use --without-lease to restore the values without a lease`,
    );
  }
  if (forgotten.count > 0) {
    notes.push(
      `${forgotten.text} had a value that is no longer in the history, so nothing is changed there`,
    );
  }
  if (unknown.text !== undefined && !(isOneKey && notes.length > 0)) {
    notes.push(`${unknown.text}, so nothing is restored there`);
  }
  return notes;
}

export const undo: Command = async (context) => {
  const { args, flags, host, session } = context;
  const range = pastRange("undo", context);
  const isOneKey = !flags.bool("prefix");
  // An unset, unquoted shell variable expands to no argument.
  if (args.length === 0)
    throw badArguments("undo --prefix requires a prefix; for all keys, pass ''");
  const to = optionalWhen(flags, "to");
  if (!isOneKey && to === undefined) throw badArguments("undo --prefix requires --to");
  checkPreviewFlags(context);
  const open = await session();
  const past = await openPast(open, range);
  const target = await targetOf(open, { past, range }, to);
  const order = { past, range, ...target, withoutLease: flags.bool("without-lease") };
  let notes: string[] = [];
  await runChange(context, {
    plan: async (plan, store, bar) => {
      const skipped = await planUndo(plan, store, order, bar);
      notes = isOneKey && plan.length > 0 ? [] : notesOn(skipped, isOneKey);
      if (plan.length > 0) return;
      const isUnknown = skipped.forgotten.count > 0 || skipped.unknown.text !== undefined;
      if (notes.length > 0 && (isOneKey || isUnknown)) {
        throw new CtlError(ExitCode.error, notes.join("; "));
      }
      if (isOneKey) await refuseFolder(store, args[0]!, past);
    },
    remedy: () => `run undo again with --to ${target.revision}`,
  });
  for (const note of notes) host.err(`${note}\n`);
  return undefined;
};
