/** `watch --live PREFIX`: shows the keys in a table that updates as they change. */
import type { CommandContext } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { prefixRange } from "../../input/key-range.ts";
import { chooseDecoder } from "../../session/choose-decoder.ts";
import { LiveRows } from "../../ui/live/live-rows.ts";
import { showLiveTable } from "../../ui/live/live-table.ts";
import { badArguments } from "../shared/arguments.ts";

/** Maximum number of keys loaded at the start. Other keys appear when they change. */
const KEYS_MAX = 10_000;

const NO_TERMINAL_MESSAGE =
  "watch --live requires stdout to be a terminal; omit --live to print the events";
const DUMB_TERMINAL_MESSAGE =
  "watch --live requires a terminal with cursor control, but TERM is dumb; omit --live to print the events";

export async function watchLive(context: CommandContext): Promise<undefined> {
  const { args, io } = context;
  if (!io.stdoutIsTerminal) throw new CtlError(ExitCode.badFeature, NO_TERMINAL_MESSAGE);
  if (io.env["TERM"] === "dumb") throw new CtlError(ExitCode.badFeature, DUMB_TERMINAL_MESSAGE);
  if (args.length > 1) throw badArguments("watch --live takes one prefix");
  const [prefix = ""] = args;
  const decoder = await chooseDecoder(context.flags, { format: "simple", isDefault: true });
  const { client, call } = await context.session();
  const range = prefixRange(prefix);
  const { kvs, header } = await call((options) =>
    client.kv.range({ ...range, limit: KEYS_MAX }, options),
  );
  const revision = header?.revision ?? 0;
  const rows = new LiveRows(decoder);
  rows.load(kvs, revision);
  const watcher = client.watch({ ...range, startRevision: revision + 1, hasLeader: true });
  const title = prefix === "" ? "all keys" : prefix;
  try {
    const hasKeyboard = io.stdinIsTerminal;
    await showLiveTable({ title, rows, responses: watcher, hasKeyboard });
  } catch (error) {
    throw new CtlError(ExitCode.interrupted, `watch was canceled (${formatError(error)})`, {
      cause: error,
    });
  } finally {
    watcher.cancel();
  }
  return undefined;
}
