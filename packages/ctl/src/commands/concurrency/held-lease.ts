/** Lease handling for commands such as `lock` and `elect`, which hold a resource until interrupted. */
import { Session as LeaseSession, type SessionOptions } from "@kvorum/client";
import { type SignalTrap, trapSignals } from "../../io/signals.ts";
import type { Session } from "../../session/session.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { badArguments } from "../shared/arguments.ts";

export interface HeldLease {
  readonly lease: LeaseSession;
  readonly interruption: SignalTrap;
}

type LeaseTiming = Pick<SessionOptions, "ttlSeconds" | "graceSeconds">;

/**
 * Runs `work` with a dedicated lease, whose TTL is 60 s unless `ttlSeconds` is set. Revokes the lease
 * afterward, so that the next waiter takes over immediately.
 */
export async function withLease(
  { client, call }: Session,
  timing: LeaseTiming,
  work: (held: HeldLease) => Promise<void>,
): Promise<void> {
  const interruption = trapSignals();
  const { signal } = interruption;
  let lease: LeaseSession | undefined;
  try {
    lease = await call((options) => LeaseSession.create(client, { ...options, ...timing, signal }));
    await work({ lease, interruption });
  } finally {
    interruption.release();
    // A lost lease expires on its own, and a failed revoke would mask the original error.
    if (lease?.isAlive) await lease.close();
  }
}

const MARGIN_SECONDS = 1;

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
