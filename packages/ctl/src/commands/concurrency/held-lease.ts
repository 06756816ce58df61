/** Lease handling for commands such as `lock` and `elect`, which hold a resource until interrupted. */
import { once } from "node:events";
import { Session as LeaseSession, type SessionOptions } from "@kvorum/client";
import type { CommandContext } from "../../command.ts";
import { badArguments, commandError, type CtlError, Explanation } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import { type SignalTrap, trapSignals } from "../../io/signals.ts";
import type { Session } from "../../session/session.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import type { StartOptions } from "../../io/native-process.ts";
import type { ProgramFailure } from "../../io/run-program.ts";
import { type Holder, runUntilAborted } from "../../io/run-until-aborted.ts";

export interface HeldLease {
  readonly lease: LeaseSession;
  readonly interruption: SignalTrap;
}

/** The signals on which a command terminates its program and then releases. After any other fatal one, the lease expires. */
export const TERMINATING_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const;

export type LeaseTiming = Pick<SessionOptions, "ttlSeconds" | "graceSeconds">;

/**
 * Runs `work` with a dedicated lease, whose TTL is 60 s unless `ttlSeconds` is set. Revokes the lease
 * afterward, so that the next waiter takes over immediately.
 */
export async function withLease(
  { io, session }: CommandContext,
  timing: LeaseTiming,
  work: (held: HeldLease) => Promise<void>,
): Promise<void> {
  const { client, call } = await session();
  // Only a program that this command terminates has a grace period.
  const interruption = timing.graceSeconds ? trapSignals(TERMINATING_SIGNALS) : trapSignals();
  const { signal } = interruption;
  let lease: LeaseSession | undefined;
  const revoke = (): Promise<void> => {
    interruption.release();
    // A lost lease expires on its own.
    return call(async (options) => (lease?.isAlive ? lease.close(options) : undefined));
  };
  try {
    lease = await call((options) => LeaseSession.create(client, { ...options, ...timing, signal }));
    await work({ lease, interruption });
  } catch (error) {
    // A failed revocation would mask the original error.
    await revoke().catch(() => undefined);
    throw error;
  }
  await revoke().catch((error: unknown) => {
    // An interruption is the request to release. Otherwise the work is done, and a script must not repeat it.
    if (signal.aborted) throw error;
    io.err(`Warning: could not revoke the lease (${formatError(error)}); it expires by itself\n`);
  });
}

/** Returns the error for a lost resource. A session that is still alive has no cause of its own. */
export function lossError(message: string, { loss }: LeaseSession): CtlError {
  const cause = loss ?? new Explanation(`${message}: the key was deleted, or its lease revoked`);
  return commandError(message, { cause });
}

/** Resolves to true on an interruption, and to false if the resource is lost first. */
export async function waitWhileHeld(held: AbortSignal, interruption: SignalTrap): Promise<boolean> {
  if (!held.aborted) await Promise.race([interruption.interrupted, once(held, "abort")]);
  return !held.aborted;
}

/**
 * Confirms that a holder's key outlasted its program. The notice of a loss may not have arrived yet, for example if this
 * process was suspended. Waits for the cluster for as long as the resource counts as held, but after an
 * interruption only for `--command-timeout`.
 */
export async function isStillHeld(
  { client, call }: Session,
  key: Uint8Array,
  { held, interruption }: HoldSignals,
): Promise<boolean> {
  const signal = AbortSignal.any([held, interruption]);
  try {
    const found = await client.kv.get(key, { signal }).catch((error: unknown) => {
      if (!signal.aborted) throw error;
      return call((options) => client.kv.get(key, { ...options, signal: held }));
    });
    return found !== undefined;
  } catch (error) {
    if (held.aborted) return false;
    throw error;
  }
}

export const MARGIN_SECONDS = 1;

/**
 * Returns the session timing for `--ttl` and `--grace`. The grace period lets the program exit before another process
 * can take over. It includes a margin for late timers.
 */
export function leaseTimingFromFlags(
  flags: FlagValues,
  program: readonly string[],
): { readonly ttlSeconds: number; readonly graceSeconds: number } {
  const [ttlSeconds, graceSeconds] = [flags.number("ttl"), flags.number("grace")];
  if (ttlSeconds < 1 || graceSeconds < 0) {
    throw badArguments("--ttl must be at least 1 second, and --grace must not be negative");
  }
  return { ttlSeconds, graceSeconds: program.length === 0 ? 0 : graceSeconds + MARGIN_SECONDS };
}

/** The outcome of a program that was terminated because the resource it depends on was lost. */
export const LOST: unique symbol = Symbol("lost");

interface HoldSignals {
  /** Aborts when the held resource is lost. */
  readonly held: AbortSignal;
  /** Aborts when this command receives a signal, which also terminates the program. */
  readonly interruption: AbortSignal;
}

/**
 * Runs a program until it exits or must be terminated, and ends its descendants. `--grace` limits how long they may take
 * to exit. The program inherits stdin, unless `options` has `input`.
 */
export async function runWhileHeld(
  { flags, io }: CommandContext,
  { held, interruption }: HoldSignals,
  program: readonly string[],
  options: StartOptions,
  holder: Omit<Holder, "warn"> = {},
): Promise<ProgramFailure | typeof LOST | undefined> {
  const termination = {
    signal: AbortSignal.any([held, interruption]),
    graceMs: flags.number("grace") * 1000,
    holder: { ...holder, warn: (text: string) => io.err(`Warning: ${text}\n`) },
  };
  const failure = await runUntilAborted(termination, program, { input: "inherit", ...options });
  return held.aborted && !interruption.aborted ? LOST : failure;
}
