import { type Bytes, EtcdError, EtcdErrors, toBytes } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { CallScope } from "../../transport/call-scope.ts";
import { OwnValue } from "../key-updater.ts";
import { type HeldWork, Standing } from "../ownership.ts";
import type { Session } from "../session.ts";
import type { WaitOptions } from "../wait.ts";
import { type OwnSessionOptions, withSession } from "../with-session.ts";
import { memberKey } from "./group-keys.ts";
import { enterGroup, enterNumbered } from "./join-group.ts";

export interface MembershipOptions extends Omit<OwnSessionOptions, keyof WaitOptions> {
  /** The value that others read, such as the member's address. Default: "". */
  readonly value?: Bytes | undefined;
  /**
   * Adds a number to the name, as in `worker-0000000012`. Numbers are unique in the group and rise, whatever the names
   * before them.
   */
  readonly sequential?: boolean | undefined;
}

/**
 * A member of a group, from `Group.join` until `leave`. If its session is lost, it joins again under the same name as
 * soon as the cluster answers.
 */
export class Membership {
  /**
   * Resolves when it no longer takes part: after `leave`, or with the error that no other attempt can cure, such as a
   * missing permission. Never rejects.
   */
  readonly done: Promise<Error | undefined>;
  readonly #client: KeyspaceClient;
  readonly #prefix: Uint8Array;
  readonly #options: MembershipOptions;
  readonly #standing: Standing;
  #name: string;
  #needsNumber: boolean;
  #value: Uint8Array;
  /** The key of the present session. */
  #own: { readonly value: OwnValue; readonly createRevision: number } | undefined;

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
    this.#standing = new Standing((work, limits) => this.#hold(work, limits));
    this.done = this.#standing.done;
  }

  /** The member's name in the group, with its number if it has one. */
  get name(): string {
    return this.#name;
  }

  get key(): Uint8Array {
    return memberKey(this.#prefix, this.#name);
  }

  /** False while its session is lost, and after it has left. */
  get isMember(): boolean {
    return this.#standing.held !== undefined;
  }

  /** Calls `listener` whenever it loses its place or has joined again. Returns a function that removes the listener. */
  onChange(listener: (isMember: boolean) => void): () => void {
    return this.#standing.onChange(listener);
  }

  /** Waits until it is a member. Throws when the limits or `leave` end the wait, and the error of `done`. */
  async joined(options: WaitOptions = {}): Promise<void> {
    await this.#standing.wait(options);
  }

  /** Changes the value that others see. If the session is lost, the member joins again with the new value. */
  async update(value: Bytes, { timeoutMs, signal }: WaitOptions = {}): Promise<void> {
    this.#value = toBytes(value);
    await this.#write(new CallScope(timeoutMs, signal));
  }

  /** Leaves the group. The key is deleted when this resolves. */
  leave(): Promise<void> {
    return this.#standing.close();
  }

  #hold(work: HeldWork<void, []>, limits: WaitOptions): Promise<void> {
    return withSession(this.#client, { ...this.#options, ...limits }, async (session, left) => {
      try {
        await this.#enter(session, left);
        await work(session.signal);
      } finally {
        this.#own = undefined;
      }
    });
  }

  async #enter(session: Session, { timeoutMs, signal }: WaitOptions): Promise<void> {
    const scope = new CallScope(timeoutMs, signal, session.signal);
    const value = this.#value;
    const lease = session.leaseId;
    const entry = { prefix: this.#prefix, name: this.#name, value, lease };
    try {
      const enter = this.#needsNumber ? enterNumbered : enterGroup;
      const { name, createRevision } = await enter(this.#client, entry, scope);
      this.#name = name;
      this.#needsNumber = false;
      this.#own = { value: new OwnValue(this.#client, this.key, lease), createRevision };
      if (this.#value !== value) await this.#write(scope);
    } catch (error) {
      if (!session.isAlive) throw EtcdError.from(EtcdErrors.sessionExpired, { cause: error });
      throw error;
    }
  }

  async #write(scope: CallScope): Promise<void> {
    const { value, createRevision = 0 } = this.#own ?? {};
    await value?.change(this.#value, createRevision, scope);
  }
}
