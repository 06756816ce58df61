import { type Bytes, type KeyValue, queuePrefix } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallOptions } from "../../transport/options.ts";
import { Standing } from "../ownership.ts";
import type { WaitOptions } from "../wait.ts";
import { readLeader } from "./election.ts";
import { type LeadOptions, withLead } from "./with-leadership.ts";

export type LatchOptions = Omit<LeadOptions, keyof WaitOptions | "again">;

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
  readonly #standing: Standing;

  constructor(client: KeyspaceClient, name: Bytes, options: LatchOptions = {}) {
    this.#client = client;
    this.#name = name;
    this.#standing = new Standing((work, limits) =>
      withLead(client, name, work, { ...options, ...limits }),
    );
    this.done = this.#standing.done;
  }

  get isLeader(): boolean {
    return this.#standing.held !== undefined;
  }

  /** Calls `listener` whenever it begins or ceases to lead. Returns a function that removes the listener. */
  onChange(listener: (isLeader: boolean) => void): () => void {
    return this.#standing.onChange(listener);
  }

  /**
   * Waits until it leads. Resolves to a signal that aborts when it no longer does. Throws `contextDeadlineExceeded` or
   * `contextCanceled` when the limits or `close` end the wait, and the error of `done`. It still takes part then.
   */
  lead(options: WaitOptions = {}): Promise<AbortSignal> {
    return this.#standing.wait(options);
  }

  /** The key of whoever leads, with its value; undefined when nobody takes part. */
  leader(options?: CallOptions): Promise<KeyValue | undefined> {
    return readLeader(this.#client, queuePrefix(this.#name), options);
  }

  /** Leaves the election. If it leads, the next one does when this resolves. */
  close(): Promise<void> {
    return this.#standing.close();
  }
}
