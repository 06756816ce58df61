/** Shared by `lock` and `elect`, which hold something until a signal comes. */
import { Session as LeaseSession, type SessionOptions } from "@kvorum/client";
import { type Interruption, onInterruption } from "../../host/signals.ts";
import type { Session } from "../../session/session.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { badArguments } from "../shared/arguments.ts";

export interface HeldLease {
  readonly lease: LeaseSession;
  readonly interruption: Interruption;
}

/** Seconds; see SessionOptions. */
type Times = Pick<SessionOptions, "ttlSeconds" | "graceSeconds">;

/**
 * Runs `work` with a lease of its own, for 60 s unless `ttlSeconds` is given. Revokes the lease at the end,
 * so that the next in line takes over at once.
 */
export async function withLease(
  { client, call }: Session,
  times: Times,
  work: (held: HeldLease) => Promise<void>,
): Promise<void> {
  const interruption = onInterruption();
  const { signal } = interruption;
  let lease: LeaseSession | undefined;
  try {
    lease = await call((limits) => LeaseSession.create(client, { ...limits, ...times, signal }));
    await work({ lease, interruption });
  } finally {
    interruption.release();
    // A lost lease ends by itself, and the reason is worth more than a failure to revoke it.
    if (lease?.isAlive) await lease.close();
  }
}

const MARGIN_SECONDS = 1;

/**
 * The times of a session for `--ttl` and `--grace`. The program gets the grace period to end before others can take over,
 * and a margin makes up for late timers.
 */
export function holderTimes(
  flags: FlagValues,
  program: readonly string[],
): { readonly ttlSeconds: number; readonly graceSeconds: number } {
  const [ttlSeconds, graceSeconds] = [flags.number("ttl"), flags.number("grace")];
  if (ttlSeconds < 1 || graceSeconds < 0) {
    throw badArguments("--ttl takes a second at least, and --grace no negative number");
  }
  return { ttlSeconds, graceSeconds: program.length === 0 ? 0 : graceSeconds + MARGIN_SECONDS };
}
