import { type Bytes, queuePrefix } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallOptions } from "../../transport/options.ts";
import type { WaitOptions } from "../wait.ts";
import { assertMemberName, type GroupMember, groupRange, toMember } from "./group-keys.ts";
import type { GroupChange } from "./group-state.ts";
import { Membership, type MembershipOptions } from "./membership.ts";
import { watchGroup } from "./watch-group.ts";

export interface JoinOptions extends MembershipOptions, WaitOptions {}

/**
 * The programs that are there under one name: each member has a key `<group>/<member>` with its value, which goes when
 * the member does. Programs that write such keys themselves, with their lease, are members, too.
 */
export class Group {
  readonly #client: KeyspaceClient;
  readonly #prefix: Uint8Array;

  constructor(client: KeyspaceClient, name: Bytes) {
    this.#client = client;
    this.#prefix = queuePrefix(name);
  }

  /** All members, in the order in which they joined. */
  async members(options?: CallOptions): Promise<GroupMember[]> {
    const { kvs } = await this.#client.kv.range(groupRange(this.#prefix), options);
    return kvs.flatMap((kv) => toMember(this.#prefix, kv) ?? []);
  }

  /**
   * Yields the present members at first, and then every change, revision by revision: who joined, who left, whose value
   * is new. Survives broken connections and elections in the cluster. Ends when its loop is left or the signal aborts.
   * Throws all other errors of reads and watches.
   *
   * With Kvorum, nothing is missed. With etcd, a compaction while the watch is cut off can hide members that came and
   * went meanwhile.
   */
  watch(options: Pick<CallOptions, "signal"> = {}): AsyncGenerator<GroupChange, void, void> {
    return watchGroup(this.#client, this.#prefix, options.signal);
  }

  /**
   * Joins with a session of its own. While another session has the name, for instance that of this program before a
   * crash, waits until that session ends. Throws `contextDeadlineExceeded` or `contextCanceled` when the limits end the
   * wait, and leaves nothing behind.
   */
  async join(
    name: string,
    { timeoutMs, signal, ...options }: JoinOptions = {},
  ): Promise<Membership> {
    assertMemberName(name);
    const membership = new Membership(this.#client, this.#prefix, name, options);
    try {
      await membership.joined({ timeoutMs, signal });
      return membership;
    } catch (error) {
      await membership.leave();
      throw error;
    }
  }
}
