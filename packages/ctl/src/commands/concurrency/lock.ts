import { Mutex, type QueueLock, type Session, RwLock, Semaphore } from "@kvorum/client";
import { fromBytes, toBytes } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { runProgram } from "../../io/run-program.ts";
import {
  type HeldLease,
  isStillHeld,
  lossError,
  waitWhileHeld,
  withLease,
  leaseTimingFromFlags,
  LOST,
  runWhileHeld,
} from "./held-lease.ts";

function lockError(message: string, lease?: Session): CtlError {
  return new CtlError(ExitCode.error, message, { cause: lease?.loss });
}

/**
 * Reports whether to terminate the program if the lock is lost. `lock` without --grace leaves it running, as etcdctl
 * does. The other commands have a default --grace.
 */
function terminatesOnLoss({ flags }: CommandContext): boolean {
  return flags.changed("grace") || flags.number("grace") > 0;
}

/** Runs the program while the lock is held. The command exits with the program's status, unless the lock was lost. */
async function holdWhileRunning(
  context: CommandContext,
  mutex: QueueLock,
  { lease, interruption }: HeldLease,
  program: readonly string[],
): Promise<void> {
  const { io } = context;
  const env = {
    ...io.env,
    ETCD_LOCK_KEY: fromBytes(mutex.key),
    ETCD_LOCK_REV: String(mutex.header?.revision ?? 0),
  };
  const held = mutex.signal;
  const terminates = terminatesOnLoss(context);
  const warn = (): void =>
    io.err(
      "Warning: lost the lock, and the program is still running; use --grace to have it terminated\n",
    );
  if (!terminates) held.addEventListener("abort", warn);
  const failure = await (terminates
    ? runWhileHeld(context, { held, interruption: interruption.signal }, program, { env })
    : runProgram(program, { env }));
  held.removeEventListener("abort", warn);
  if (failure === LOST) throw lockError("lost the lock; the program was terminated", lease);
  if (failure !== undefined) throw new CtlError(failure.exitCode, failure.message);
  if (
    held.aborted ||
    !(await isStillHeld(await context.session(), mutex.key, {
      held,
      interruption: interruption.signal,
    }))
  ) {
    throw lockError("lost the lock before the program finished", lease);
  }
}

/** Prints the lock's key, then holds the lock until interrupted or the session is lost. */
async function holdUntilSignal(
  context: CommandContext,
  mutex: QueueLock,
  { lease, interruption }: HeldLease,
): Promise<void> {
  const { client, call } = await context.session();
  const response = await call((options) => client.kv.range({ key: mutex.key }, options));
  if (response.kvs.length === 0) throw lockError("lock lost on init");
  await context.print({ kind: "get", response, valueOnly: false });
  if (!(await waitWhileHeld(mutex.signal, interruption))) throw lossError("session expired", lease);
}

/** Acquires a lock and holds it while the program runs, or until interrupted if there is no program. */
export async function holdLock(
  context: CommandContext,
  createLock: (lease: Session) => QueueLock,
  program: readonly string[],
): Promise<void> {
  const { flags } = context;
  const timing = terminatesOnLoss(context)
    ? leaseTimingFromFlags(flags, program)
    : { ttlSeconds: flags.number("ttl") };
  await withLease(context, timing, async (held) => {
    const mutex = createLock(held.lease);
    await mutex.lock({ signal: held.interruption.signal });
    if (program.length > 0) await holdWhileRunning(context, mutex, held, program);
    else await holdUntilSignal(context, mutex, held);
  });
}

export const lock: Command = async (context) => {
  const [name, ...program] = context.args;
  if (name === undefined) {
    throw badArguments("lock takes a lock name argument and an optional command to execute");
  }
  await holdLock(context, (lease) => new Mutex(lease, toBytes(name)), program);
  return undefined;
};

function rwlock(mode: "read" | "write"): Command {
  return async (context) => {
    const [name, ...program] = context.args;
    if (name === undefined) {
      throw badArguments(`rwlock ${mode} takes a lock name and an optional command to execute`);
    }
    await holdLock(context, (lease) => new RwLock(lease, toBytes(name))[mode], program);
    return undefined;
  };
}

export const rwlockRead: Command = rwlock("read");
export const rwlockWrite: Command = rwlock("write");

export const semaphore: Command = async (context) => {
  const [name, limit, ...program] = context.args;
  if (name === undefined || limit === undefined) {
    throw badArguments("semaphore takes a name, a limit and an optional program to run");
  }
  const maxHolders = /^\d{1,9}$/.test(limit) ? Number(limit) : 0;
  if (maxHolders === 0) throw badArguments(`the limit must be a positive integer, got ${limit}`);
  await holdLock(context, (lease) => new Semaphore(lease, toBytes(name), maxHolders), program);
  return undefined;
};
