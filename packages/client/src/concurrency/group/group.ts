import { type Bytes, queuePrefix } from "@kvorum/proto";
import type { DisposableGenerator } from "../../rpc/cancelable.ts";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallOptions } from "../../transport/options.ts";
import { observePrefix } from "../cache/prefix-view.ts";
import { checkClient, checkName, checkWaitOptions, SESSION_OPTIONS } from "../check-recipe.ts";
import type { WaitOptions } from "../wait.ts";
import { assertMemberName, type GroupMember, groupRange, toMember } from "./group-keys.ts";
import { type GroupChange, GroupState } from "./group-state.ts";
import { Membership, type MembershipOptions } from "./membership.ts";

export interface JoinOptions extends MembershipOptions, WaitOptions {}

/**
 * Group membership for service discovery. Each member has an ephemeral key `<group>/<member>` with its value.
 * Any client that writes such a key with a lease is also a member.
 */
export class Group {
  readonly #client: KeyspaceClient;
  readonly #prefix: Uint8Array;

  constructor(client: KeyspaceClient, name: Bytes) {
    this.#client = checkClient(client);
    this.#prefix = queuePrefix(checkName(name));
  }

  /** All members, in the order in which they joined. */
  async members(options?: CallOptions): Promise<GroupMember[]> {
    const { kvs } = await this.#client.kv.range(groupRange(this.#prefix), options);
    return kvs.flatMap((kv) => toMember(this.#prefix, kv) ?? []);
  }

  /**
   * Yields the current members, and then the joins, departures and value changes of each revision. Survives
   * outages, compactions and restores. Stops when the loop exits or the signal aborts. Throws any other
   * read or watch error.
   *
   * With Kvorum, no change is missed. With etcd, a compaction while the watch is disconnected can hide members
   * that joined and left during that time.
   */
  watch(options: Pick<CallOptions, "signal"> = {}): DisposableGenerator<GroupChange> {
    checkWaitOptions(options);
    const state = new GroupState(this.#prefix);
    return observePrefix(this.#client, this.#prefix, { ...options, readsHistory: true }, (change) =>
      state.apply(change),
    );
  }

  /**
   * Joins the group with a new session. If another session holds the name, such as this process's session from
   * before a crash, waits for it to expire. Throws `contextDeadlineExceeded` on timeout and `contextCanceled`
   * on abort, after cleaning up.
   */
  async join(name: string, joinOptions: JoinOptions = {}): Promise<Membership> {
    checkName(name);
    checkWaitOptions(joinOptions, ...SESSION_OPTIONS, "value", "sequential");
    const { timeoutMs, signal, ...options } = joinOptions;
    assertMemberName(name);
    const membership = new Membership(this.#client, this.#prefix, name, options);
    try {
      await membership.joined({ timeoutMs, signal });
      return membership;
    } catch (error) {
      await membership.cancel();
      throw error;
    }
  }
}
