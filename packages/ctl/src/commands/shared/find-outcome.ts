import { CallError, type CallOptions, type Client, NoLeaderError } from "@kvorum/client";
import { FAST_POLL_MS, pause } from "../../io/pause.ts";
import type { Session } from "../../session/session.ts";

/**
 * Sends a change once. If its outcome is unknown, `look` reads the cluster for one more `--command-timeout`, and returns
 * the response as soon as the change is visible. Otherwise the outcome stays unknown, because it may still be applied.
 */
export async function findOutcome<T>(
  session: Session,
  change: (options: CallOptions) => Promise<T>,
  look: (client: Client, options: CallOptions) => Promise<T | undefined>,
): Promise<T> {
  try {
    return await session.call(change);
  } catch (error) {
    const isUnknown = error instanceof CallError && error.isOutcomeUnknown;
    if (!isUnknown || error.cause instanceof NoLeaderError) throw error;
    // The connection that lost the response may lose the next one too.
    const client = session.createExtraClient({ failFast: false, onWait: undefined });
    const deadlineMs = performance.now() + session.flags.milliseconds("command-timeout");
    do {
      const timeoutMs = Math.max(FAST_POLL_MS, deadlineMs - performance.now());
      const response = await look(client, { timeoutMs }).catch(() => undefined);
      if (response !== undefined) return response;
      await pause(FAST_POLL_MS);
    } while (performance.now() < deadlineMs);
    throw error;
  }
}
