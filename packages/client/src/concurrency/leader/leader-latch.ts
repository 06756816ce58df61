import { type Bytes, type KeyValue, queuePrefix } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallOptions } from "../../transport/options.ts";
import { Ownership } from "../ownership.ts";
import type { WaitOptions } from "../wait.ts";
import { readLeader } from "./election.ts";
import { type LeadershipOptions, withLeadership } from "./with-leadership.ts";

export type LatchOptions = Omit<LeadershipOptions, keyof WaitOptions | "requeue" | "again">;

/**
 * Takes part in the election `name` from its creation until `close`, and tells whether it leads. After a loss it
 * competes again. Its keys are those of `Election`, so both compete with each other, and with Go's clientv3.
 *
 * A leader that is cut off from the cluster is told before another one can lead, unless this process was stalled.
 * `graceSeconds` puts time between the two. For work that runs only while it leads, `withLead` is simpler.
 */
export class LeaderLatch {
  /**
   * Resolves when it no longer takes part: after `close`, or with the error that no other attempt can cure, such as a
   * missing permission. Never rejects.
   */
  readonly done: Promise<Error | undefined>;
  readonly #client: KeyspaceClient;
  readonly #name: Bytes;
  readonly #ownership: Ownership;

  constructor(client: KeyspaceClient, name: Bytes, options: LatchOptions = {}) {
    this.#client = client;
    this.#name = name;
    this.#ownership = new Ownership((work, limits) =>
      withLeadership(client, name, work, { ...options, ...limits }),
    );
    this.done = this.#ownership.done;
  }

  get isLeader(): boolean {
    return this.#ownership.held !== undefined;
  }

  /** Calls `listener` whenever it begins or ceases to lead. Returns a function that removes the listener. */
  onChange(listener: (isLeader: boolean) => void): () => void {
    return this.#ownership.onChange(listener);
  }

  /**
   * Waits until it leads. Resolves to a signal that aborts when it no longer does. Throws `contextDeadlineExceeded` or
   * `contextCanceled` when the limits or `close` end the wait, and the error of `done`. It still takes part then.
   */
  lead(options: WaitOptions = {}): Promise<AbortSignal> {
    return this.#ownership.wait(options);
  }

  /** The key of whoever leads, with its value; undefined when nobody takes part. */
  leader(options?: CallOptions): Promise<KeyValue | undefined> {
    return readLeader(this.#client, queuePrefix(this.#name), options);
  }

  /** Leaves the election. If it leads, the next one does when this resolves. */
  close(): Promise<void> {
    return this.#ownership.close();
  }
}
