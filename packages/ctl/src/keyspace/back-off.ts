/**
 * Repeats requests that a member rejects with "too many requests", because of a rate limit or a full proposal queue.
 * Such a request has had no effect, so repeating it is safe even if it is not idempotent, unless the client had sent it
 * before and that attempt may have been applied.
 */
import { isOutcomeUnknown } from "@kvorum/client";
import { Backoff, EtcdErrors, hasStatus } from "@kvorum/proto";
import { kvorumctl } from "../advice/suggested-command.ts";
import { commandError } from "../ctl-error.ts";
import { pause } from "../io/pause.ts";
import type { Session } from "../session/session.ts";

type Store = Pick<Session, "client" | "call">;

const [DELAY_MIN_MS, DELAY_MAX_MS] = [100, 2_000];
const PATIENCE_MS = 60_000;

export interface BackoffOptions {
  /** How long one request may wait in total. */
  readonly patienceMs?: number;
  /** Ends the wait. The request then fails with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Called before each wait. */
  readonly onWait?: () => void;
  readonly wait?: (ms: number, signal: AbortSignal | undefined) => Promise<void>;
}

const waitUnlessAborted = (ms: number, signal: AbortSignal | undefined): Promise<void> =>
  pause(ms, signal).catch((error: unknown) => {
    if (signal?.aborted !== true) throw error;
  });

/** Gives up with a CtlError, which an enclosing `backOff` does not repeat. */
export async function backOff<T>(send: () => Promise<T>, options: BackoffOptions = {}): Promise<T> {
  const { patienceMs = PATIENCE_MS, signal, onWait, wait = waitUnlessAborted } = options;
  const backoff = new Backoff(DELAY_MIN_MS, DELAY_MAX_MS);
  for (let waitedMs = 0; ;) {
    try {
      return await send();
    } catch (error) {
      if (!hasStatus(error, EtcdErrors.tooManyRequests)) throw error;
      if (isOutcomeUnknown(error)) throw error;
      if (waitedMs >= patienceMs) {
        const text = `${EtcdErrors.tooManyRequests.message}, still after ${patienceMs / 1000} s (for the cause, see ${kvorumctl("limit list")} and ${kvorumctl("top")})`;
        throw commandError(text);
      }
    }
    onWait?.();
    // The jitter keeps concurrent requests from returning at the same moment.
    const delayMs = backoff.nextMs() * (0.5 + Math.random() / 2);
    await wait(delayMs, signal);
    signal?.throwIfAborted();
    waitedMs += delayMs;
  }
}

/** Returns a store whose calls back off. Each call must send a single request. */
export function withBackoff({ client, call }: Store, options?: BackoffOptions): Store {
  return { client, call: (send) => backOff(() => call(send), options) };
}

/** Backs off until the first response. A member admits or rejects a stream as a whole. */
export async function* streamWithBackoff<T>(
  open: () => AsyncIterable<T>,
): AsyncGenerator<T, void, void> {
  const { responses, first } = await backOff(async () => {
    const iterator = open()[Symbol.asyncIterator]();
    return { responses: iterator, first: await iterator.next() };
  });
  try {
    for (let next = first; next.done !== true; next = await responses.next()) yield next.value;
  } finally {
    await responses.return?.();
  }
}
