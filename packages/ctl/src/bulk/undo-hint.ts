/** Builds the `undo` command that reverts a bulk change. */
import { fromBytes } from "@kvorum/proto/go";
import { kvorumctl } from "../advice/suggested-command.ts";
import type { Plan } from "./plan.ts";
import type { WriteOutcome } from "./write-plan.ts";

export interface UndoScope {
  /** Defaults to the longest prefix of all changed keys. */
  readonly prefix?: string | undefined;
  readonly includeLeased?: boolean;
  /** By default, a successful change prints the command only on a terminal and in its document. */
  readonly isAlwaysPrinted?: boolean;
}

export interface UndoHint {
  readonly previousRevision: number;
  readonly undoCommand: string;
}

export const EMPTY_PREFIX_WARNING = "Warning: the prefix is empty, so it covers all keys";

export function commonPrefix(first: Uint8Array, last: Uint8Array): string {
  const length = first.findIndex((byte, position) => byte !== last[position]);
  return fromBytes(length < 0 ? first : first.subarray(0, length));
}

/** Returns undefined if it is certain that nothing was changed. */
export function findUndoHint(
  plan: Plan,
  { prefix, includeLeased }: UndoScope,
  readRevision: number,
  { count, revision, firstRevision, isUncertain }: WriteOutcome,
): UndoHint | undefined {
  if (count === 0 && !isUncertain) return undefined;
  const previousRevision = isUncertain ? readRevision : Math.max(readRevision, firstRevision - 1);
  const { first, last } = plan.bounds!;
  const command = kvorumctl("undo", [prefix ?? commonPrefix(first, last)], {
    prefix: prefix !== undefined || !first.equals(last),
    to: previousRevision,
    // A write without a response may have been applied at any later revision.
    until: !isUncertain && revision,
    "include-leased": includeLeased,
  });
  return { previousRevision, undoCommand: String(command) };
}

export function formatUndoHint(
  { previousRevision, undoCommand }: UndoHint,
  {
    isUncertain,
    revision,
    transactions,
  }: Pick<WriteOutcome, "isUncertain" | "revision" | "transactions">,
): string[] {
  const isInterleaved = revision - previousRevision > transactions;
  const effect = isUncertain
    ? "also reverts other clients' later writes there, so try it with --dry-run first"
    : `keeps later writes${isInterleaved ? ", but not any that other clients made there during this change" : ""}`;
  return [
    `To return to the previous state: ${undoCommand}`,
    `That ${effect}. It works until revision ${previousRevision} is compacted and, on Kvorum, has left the history.`,
  ];
}
