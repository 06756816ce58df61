import { type Bytes, EtcdError, EtcdErrors, toBytes } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { CallScope } from "../../transport/call-scope.ts";
import { KeyUpdater } from "../key-updater.ts";
import { type HeldWork, Ownership } from "../ownership.ts";
import type { Session } from "../session.ts";
import type { WaitOptions } from "../wait.ts";
import { type ScopedSessionOptions, withSession } from "../with-session.ts";
import { memberKey } from "./group-keys.ts";
import { joinGroup, joinSequential } from "./join-group.ts";

export interface MembershipOptions extends Omit<ScopedSessionOptions, keyof WaitOptions> {
  /** The value that others read, such as the member's address. Default: "". */
  readonly value?: Bytes | undefined;
  /**
   * Appends a sequence number to the name, as in `worker-0000000012`. Numbers increase and are unique across
   * all names in the group.
   */
  readonly sequential?: boolean | undefined;
}

/**
 * A member of a group, from `Group.join` until `leave`. If its session is lost, it rejoins under the same name
 * as soon as the cluster is available.
 */
export class Membership {
  /** Resolves after `leave`, or with a permanent error such as a missing permission. Never rejects. */
  readonly done: Promise<Error | undefined>;
  readonly #client: KeyspaceClient;
  readonly #prefix: Uint8Array;
  readonly #options: MembershipOptions;
  readonly #ownership: Ownership;
  #name: string;
  #needsNumber: boolean;
  #value: Uint8Array;
  /** The current session's key. */
  #currentKey: { readonly value: KeyUpdater; readonly createRevision: number } | undefined;

  constructor(
    client: KeyspaceClient,
    prefix: Uint8Array,
    name: string,
    options: MembershipOptions,
  ) {
    this.#client = client;
    this.#prefix = prefix;
    this.#options = options;
    this.#name = name;
    this.#needsNumber = options.sequential ?? false;
    this.#value = toBytes(options.value ?? "");
    this.#ownership = new Ownership((work, waitOptions) => this.#acquire(work, waitOptions));
    this.done = this.#ownership.done;
  }

  /** The member's name in the group, with its number if it has one. */
  get name(): string {
    return this.#name;
  }

  get key(): Uint8Array {
    return memberKey(this.#prefix, this.#name);
  }

  /** False between losing the session and rejoining, and after `leave`. */
  get isMember(): boolean {
    return this.#ownership.held !== undefined;
  }

  /** Calls `listener` whenever membership is lost or regained. Returns a function that removes the listener. */
  onChange(listener: (isMember: boolean) => void): () => void {
    return this.#ownership.onChange(listener);
  }

  /** Waits until the member has joined. Throws on timeout, abort or `leave`, or the error from `done`. */
  async joined(options: WaitOptions = {}): Promise<void> {
    await this.#ownership.wait(options);
  }

  /** Changes the value that others see. If the session is lost, the member rejoins with the new value. */
  async update(value: Bytes, { timeoutMs, signal }: WaitOptions = {}): Promise<void> {
    this.#value = toBytes(value);
    await this.#writeValue(new CallScope(timeoutMs, signal));
  }

  /** Leaves the group. The key is deleted when this resolves. */
  leave(): Promise<void> {
    return this.#ownership.close();
  }

  #acquire(work: HeldWork<void, []>, waitOptions: WaitOptions): Promise<void> {
    return withSession(
      this.#client,
      { ...this.#options, ...waitOptions },
      async (session, remaining) => {
        try {
          await this.#join(session, remaining);
          await work(session.signal);
        } finally {
          this.#currentKey = undefined;
        }
      },
    );
  }

  async #join(session: Session, { timeoutMs, signal }: WaitOptions): Promise<void> {
    const scope = new CallScope(timeoutMs, signal, session.signal);
    const value = this.#value;
    const lease = session.leaseId;
    const entry = { prefix: this.#prefix, name: this.#name, value, lease };
    try {
      const join = this.#needsNumber ? joinSequential : joinGroup;
      const { name, createRevision } = await join(this.#client, entry, scope);
      this.#name = name;
      this.#needsNumber = false;
      this.#currentKey = { value: new KeyUpdater(this.#client, this.key, lease), createRevision };
      if (this.#value !== value) await this.#writeValue(scope);
    } catch (error) {
      if (!session.isAlive) throw EtcdError.from(EtcdErrors.sessionExpired, { cause: error });
      throw error;
    }
  }

  async #writeValue(scope: CallScope): Promise<void> {
    const { value, createRevision = 0 } = this.#currentKey ?? {};
    await value?.update(this.#value, createRevision, scope);
  }
}
