import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { CallScope } from "../../transport/call-scope.ts";
import type { WaitOptions } from "../queue-waiter.ts";
import type { Session } from "../session.ts";

/**
 * Runs `work` within the caller's limits and the life of the session. Throws `sessionExpired` when the session
 * has ended.
 */
export async function inSession<Result>(
  session: Session,
  { timeoutMs, signal }: WaitOptions,
  work: (scope: CallScope) => Promise<Result>,
): Promise<Result> {
  const scope = new CallScope(timeoutMs, signal, session.signal);
  try {
    scope.throwIfDone();
    return await work(scope);
  } catch (error) {
    if (!session.isAlive) throw EtcdError.from(EtcdErrors.sessionExpired, { cause: error });
    throw error;
  }
}
