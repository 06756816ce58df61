import type { Bytes } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { type HeldWork, reacquireLoop } from "../ownership.ts";
import { HeldKey } from "../held-key.ts";
import { type ScopedSessionOptions, withSession } from "../with-session.ts";
import { Election } from "./election.ts";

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
      // Unlike `election.signal`, this outlasts another campaign by the work itself.
      const { signal } = new HeldKey(session, election.key, election.createRevision ?? 0);
      return task(signal, election);
    });
  return requeue ? reacquireLoop(leadOnce, work, options) : leadOnce(work, options);
}
