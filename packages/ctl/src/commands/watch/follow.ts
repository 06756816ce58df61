/** Prints the responses of a watch, and runs the user's command for each event. */
import { EMPTY_BYTES, type Event, ResponseHeader, WatchResponse } from "@kvorum/proto";
import { WatchCompactedError, type Watcher } from "@kvorum/client";
import { quote } from "@kvorum/proto/go";
import { SilentExit } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Io } from "../../io/io.ts";
import { type ProgramFailure, runProgram } from "../../io/run-program.ts";
import type { CommandContext } from "../../command.ts";
import type { ResponsePrinter } from "./changes.ts";
import { formatWatchError } from "../../format-error.ts";

function eventEnv(io: Io, response: WatchResponse, event: Event): NodeJS.ProcessEnv {
  return {
    ...io.env,
    ETCD_WATCH_REVISION: String(response.header?.revision ?? 0),
    ETCD_WATCH_EVENT_TYPE: quote(event.type === 0 ? "PUT" : "DELETE"),
    ETCD_WATCH_KEY: quote(event.kv?.key ?? EMPTY_BYTES),
    ETCD_WATCH_VALUE: quote(event.kv?.value ?? EMPTY_BYTES),
  };
}

const KEY_BYTES_SHOWN = 200;

/**
 * Leaves out the value, and then the key, if the system's limits on the environment require it. A failure would stop a
 * resumed watch at the same event in every run.
 */
async function runForEvent(
  io: Io,
  command: readonly string[],
  response: WatchResponse,
  event: Event,
): Promise<ProgramFailure | undefined> {
  const env = eventEnv(io, response, event);
  let failure = await runProgram(command, { env });
  for (const name of ["ETCD_WATCH_VALUE", "ETCD_WATCH_KEY"]) {
    if (failure?.startError !== "E2BIG") break;
    const key = quote((event.kv?.key ?? EMPTY_BYTES).subarray(0, KEY_BYTES_SHOWN));
    io.err(
      `Warning: the change of ${key} at revision ${event.kv?.modRevision} is too large for the environment; ` +
        `the program runs without $${name}, and can read the key with get\n`,
    );
    env[name] = undefined;
    failure = await runProgram(command, { env });
  }
  return failure;
}

/** Runs the command once per event, sequentially. A failure terminates the watch. */
async function runForEachEvent(
  io: Io,
  command: readonly string[],
  response: WatchResponse,
): Promise<void> {
  for (const event of response.events) {
    const failure = await runForEvent(io, command, response, event);
    if (failure !== undefined) {
      const words = command.map((word) => quote(word)).join(" ");
      io.err(`command [${words}] error (${failure.message})\n`);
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
  if (command.length > 0) await runForEachEvent(context.io, command, response);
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
