import { type Bytes, type KeyValue, queuePrefix } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallOptions } from "../../transport/options.ts";
import { Ownership } from "../ownership.ts";
import type { WaitOptions } from "../wait.ts";
import { readLeader } from "./election.ts";
import { type LeadershipOptions, withLeadership } from "./with-leadership.ts";

export type LatchOptions = Omit<LeadershipOptions, keyof WaitOptions | "requeue" | "again">;

/**
 * Campaigns in the election `name` from construction until `close`, and reports whether it is the leader. It
 * campaigns again after losing leadership. It uses the same keys as `Election` and Go's clientv3, so they can
 * compete in one election.
 *
 * A partitioned leader is notified before another candidate can take over, unless this process is stalled.
 * `graceSeconds` adds a safety margin. For work that only runs during leadership, `withLeadership` is simpler.
 */
export class LeaderLatch {
  /** Resolves after `close`, or with a permanent error such as a missing permission. Never rejects. */
  readonly done: Promise<Error | undefined>;
  readonly #client: KeyspaceClient;
  readonly #name: Bytes;
  readonly #ownership: Ownership;

  constructor(client: KeyspaceClient, name: Bytes, options: LatchOptions = {}) {
    this.#client = client;
    this.#name = name;
    this.#ownership = new Ownership((work, waitOptions) =>
      withLeadership(client, name, work, { ...options, ...waitOptions }),
    );
    this.done = this.#ownership.done;
  }

  get isLeader(): boolean {
    return this.#ownership.held !== undefined;
  }

  /** Calls `listener` whenever leadership is gained or lost. Returns a function that removes the listener. */
  onChange(listener: (isLeader: boolean) => void): () => void {
    return this.#ownership.onChange(listener);
  }

  /**
   * Waits for leadership. Resolves to a signal that aborts when leadership is lost. Throws `contextDeadlineExceeded` on
   * timeout, `contextCanceled` on abort or `close`, or the error from `done`. The latch keeps campaigning after a
   * timeout or an abort.
   */
  lead(options: WaitOptions = {}): Promise<AbortSignal> {
    return this.#ownership.wait(options);
  }

  /** Returns the leader's key and value, or undefined if there are no candidates. */
  leader(options?: CallOptions): Promise<KeyValue | undefined> {
    return readLeader(this.#client, queuePrefix(this.#name), options);
  }

  /** Leaves the election. If this latch was the leader, leadership has passed on when this resolves. */
  close(): Promise<void> {
    return this.#ownership.close();
  }
}
