/** `watch --live PREFIX`: shows the keys in a table that updates as they change. */
import type { KeyRange, KeyValue } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import { badArguments, badFeature, interruptedError } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import type { KeyGlob } from "../../input/key-glob.ts";
import { prefixRange } from "../../input/key-range.ts";
import { readPages, retryOnCompaction, type Store } from "../../keyspace/pages.ts";
import { chooseDecoder } from "../../session/choose-decoder.ts";
import { LiveRows } from "../../ui/live/live-rows.ts";
import { showLiveTable } from "../../ui/live/live-table.ts";
import { filterEvents } from "./filter-events.ts";

/** Maximum number of keys loaded at the start. Other keys appear when they change. */
const KEYS_MAX = 10_000;

const NO_TERMINAL_MESSAGE =
  "watch --live requires stdout to be a terminal; omit --live to print the events";
const DUMB_TERMINAL_MESSAGE =
  "watch --live requires a terminal with cursor control, but TERM is dumb; omit --live to print the events";

async function readInitialKeys(store: Store, range: KeyRange, glob: KeyGlob | undefined) {
  const kvs: KeyValue[] = [];
  let revision = 0;
  for await (const page of readPages(store, range)) {
    revision = page.revision;
    for (const kv of page.kvs.filter(({ key }) => glob?.matches(key) ?? true)) {
      kvs.push({ ...kv, key: Buffer.from(kv.key), value: Buffer.from(kv.value) });
      if (kvs.length === KEYS_MAX) return { kvs, revision };
    }
  }
  return { kvs, revision };
}

export async function watchLive(
  context: CommandContext,
  glob: KeyGlob | undefined,
): Promise<undefined> {
  const { args, io } = context;
  if (!io.stdoutIsTerminal) throw badFeature(NO_TERMINAL_MESSAGE);
  if (io.env["TERM"] === "dumb") throw badFeature(DUMB_TERMINAL_MESSAGE);
  if (args.length > 1) throw badArguments("watch --live takes one prefix");
  const [prefix = ""] = args;
  const decoder = await chooseDecoder(context.flags, { format: "simple", isDefault: true });
  const range = glob?.narrow(prefixRange(prefix)) ?? prefixRange(prefix);
  const store = await context.session();
  const { kvs, revision } = await retryOnCompaction(() => readInitialKeys(store, range, glob));
  const rows = new LiveRows(decoder);
  rows.load(kvs, revision);
  using watcher = store.client.watch({ ...range, startRevision: revision + 1, hasLeader: true });
  const title = glob?.pattern ?? (prefix || "all keys");
  try {
    const hasKeyboard = io.stdinIsTerminal;
    await showLiveTable({
      title,
      rows,
      responses: glob ? filterEvents(watcher, glob) : watcher,
      hasKeyboard,
    });
  } catch (error) {
    throw interruptedError(`watch was canceled (${formatError(error)})`, { cause: error });
  }
}
