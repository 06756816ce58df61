/** `history`: lists the changes to a key or a prefix, newest first. */
import type { KeyRange } from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import type { Style } from "../../io/style.ts";
import {
  HistoryUnavailableError,
  formatHistoryStart,
  NoTimestampsError,
  type Change,
  type HistoryPoint,
  type History,
} from "../../history/history.ts";
import { changeJson, changeLine, changePatch } from "../../history/format-change.ts";
import { rejectIfPrefix } from "../../history/reject-if-prefix.ts";
import { openHistory } from "../../history/open-history.ts";
import { loadValueDiff } from "../../history/value-diff.ts";
import type { TimeSpec } from "@kvorum/proto/time";
import { chooseDecoder } from "../../session/choose-decoder.ts";
import { loadSecretWarning } from "../../session/secret-warning.ts";
import { keyRangeArgument } from "./key-range-argument.ts";
import { parseTimeFlag } from "../shared/time-flag.ts";

interface Bounds {
  readonly from: number | undefined;
  readonly to: number | undefined;
  /** True if `--since` predates the start of the retained history. */
  readonly isTruncated: boolean;
}

/**
 * Returns the first revision that `--since` selects. The bound is inclusive for a revision and exclusive for a time.
 */
async function resolveSince(keyHistory: History, since: TimeSpec): Promise<number> {
  try {
    return (await keyHistory.resolve(since)).revision + (since.revision === undefined ? 1 : 0);
  } catch (error) {
    if (error instanceof HistoryUnavailableError || error instanceof NoTimestampsError) return 0;
    throw error;
  }
}

/** Converts `--since` and `--until` to revisions. */
async function resolveBounds(
  keyHistory: History,
  range: KeyRange,
  { flags }: CommandContext,
): Promise<Bounds> {
  const [since, until] = ["since", "until"].map((name) => {
    const text = flags.string(name);
    return text === "" ? undefined : parseTimeFlag(name, text);
  });
  const to = until && (await keyHistory.resolve(until)).revision;
  if (since === undefined) return { from: undefined, to, isTruncated: false };
  const requested = await resolveSince(keyHistory, since);
  const { revision } = await keyHistory.oldest(range);
  return {
    from: Math.max(requested, revision + 1),
    to,
    isTruncated: revision > 0 && requested <= revision,
  };
}

/** Yields the version that a key had at the start of the history. Its previous version is unknown. */
async function* oldestKnownVersion(
  keyHistory: History,
  range: KeyRange,
  { revision }: HistoryPoint,
): AsyncGenerator<Change> {
  if (revision === 0) return;
  for await (const { kvs } of keyHistory.pages(range, { revision })) {
    for (const kv of kvs) {
      yield { revision: kv.modRevision, key: kv.key, before: undefined, after: kv };
    }
  }
}

async function* readChanges(
  keyHistory: History,
  range: KeyRange,
  { from, to }: Bounds,
  limit: number,
): AsyncGenerator<Change, void, void> {
  let [count, oldest] = [0, (to ?? Infinity) + 1];
  for await (const change of keyHistory.changes(range, { from, to, limit: limit || undefined })) {
    yield change;
    count++;
    oldest = change.revision;
  }
  const isOneKey = range.rangeEnd.length === 0;
  if (!isOneKey || from !== undefined || count === limit) return;
  for await (const change of oldestKnownVersion(
    keyHistory,
    range,
    await keyHistory.oldest(range),
  )) {
    if (change.revision < oldest) yield change;
  }
}

/** Returns a note on what the server's history lacks, or an empty string if it is complete. */
async function coverageNote(keyHistory: History, range: KeyRange): Promise<string> {
  const start = await keyHistory.oldest(range);
  if (keyHistory.survivesCompaction) {
    return start.revision === 0 ? "" : `History ${formatHistoryStart(start)}.`;
  }
  return start.revision === 0
    ? "etcd does not record timestamps or users; Kvorum does."
    : `Changes before revision ${start.revision} are compacted; Kvorum retains them, with timestamps and users.`;
}

const BATCH_SIZE = 200;

export const history: Command = async (context) => {
  const { args, flags, io, print, session } = context;
  const range = keyRangeArgument("history", context);
  const limit = flags.number("limit");
  if (limit < 0) throw badArguments("--limit must not be negative");
  const openSession = await session();
  const { format } = openSession.printer;
  const decoder = await chooseDecoder(flags, { format, isDefault: flags.bool("diff") });
  const warnIfSecret = await loadSecretWarning(context, format);
  const keyHistory = await openHistory(openSession, range);
  const compare = flags.bool("diff") ? await loadValueDiff(decoder) : undefined;
  let revisionWidth = 0;
  const lines = (change: Change, style: Style): readonly string[] =>
    compare === undefined
      ? [changeLine(change, revisionWidth, style, decoder)]
      : changePatch(change, compare, style);
  const printChanges = (changes: readonly Change[]): Promise<void> =>
    print({
      kind: "listing",
      lines: (style) => changes.flatMap((change) => lines(change, style)),
      json: () => changeJson(changes[0]!, decoder),
    });
  const batchSize = format === "json" ? 1 : BATCH_SIZE;
  let batch: Change[] = [];
  const requested = await resolveBounds(keyHistory, range, context);
  for await (const change of readChanges(keyHistory, range, requested, limit)) {
    revisionWidth ||= String(change.revision).length;
    warnIfSecret?.(change.before?.value, change.after?.value);
    batch.push(change);
    if (batch.length < batchSize) continue;
    await printChanges(batch);
    batch = [];
  }
  if (batch.length > 0) await printChanges(batch);
  if (revisionWidth === 0 && !flags.bool("prefix")) {
    await rejectIfPrefix(openSession, args[0] ?? "", keyHistory);
  }
  const isHidden =
    requested.from === undefined &&
    keyHistory.survivesCompaction &&
    (await keyHistory.oldest(range)).isRestricted === true;
  const note =
    io.stderrIsTTY || requested.isTruncated || isHidden
      ? await coverageNote(keyHistory, range)
      : "";
  if (note !== "") io.err(`${note}\n`);
};
