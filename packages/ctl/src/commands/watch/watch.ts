import { ResponseHeader, WatchResponse } from "@kvorum/proto";
import { WatchCompactedError, type Watcher } from "@kvorum/client";
import type { Command, CommandContext } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { badArguments } from "../shared/arguments.ts";
import type { ResponsePrinter } from "./changes.ts";
import { runAtEvents } from "./exec.ts";
import { watchedByEnvironment, watchOptions, watchTarget } from "./arguments.ts";
import { watchErrorText } from "../../error-text.ts";

/** The final response that is printed for a watch that the server has ended. */
function canceledResponse(error: unknown, header: ResponseHeader | undefined): WatchResponse {
  const isCompacted = error instanceof WatchCompactedError;
  return WatchResponse.create({
    header: isCompacted
      ? ResponseHeader.create({ ...header, revision: 0 })
      : ResponseHeader.create(),
    canceled: true,
    compactRevision: isCompacted ? error.compactRevision : 0,
  });
}

export interface Following {
  /** The program to run at each event; empty for none. */
  readonly command: readonly string[];
  /** Default: etcdctl's output. */
  readonly printer?: ResponsePrinter | undefined;
}

async function show(
  context: CommandContext,
  response: WatchResponse,
  { command, printer }: Following,
): Promise<void> {
  if (printer !== undefined) await printer(response);
  if (response.created) return;
  const { isPlain } = (await context.session()).printer;
  if (response.events.length === 0 && isPlain !== true) {
    context.host.out(`progress notify: ${response.header?.revision ?? 0}\n`);
  }
  if (printer === undefined) await context.print({ kind: "watch", response });
  if (command.length > 0) await runAtEvents(context.host, command, response);
}

/** Prints responses until the watch ends. When the server has ended it, prints the reason, too. */
export async function follow(
  context: CommandContext,
  watcher: Pick<Watcher, typeof Symbol.asyncIterator>,
  following: Following,
): Promise<void> {
  let header: ResponseHeader | undefined;
  const responses = watcher[Symbol.asyncIterator]();
  for (;;) {
    let next: IteratorResult<WatchResponse, void>;
    try {
      next = await responses.next();
    } catch (error) {
      await context.explain(error);
      context.host.err(`watch was canceled (${watchErrorText(error)})\n`);
      await context.print({ kind: "watch", response: canceledResponse(error, header) });
      return;
    }
    if (next.done === true) return;
    header = next.value.header ?? header;
    await show(context, next.value, following);
  }
}

export const watch: Command = async (context) => {
  const { args, dashAt, flags, host, session } = context;
  if (flags.string("output") === "table") {
    throw badArguments("a watch has no end, and so no table; watch --live shows one that changes");
  }
  const fromEnvironment = watchedByEnvironment(host.env);
  if (flags.bool("interactive")) {
    const { watchInteractive } = await import("./interactive.ts");
    return watchInteractive(context, fromEnvironment);
  }
  if (flags.bool("live")) {
    const { watchLive } = await import("./live.ts");
    return watchLive(context);
  }
  const { keys, command } = watchTarget(args, dashAt, fromEnvironment);
  const options = watchOptions(keys, flags);
  const store = await session();
  const isOwn = flags.bool("diff") || flags.bool("time");
  const printer = isOwn
    ? await (await import("./changes.ts")).changePrinter(context, store)
    : undefined;
  const watch = { ...options, prevKv: options.prevKv || isOwn };
  const path = flags.string("resume-file");
  const warn = (text: string): void => host.err(`${text}\n`);
  const responses =
    path === ""
      ? store.client.watch(watch)
      : await (await import("./resume.ts")).resumedWatch({ store, watch, path, warn });
  await follow(context, responses, { command, printer });
  throw new CtlError(ExitCode.interrupted, "watch is canceled by the server");
};
