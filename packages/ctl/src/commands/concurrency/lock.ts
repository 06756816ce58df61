import { Mutex, type QueueLock, type Session, RwLock, Semaphore } from "@kvorum/client";
import { fromBytes, toBytes } from "@kvorum/proto/go";
import { wasIgnored } from "@kvorum/proto/unix";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError, CtlError } from "../../ctl-error.ts";
import {
  type HeldLease,
  isStillHeld,
  lossError,
  waitWhileHeld,
  withLease,
  leaseTimingFromFlags,
  LOST,
  MARGIN_SECONDS,
  runWhileHeld,
  TERMINATING_SIGNALS,
  type LeaseTiming,
} from "./held-lease.ts";

/** A lease that is valid for this long is renewed in time through an election or a member's restart. */
const PROGRAM_TTL_SECONDS_MIN = 10;

function lockError(message: string, lease?: Session): CtlError {
  return commandError(message, { cause: lease?.loss });
}

/** Scripts for etcdctl may give any TTL, because a late renewal costs them nothing there. */
function etcdctlTiming({ flags }: CommandContext, program: readonly string[]): LeaseTiming {
  const ttlSeconds = flags.number("ttl");
  if (program.length === 0) return { ttlSeconds };
  return {
    ttlSeconds: Math.max(ttlSeconds, PROGRAM_TTL_SECONDS_MIN),
    graceSeconds: flags.number("grace") + MARGIN_SECONDS,
  };
}

/** As under etcdctl, the program has no stdin, may leave daemons, and decides what a signal means. Only a loss terminates it. */
const runLikeEtcdctl: typeof runWhileHeld = (context, { held }, program, options) =>
  runWhileHeld(
    context,
    { held, interruption: new AbortController().signal },
    program,
    { ...options, input: undefined },
    {
      keepsDescendants: true,
      relayedSignals: TERMINATING_SIGNALS.filter((name) => !wasIgnored(name)),
    },
  );

/** Runs the program while the lock is held. The command exits with the program's status, unless the lock was lost. */
async function holdWhileRunning(
  context: CommandContext,
  mutex: QueueLock,
  { lease, interruption }: HeldLease,
  program: readonly string[],
  run: typeof runWhileHeld,
): Promise<void> {
  const { io } = context;
  const env = {
    ...io.env,
    ETCD_LOCK_KEY: fromBytes(mutex.key),
    ETCD_LOCK_REV: String(mutex.header?.revision ?? 0),
  };
  const held = mutex.signal;
  const failure = await run(context, { held, interruption: interruption.signal }, program, { env });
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
  isLikeEtcdctl = false,
): Promise<void> {
  const timing = isLikeEtcdctl
    ? etcdctlTiming(context, program)
    : leaseTimingFromFlags(context.flags, program);
  const run = isLikeEtcdctl ? runLikeEtcdctl : runWhileHeld;
  await withLease(context, timing, async (held) => {
    const mutex = createLock(held.lease);
    await mutex.lock({ signal: held.interruption.signal });
    if (program.length > 0) await holdWhileRunning(context, mutex, held, program, run);
    else await holdUntilSignal(context, mutex, held);
  });
}

export const lock: Command = async (context) => {
  const [name, ...program] = context.args;
  if (name === undefined) {
    throw badArguments("lock takes a lock name argument and an optional command to execute");
  }
  const isLikeEtcdctl = !context.flags.changed("grace");
  await holdLock(context, (lease) => new Mutex(lease, toBytes(name)), program, isLikeEtcdctl);
};

function rwlock(mode: "read" | "write"): Command {
  return async (context) => {
    const [name, ...program] = context.args;
    if (name === undefined) {
      throw badArguments(`rwlock ${mode} takes a lock name and an optional command to execute`);
    }
    await holdLock(context, (lease) => new RwLock(lease, toBytes(name))[mode], program);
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
};
