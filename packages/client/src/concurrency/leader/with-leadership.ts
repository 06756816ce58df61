import type { Bytes } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { checkFunction } from "../../transport/check-argument.ts";
import { checkName, checkWaitOptions, SESSION_OPTIONS } from "../check-recipe.ts";
import type { Fence } from "../held-key.ts";
import type { Session } from "../session.ts";
import type { WaitOptions } from "../wait.ts";
import {
  acquireInSession,
  REACQUIRE_ERRORS,
  runWhileHeld,
  type ScopedSessionOptions,
} from "../with-session.ts";
import { Election } from "./election.ts";

export interface LeadershipOptions extends ScopedSessionOptions {
  /** The value that observers of the election read, such as the leader's address. Default: "". */
  readonly value?: Bytes | undefined;
  /**
   * After losing leadership, campaigns again and reruns the work, until the work finishes during leadership
   * or resigns as its last step. The timeout applies to each campaign. Default: false.
   */
  readonly requeue?: boolean | undefined;
}

/** The leader's work. It must stop when the signal aborts, and can update the leader's value through `election`. */
export type LeaderWork<Result> = (
  signal: AbortSignal,
  election: Election,
  fence: Fence,
) => Promise<Result>;

/**
 * Campaigns in the election `name`, runs `work` as the leader, and resigns even if `work` fails. The signal
 * passed to `work` aborts when leadership is lost, including when the leader's key is deleted.
 */
export async function withLeadership<Result>(
  client: KeyspaceClient,
  name: Bytes,
  work: LeaderWork<Result>,
  leadership: LeadershipOptions = {},
): Promise<Result> {
  checkName(name);
  checkFunction("work", work);
  checkWaitOptions(leadership, ...SESSION_OPTIONS, "value", "requeue");
  const { value = "", requeue = false, ...options } = leadership;
  const campaign = async (session: Session, limits: WaitOptions) => {
    const election = new Election(session, name);
    return { election, held: await election.acquire(value, limits) };
  };
  for (;;) {
    const [session, { election, held }] = await acquireInSession(
      client,
      options,
      campaign,
      requeue ? REACQUIRE_ERRORS : [],
    );
    let endedWithResign = false;
    const lead = async (): Promise<Result> => {
      try {
        return await work(held.lifetime.signal, election, held.fence);
      } finally {
        endedWithResign = election.hasJustResigned;
      }
    };
    const { result, wasHeld } = await runWhileHeld(session, held, lead, options);
    if (wasHeld || endedWithResign || !requeue) return result();
  }
}
