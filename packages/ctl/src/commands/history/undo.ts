/** `undo`: reverts a key, or all keys under a prefix, to an earlier state. */
import type { KeyRange } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { planUndo, type UndoRequest } from "../../bulk/plan-undo.ts";
import { checkPreviewFlags, runBulkChange } from "../../bulk/run-bulk-change.ts";
import type { SkippedKeys } from "../../bulk/skipped-keys.ts";
import { EMPTY_PREFIX_WARNING } from "../../bulk/undo-hint.ts";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { tryReadDetails } from "../../diagnosis/old-release.ts";
import type { Store } from "../../keyspace/pages.ts";
import { getMap, getString } from "../../kubernetes/tree.ts";
import { rejectIfPrefix } from "../../history/reject-if-prefix.ts";
import { findUndoTarget } from "../../history/undo-target.ts";
import type { History } from "../../history/history.ts";
import { openHistory } from "../../history/open-history.ts";
import type { TimeSpec } from "@kvorum/proto/time";
import type { Session } from "../../session/session.ts";
import { keyRangeArgument } from "./key-range-argument.ts";
import { optionalTimeFlag } from "../shared/time-flag.ts";

const LEASE_WARNING =
  "Warning: the key has a live lease; if it is a lock, this change bypasses the lease's holder";

const TERMINATING_WARNING =
  "Warning: this version has a deletionTimestamp, so Kubernetes will delete the object again; find an earlier one with history --diff, and pass its revision to --to";

/** Throws if two versions of the key have the timestamp `time`, which makes `--to` ambiguous. */
async function rejectAmbiguousTime(
  history: History,
  range: KeyRange,
  revision: number,
  time: number,
): Promise<void> {
  const tied: number[] = [];
  for await (const change of history.changes(range, { to: revision, limit: 2 })) {
    if (change.origin?.time === time) tied.push(change.revision);
  }
  if (tied.length < 2) return;
  throw badArguments(
    `--to is ambiguous: revisions ${tied[1]} and ${tied[0]} both changed the key in that millisecond; specify one of them`,
  );
}

async function resolveTarget(
  store: Store,
  { history, range }: Pick<UndoRequest, "history" | "range">,
  to: TimeSpec | undefined,
): Promise<Pick<UndoRequest, "revision" | "modRevision">> {
  if (to === undefined) return findUndoTarget(store, history, range);
  const { revision, time } = await history.resolve(to);
  const isOneKey = range.rangeEnd.length === 0;
  if (isOneKey && time !== undefined && time === to.time) {
    await rejectAmbiguousTime(history, range, revision, time);
  }
  return { revision };
}

/** The last version of an object with finalizers is marked for deletion, so Kubernetes would delete it again. */
async function terminatingNotes({ history, range, revision }: UndoRequest): Promise<string[]> {
  for await (const { kvs } of history.pages(range, { revision })) {
    for (const { key, value } of kvs) {
      const { loadDecoder } = await import("../../kubernetes/decoder.ts");
      const decoder = await loadDecoder({ showSecrets: false, showManagedFields: false });
      const metadata = getMap(decoder.decode(key, value)?.object, "metadata");
      if (getString(metadata, "deletionTimestamp") !== "") return [TERMINATING_WARNING];
    }
  }
  return [];
}

/** `history` lists a change under the revision that it created, so `--to` with that revision keeps the change. */
async function keptChangeNotes(
  { args, flags }: CommandContext,
  { history, range, revision, until = revision }: UndoRequest,
): Promise<string[]> {
  // `history` prints no such range, whereas the commands that kvorumctl suggests are often rerun.
  if (until > revision) return [];
  const isPrefix = flags.bool("prefix");
  const command = kvorumctl("undo", args, {
    prefix: isPrefix,
    to: revision - 1,
    until: isPrefix && revision,
    "only-deleted": flags.bool("only-deleted"),
    "include-leased": flags.bool("include-leased"),
    "without-lease": flags.bool("without-lease"),
  });
  try {
    for await (const _ of history.changes(range, { from: revision, to: revision, limit: 1 })) {
      return [
        `--to keeps the change of revision ${revision}; to undo that change, run: ${command}`,
      ];
    }
  } catch {
    // The command has succeeded, and the change may have been compacted.
  }
  return [];
}

function skipNotes(skipped: SkippedKeys, isOneKey: boolean): string[] {
  const { leaseNotes: notes, noHistory, incomplete } = skipped;
  if (noHistory.count > 0) {
    notes.push(
      `${noHistory.text} had a value that is no longer in the history, so nothing is changed there`,
    );
  }
  if (incomplete.warning !== undefined && !(isOneKey && notes.length > 0)) {
    notes.push(`${incomplete.warning}, so nothing is restored there`);
  }
  return notes;
}

/**
 * Returns the store from which to read the history. A shadow member has it, but accepts no writes. If the session's only
 * endpoint is one, the session is therefore redirected to the cluster's voters.
 */
async function redirectFromShadow(session: Session): Promise<Store> {
  const { client, call, endpoints } = session;
  const [endpoint] = endpoints;
  if (endpoint === undefined || endpoints.length > 1) return session;

  // The command reports a failure itself, and a user without the root role may be denied the status.
  const about = await tryReadDetails(session, endpoint);
  if (about?.migration?.isShadow !== true) return session;
  const shadow = { call, client: session.createExtraClient() };
  await call((options) => client.syncEndpoints(options));
  return shadow;
}

export const undo: Command = async (context) => {
  const { args, flags, io, session } = context;
  const range = keyRangeArgument("undo", context);
  const isOneKey = !flags.bool("prefix");
  // Require an explicit '' for all keys: a missing argument may be an unset, unquoted shell variable.
  if (args.length === 0) {
    throw badArguments("undo --prefix requires a prefix; for all keys, pass ''");
  }
  const to = optionalTimeFlag(flags, "to");
  if (!isOneKey && to === undefined) throw badArguments("undo --prefix requires --to");
  const until = optionalTimeFlag(flags, "until");
  if (until !== undefined && to === undefined) throw badArguments("--until requires --to");
  checkPreviewFlags(context);
  const isAllKeys = args[0] === "";
  if (isAllKeys) io.err(`${EMPTY_PREFIX_WARNING}\n`);
  const openSession = await session();
  const history = await openHistory(await redirectFromShadow(openSession), range);
  const target = await resolveTarget(openSession, { history, range }, to);
  const request = {
    history,
    range,
    ...target,
    until: until && (await history.resolve(until)).revision,
    withoutLease: flags.bool("without-lease"),
    onlyDeleted: flags.bool("only-deleted"),
    // A user who names one key means that key, as with `put` and `del`.
    includeLeased: isOneKey || flags.bool("include-leased"),
  };
  if ((request.until ?? Infinity) < target.revision)
    throw badArguments("--until precedes --to; swap them");
  let notes: string[] = [];
  await runBulkChange(context, {
    plan: async (plan, store, bar) => {
      const skipped = await planUndo(plan, store, request, bar);
      notes = isOneKey && plan.length > 0 ? [] : skipNotes(skipped, isOneKey);
      if (plan.length > 0) {
        if (skipped.leasedChanges > 0 && !flags.bool("include-leased")) notes.push(LEASE_WARNING);
        if (isOneKey) notes.push(...(await terminatingNotes(request)));
        return;
      }
      const isUnknown = skipped.noHistory.count > 0 || skipped.incomplete.warning !== undefined;
      if (notes.length > 0 && (isOneKey || isUnknown)) {
        throw commandError(notes.join("; "));
      }
      if (isOneKey) await rejectIfPrefix(store, args[0]!, history);
      if (to !== undefined) notes.push(...(await keptChangeNotes(context, request)));
    },
    resumeHint: () => `run undo again with --to ${target.revision}`,
    undo: isOneKey
      ? undefined
      : { prefix: args[0], includeLeased: request.includeLeased, isAlwaysPrinted: isAllKeys },
  });
  for (const note of notes) io.err(`${note}\n`);
};
