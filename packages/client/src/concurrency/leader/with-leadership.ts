import { type Bytes, queuePrefix } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { CallScope } from "../../transport/call-scope.ts";
import { type HeldWork, reacquireLoop } from "../ownership.ts";
import type { Session } from "../session.ts";
import { waitForDeletes } from "../wait.ts";
import { type ScopedSessionOptions, withSession } from "../with-session.ts";
import { Election } from "./election.ts";

const RETRY_DELAY_MS = 500;

export interface LeadershipOptions extends ScopedSessionOptions {
  /** The value that observers of the election read, such as the leader's address. Default: "". */
  readonly value?: Bytes | undefined;
  /**
   * After losing leadership, campaigns again and reruns the work, until the work finishes during leadership.
   * The timeout applies to each campaign. Default: false.
   */
  readonly requeue?: boolean | undefined;
  /** @deprecated Use `requeue`. */
  readonly again?: boolean | undefined;
}

/** @deprecated Use `LeadershipOptions`. */
export type LeadOptions = LeadershipOptions;

/** The leader's work. It must stop when the signal aborts, and can update the leader's value through `election`. */
export type LeaderWork<Result> = HeldWork<Result, [election: Election]>;

/**
 * Campaigns in the election `name`, runs `work` as the leader, and resigns even if `work` fails. The signal
 * passed to `work` aborts when leadership is lost, including when the leader's key is deleted.
 */
export function withLeadership<Result>(
  client: KeyspaceClient,
  name: Bytes,
  work: LeaderWork<Result>,
  { value = "", again = false, requeue = again, ...options }: LeadershipOptions = {},
): Promise<Result> {
  const leadOnce = (
    task: LeaderWork<Result>,
    attemptOptions: ScopedSessionOptions,
  ): Promise<Result> =>
    withSession(client, { ...options, ...attemptOptions }, async (session, remaining) => {
      const election = new Election(session, name);
      await election.campaign(value, remaining);
      return runAsLeader(session, queuePrefix(name), election, task);
    });
  return requeue ? reacquireLoop(leadOnce, work, options) : leadOnce(work, options);
}

async function runAsLeader<Result>(
  session: Session,
  prefix: Uint8Array,
  election: Election,
  work: LeaderWork<Result>,
): Promise<Result> {
  const lost = new AbortController();
  const watching = watchLeadership(session, prefix, election.createRevision ?? 0, lost);
  try {
    return await work(AbortSignal.any([session.signal, lost.signal]), election);
  } finally {
    lost.abort();
    await watching;
  }
}

/**
 * Aborts `lost` when the leader's key is deleted. That key is the oldest, so this waits until no key at or before its
 * revision remains. Never rejects: if the keys cannot be read, the session still detects a lost lease.
 */
async function watchLeadership(
  session: Session,
  prefix: Uint8Array,
  createRevision: number,
  lost: AbortController,
): Promise<void> {
  const scope = new CallScope(undefined, session.signal, lost.signal);
  while (!scope.isAborted) {
    try {
      await waitForDeletes(session.client, prefix, createRevision + 1, scope);
      lost.abort();
    } catch {
      await scope.sleep(RETRY_DELAY_MS);
    }
  }
}
