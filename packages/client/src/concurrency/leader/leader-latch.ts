import { type Bytes, type KeyValue, queuePrefix } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallOptions } from "../../transport/options.ts";
import { checkClient, checkName, checkWaitOptions, SESSION_OPTIONS } from "../check-recipe.ts";
import type { Fence } from "../held-key.ts";
import { Ownership } from "../ownership.ts";
import type { WaitOptions } from "../wait.ts";
import { Election, readLeader } from "./election.ts";
import type { LeadershipOptions } from "./with-leadership.ts";

export type LatchOptions = Omit<LeadershipOptions, keyof WaitOptions | "requeue" | "again">;

/**
 * Campaigns in the election `name` from construction until `close`, and reports whether it is the leader. It
 * campaigns again after losing leadership. It uses the same keys as `Election` and Go's clientv3, so they can
 * compete in one election.
 *
 * `isLeader` is false before another candidate can take over from a partitioned or stalled leader.
 * `graceSeconds` adds a safety margin. For work that only runs during leadership, `withLeadership` is simpler.
 */
export class LeaderLatch {
  /** Resolves after `close`, or with a permanent error such as a missing permission. Never rejects. */
  readonly done: Promise<Error | undefined>;
  readonly #client: KeyspaceClient;
  readonly #name: Bytes;
  readonly #ownership: Ownership;

  constructor(client: KeyspaceClient, name: Bytes, options: LatchOptions = {}) {
    this.#client = checkClient(client);
    this.#name = checkName(name);
    checkWaitOptions(options, ...SESSION_OPTIONS, "value");
    this.#ownership = new Ownership(client, options, (session, limits) =>
      new Election(session, name).acquire(options.value ?? "", limits),
    );
    this.done = this.#ownership.done;
  }

  get isLeader(): boolean {
    return this.#ownership.held !== undefined;
  }

  /** The fencing token of the current leadership, or undefined while the latch does not lead. */
  get fence(): Fence | undefined {
    return this.#ownership.held?.fence;
  }

  /** Calls `listener` whenever leadership is gained or lost. Returns a function that removes the listener. */
  onChange(listener: (isLeader: boolean) => void): () => void {
    return this.#ownership.changes.add(listener);
  }

  /**
   * Waits for leadership. Resolves to a signal that aborts when leadership is lost. Throws `contextDeadlineExceeded` on
   * timeout, `contextCanceled` on abort or `close`, or the error from `done`. The latch keeps campaigning after a
   * timeout or an abort.
   */
  async lead(options: WaitOptions = {}): Promise<AbortSignal> {
    return (await this.#ownership.wait(options)).lifetime.signal;
  }

  /** Returns the leader's key and value, or undefined if there are no candidates. */
  leader(options?: CallOptions): Promise<KeyValue | undefined> {
    return readLeader(this.#client, queuePrefix(this.#name), options);
  }

  /**
   * Leaves the election. It waits a few seconds for the deletion of the key, which then continues in the background.
   * With `timeoutMs` or `signal`, it resolves only once the key is deleted, and throws if the wait ends first.
   */
  close(options?: WaitOptions): Promise<void> {
    return this.#ownership.close(options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
