/** `history`: lists the changes to a key or a prefix, newest first. */
import type { Command, CommandContext } from "../../command.ts";
import type { Style } from "../../host/style.ts";
import type { KeyRange } from "../../input/key-range.ts";
import { ForgottenError, momentText, UntimedError } from "../../history/errors.ts";
import { changeJson, changeLine, changePatch } from "../../history/change-text.ts";
import { refuseFolder } from "../../history/prefix-hint.ts";
import type { Change, Moment, Past } from "../../history/history.ts";
import { openPast } from "../../history/open-history.ts";
import { loadValueDiff } from "../../history/value-diff.ts";
import type { When } from "../../history/time-spec.ts";
import { badArguments } from "../shared/arguments.ts";
import { pastRange } from "./key-argument.ts";
import { whenFlag } from "../shared/time-flag.ts";

interface Bounds {
  readonly from: number | undefined;
  readonly to: number | undefined;
  /** True if `--since` predates the start of the retained history. */
  readonly isCut: boolean;
}

/** Returns the first revision that `--since` selects. A revision is inclusive, and a time is exclusive. */
async function firstSince(past: Past, since: When): Promise<number> {
  try {
    return (await past.moment(since)).revision + (since.revision === undefined ? 1 : 0);
  } catch (error) {
    if (error instanceof ForgottenError || error instanceof UntimedError) return 0;
    throw error;
  }
}

/** Converts `--since` and `--until` to revisions. */
async function bounds(past: Past, range: KeyRange, { flags }: CommandContext): Promise<Bounds> {
  const [since, until] = ["since", "until"].map((name) => {
    const text = flags.string(name);
    return text === "" ? undefined : whenFlag(name, text);
  });
  const to = until && (await past.moment(until)).revision;
  if (since === undefined) return { from: undefined, to, isCut: false };
  const [wanted, { revision }] = [await firstSince(past, since), await past.beginning(range)];
  return { from: Math.max(wanted, revision + 1), to, isCut: revision > 0 && wanted <= revision };
}

/** Yields the version that a key had at the start of the history. Its previous version is unknown. */
async function* firstKnown(
  past: Past,
  range: KeyRange,
  { revision }: Moment,
): AsyncGenerator<Change> {
  if (revision === 0) return;
  for await (const { kvs } of past.pages(range, { revision })) {
    for (const kv of kvs) {
      yield { revision: kv.modRevision, key: kv.key, before: undefined, after: kv };
    }
  }
}

async function* changesOf(
  past: Past,
  range: KeyRange,
  { from, to }: Bounds,
  limit: number,
): AsyncGenerator<Change, void, void> {
  let [count, oldest] = [0, (to ?? Infinity) + 1];
  for await (const change of past.changes(range, { from, to, limit: limit || undefined })) {
    yield change;
    count++;
    oldest = change.revision;
  }
  const isOneKey = range.rangeEnd.length === 0;
  if (!isOneKey || from !== undefined || count === limit) return;
  for await (const change of firstKnown(past, range, await past.beginning(range))) {
    if (change.revision < oldest) yield change;
  }
}

/** Returns a note on what the server's history lacks, or an empty string if it is complete. */
async function missing(past: Past, range: KeyRange): Promise<string> {
  const beginning = await past.beginning(range);
  if (past.isKept) {
    return beginning.revision === 0 ? "" : `History starts at ${momentText(beginning)}.`;
  }
  return beginning.revision === 0
    ? "etcd does not record timestamps or users; Kvorum does."
    : `Changes before revision ${beginning.revision} are compacted; Kvorum retains them, with timestamps and users.`;
}

/** The number of changes printed at a time. */
const BATCH = 200;

export const history: Command = async (context) => {
  const { args, flags, host, print, session } = context;
  const range = pastRange("history", context);
  const limit = flags.number("limit");
  if (limit < 0) throw badArguments("--limit must not be negative");
  const open = await session();
  const past = await openPast(open, range);
  const compare = flags.bool("diff") ? await loadValueDiff() : undefined;
  let width = 0;
  const lines = (change: Change, style: Style): readonly string[] =>
    compare === undefined
      ? [changeLine(change, width, style)]
      : changePatch(change, compare, style);
  const show = (changes: readonly Change[]): Promise<void> =>
    print({
      kind: "listing",
      lines: (style) => changes.flatMap((change) => lines(change, style)),
      json: () => changes.map(changeJson)[0],
    });
  const batchSize = open.printer.format === "json" ? 1 : BATCH;
  let batch: Change[] = [];
  const wanted = await bounds(past, range, context);
  for await (const change of changesOf(past, range, wanted, limit)) {
    width ||= String(change.revision).length;
    batch.push(change);
    if (batch.length < batchSize) continue;
    await show(batch);
    batch = [];
  }
  if (batch.length > 0) await show(batch);
  if (width === 0 && !flags.bool("prefix")) await refuseFolder(open, args[0] ?? "", past);
  const note = host.stderrHasAudience || wanted.isCut ? await missing(past, range) : "";
  if (note !== "") host.err(`${note}\n`);
  return undefined;
};
