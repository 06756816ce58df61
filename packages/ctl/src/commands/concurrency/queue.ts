import { CallError, Queue, type WaitOptions } from "@kvorum/client";
import { keyMissing, type KeyValue, putOp, RangeResponse } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError, CtlError, ioError } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import { withLease, leaseTimingFromFlags, LOST, runWhileHeld } from "./held-lease.ts";

const PRIORITY_MAX = 65_535;
const LOST_MESSAGE = "the program was terminated, and the item goes to the next consumer";

/** Returns the value argument, or reads stdin if there is none. */
async function readValue({ args, io }: CommandContext): Promise<Uint8Array> {
  const [, argument] = args;
  if (argument !== undefined) return toBytes(argument);
  const input = Buffer.concat(await io.stdin.toArray());
  if (input.length === 0) {
    throw badArguments("queue add requires a value as an argument or on stdin");
  }
  return input;
}

function parsePriority({ flags }: CommandContext): number | undefined {
  if (!flags.changed("priority")) return undefined;
  const priority = flags.number("priority");
  if (priority >= 0 && priority <= PRIORITY_MAX) return priority;
  throw badArguments(`--priority takes a number from 0 to ${PRIORITY_MAX}`);
}

export const queueAdd: Command = async (context) => {
  const { args, session } = context;
  const [name] = args;
  if (name === undefined || name === "" || args.length > 2) {
    throw badArguments("queue add takes a queue name and a value");
  }
  const priority = parsePriority(context);
  const value = await readValue(context);
  const openSession = await session();
  await withLease(context, {}, async ({ lease, interruption: { signal } }) => {
    const queue = new Queue(lease, toBytes(name));
    await openSession.call((callOptions) => queue.add(value, { ...callOptions, priority, signal }));
  });
  return { kind: "listing", lines: () => ["OK"], json: () => ({ added: true }) };
};

/** The key holds the item's priority, so the item gets it back unless a new one has taken it. */
async function putBack({ session }: CommandContext, queue: Queue, { key, value }: KeyValue) {
  const { client, call } = await session();
  const request = { compare: [keyMissing(key)], success: [putOp(key, value)] };
  const { succeeded } = await call((options) => client.kv.txn(request, options));
  if (!succeeded) await call((options) => queue.add(value, options));
}

/**
 * Prints the value of the next item. Resolves to false when there is none. The item is removed first, because Go's
 * consumers ignore a claim and would get it too.
 */
async function printNext(context: CommandContext, queue: Queue, options: WaitOptions) {
  const shouldWait = !context.flags.bool("no-wait");
  const item = await (shouldWait ? queue.take(options) : queue.tryTake(options));
  if (item === undefined) return false;
  const response = RangeResponse.create({ kvs: [item], count: 1 });
  const print = () => context.print({ kind: "get", response, valueOnly: true });
  try {
    await (context.io.confirmOutput?.(print) ?? print());
  } catch (error) {
    const outcome = await putBack(context, queue, item).then(
      () => "the item is back in the queue",
      (cause: unknown) => `the item may be lost: ${formatError(cause)}`,
    );
    throw ioError(`${formatError(error)}; ${outcome}`);
  }
  return true;
}

/**
 * Runs the program with the next item's value on stdin. The program is terminated if this process receives a signal, or
 * if the item may be redelivered to another consumer. Resolves to false if there is no item.
 */
async function processNext(
  context: CommandContext,
  queue: Queue,
  options: { readonly signal: AbortSignal },
  program: readonly string[],
): Promise<boolean> {
  const { flags, io } = context;
  const work = async ({ value }: KeyValue, lost: AbortSignal): Promise<void> => {
    const signals = { held: lost, interruption: options.signal };
    const failure = await runWhileHeld(context, signals, program, { env: io.env, input: value });
    if (failure === LOST || lost.aborted) {
      const reason =
        lost.reason instanceof CallError
          ? "the cluster was unreachable for too long"
          : "the claim was revoked";
      throw commandError(`${reason}: ${LOST_MESSAGE}`);
    }
    if (failure !== undefined) throw new CtlError(failure.exitCode, failure.message);
  };
  if (flags.bool("no-wait")) return queue.tryProcess(work, options);
  await queue.process(work, options);
  return true;
}

export const queueTake: Command = async (context) => {
  const { args, flags } = context;
  const [name, ...program] = args;
  if (name === undefined || name === "") {
    throw badArguments("queue take takes a queue name and an optional command to execute");
  }
  const timing = leaseTimingFromFlags(flags, program);
  await withLease(context, timing, async ({ lease, interruption }) => {
    const queue = new Queue(lease, toBytes(name));
    const options = { signal: interruption.signal };
    const hadItem =
      program.length === 0
        ? await printNext(context, queue, options)
        : await processNext(context, queue, options, program);
    if (!hadItem) throw commandError(`the queue ${name} is empty`);
  });
};
