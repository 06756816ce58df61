/** Prints the responses of a watch, and runs the user's command for each event. */
import { EMPTY_BYTES, type Event, ResponseHeader, WatchResponse } from "@kvorum/proto";
import { WatchCompactedError, type Watcher } from "@kvorum/client";
import { quote } from "@kvorum/proto/go";
import { commandError, CtlError, SilentExit } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { runProgram } from "../../io/run-program.ts";
import type { CommandContext } from "../../command.ts";
import type { ResponsePrinter } from "./changes.ts";
import { formatWatchError } from "../../format-error.ts";

function eventEnv(
  { io, flags }: CommandContext,
  response: WatchResponse,
  event: Event,
): NodeJS.ProcessEnv {
  return {
    ...io.env,
    ETCD_WATCH_REVISION: String(response.header?.revision ?? 0),
    ETCD_WATCH_EVENT_TYPE: quote(event.type === 0 ? "PUT" : "DELETE"),
    ETCD_WATCH_KEY: quote(event.kv?.key ?? EMPTY_BYTES),
    ETCD_WATCH_VALUE: flags.bool("omit-value") ? undefined : quote(event.kv?.value ?? EMPTY_BYTES),
  };
}

const KEY_BYTES_SHOWN = 200;

function tooLargeError({ flags }: CommandContext, { kv }: Event): CtlError {
  const key = quote((kv?.key ?? EMPTY_BYTES).subarray(0, KEY_BYTES_SHOWN));
  const revision = kv?.modRevision ?? 0;
  const remedy = flags.bool("omit-value")
    ? `handle that revision by hand, remove any --resume-file, and continue with --rev ${revision + 1}`
    : `continue with --omit-value and the same --resume-file or --rev ${revision}, and let the program read values with "get"`;
  return commandError(
    `the change of ${key} at revision ${revision} is too large for the program's environment: ${remedy}`,
  );
}

/** Runs the command once per event, sequentially. A failure terminates the watch. */
async function runForEachEvent(
  context: CommandContext,
  command: readonly string[],
  response: WatchResponse,
): Promise<void> {
  for (const event of response.events) {
    const failure = await runProgram(command, { env: eventEnv(context, response, event) });
    if (failure?.startError === "E2BIG") throw tooLargeError(context, event);
    if (failure !== undefined) {
      const words = command.map((word) => quote(word)).join(" ");
      context.io.err(`command [${words}] error (${failure.message})\n`);
      throw new SilentExit(ExitCode.error);
    }
  }
}

/** Builds the final response printed for a watch that the server canceled. */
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

export interface FollowOptions {
  /** The program to run for each event, or an empty array. */
  readonly command: readonly string[];
  /** Default: etcdctl's output. */
  readonly printer?: ResponsePrinter | undefined;
}

async function handleResponse(
  context: CommandContext,
  response: WatchResponse,
  { command, printer }: FollowOptions,
): Promise<void> {
  if (printer !== undefined) await printer(response);
  if (response.created) return;
  const { isStructured } = (await context.session()).printer;
  if (response.events.length === 0 && isStructured !== true) {
    context.io.out(`progress notify: ${response.header?.revision ?? 0}\n`);
  }
  if (printer === undefined) await context.print({ kind: "watch", response });
  if (command.length > 0) await runForEachEvent(context, command, response);
}

/** Prints responses until the watch closes. If the server canceled it, also prints the reason. */
export async function follow(
  context: CommandContext,
  watcher: Pick<Watcher, typeof Symbol.asyncIterator>,
  options: FollowOptions,
): Promise<void> {
  let header: ResponseHeader | undefined;
  const responses = watcher[Symbol.asyncIterator]();
  for (;;) {
    let next: IteratorResult<WatchResponse, void>;
    try {
      next = await responses.next();
    } catch (error) {
      if (error instanceof CtlError) throw error;
      await context.explain(error);
      context.io.err(`watch was canceled (${formatWatchError(error)})\n`);
      await context.print({ kind: "watch", response: canceledResponse(error, header) });
      return;
    }
    if (next.done === true) return;
    header = next.value.header ?? header;
    await handleResponse(context, next.value, options);
  }
}
