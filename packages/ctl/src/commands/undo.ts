/** `undo`: makes a key, or all keys with a prefix, what they were before. */
import type { Command, CommandContext } from "../command.ts";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import type { KeyRange } from "../input/key-range.ts";
import { keyCount } from "../keyspace/key-count.ts";
import { confirmDeletion } from "../keyspace/confirm-deletion.ts";
import { ChangedMeanwhileError } from "../keyspace/guarded-writer.ts";
import { shown } from "../keyspace/key-text.ts";
import type { Store } from "../keyspace/pages.ts";
import { PlanPrinter } from "../keyspace/plan.ts";
import { OPERATIONS_MAX } from "../keyspace/txn-size.ts";
import { beforeLastChange } from "../past/last-change.ts";
import { openPast, type Past } from "../past/past.ts";
import {
  planRestore,
  type Restoration,
  restore,
  type RestoreOrder,
  type RestorePlan,
} from "../past/restore-keys.ts";
import { badArguments } from "./arguments.ts";
import { pastRange } from "./past-range.ts";
import { whenFlag } from "./when-flag.ts";

async function targetOf(
  { flags }: CommandContext,
  store: Store,
  { past, range }: { readonly past: Past; readonly range: KeyRange },
): Promise<Pick<RestoreOrder, "revision" | "modRevision">> {
  const to = flags.string("to");
  if (to !== "") return { revision: (await past.moment(whenFlag("to", to))).revision };
  return beforeLastChange(store, past, range);
}

/** Tells about keys that stay as they are, and why. */
function notes({ leftOut, forgotten }: RestorePlan): string[] {
  const note = ([first, ...others]: readonly Uint8Array[], why: string): string[] => {
    if (first === undefined) return [];
    const more = others.length === 0 ? "" : ` and ${keyCount(others.length)} more`;
    return [`${shown(first)}${more} ${why}`];
  };
  return [
    ...note(
      leftOut,
      "had a lease that has ended, so nothing is restored there; --without-lease restores the values without one",
    ),
    ...note(forgotten, "had a value that is not known any more, so nothing is changed there"),
  ];
}

/** Writes in as few transactions as the server takes. Says how to go on if somebody gets in the way. */
async function write(
  store: Store,
  steps: readonly Restoration[],
  { plan, revision }: { readonly plan: PlanPrinter; readonly revision: number },
): Promise<number> {
  let done = 0;
  let printed = Promise.resolve();
  const onWritten = (written: readonly Restoration[]): void => {
    done += written.length;
    printed = printed.then(() => plan.add(written));
  };
  try {
    return await restore(store, steps, onWritten);
  } catch (error) {
    if (!(error instanceof ChangedMeanwhileError)) throw error;
    const state =
      done === 0 ? "nothing was undone" : `${done} of ${keyCount(steps.length)} were undone`;
    const text = `${error.message}: ${state}; look at it, then run undo again with --to ${revision}`;
    throw new CtlError(ExitCode.error, text, { cause: error });
  } finally {
    await printed;
  }
}

export const undo: Command = async (context) => {
  const { flags, host, print, session } = context;
  const range = pastRange("undo", context);
  const isOneKey = !flags.bool("prefix");
  if (!isOneKey && flags.string("to") === "") throw badArguments("undo --prefix needs --to");
  const store = await session();
  const past = await openPast(store, range);
  const target = await targetOf(context, store, { past, range });
  const { revision } = target;
  const withoutLease = flags.bool("without-lease");
  const found = await planRestore(store, past, { range, ...target, withoutLease });
  const { steps } = found;
  const [note, ...others] = notes(found);
  if (isOneKey && note !== undefined) throw new CtlError(ExitCode.error, note);
  const isDryRun = flags.bool("dry-run");
  const plan = new PlanPrinter({ print, format: store.printer.format, isDryRun });
  let written = 0;
  if (isDryRun) {
    await plan.add(steps);
  } else {
    await confirmDeletion(host, steps.filter(({ action }) => action === "delete").length);
    if (steps.length > OPERATIONS_MAX && host.stderrHasAudience) {
      host.err(`If this is interrupted, run undo again with --to ${revision}.\n`);
    }
    written = await write(store, steps, { plan, revision });
  }
  await plan.end({ unchanged: 0, revision: written });
  if (note !== undefined) for (const line of [note, ...others]) host.err(`${line}\n`);
  return undefined;
};
