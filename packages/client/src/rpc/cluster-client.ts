import {
  Cluster,
  type InvitationCreateResponse,
  type InvitationListResponse,
  type InvitationRevokeResponse,
  Invitations,
  type MemberAddRequest,
  type MemberAddResponse,
  type MemberListResponse,
  type MemberNamesResponse,
  type MemberPromoteResponse,
  type MemberRemoveResponse,
  Members,
  type MemberUpdateRequest,
  type MemberUpdateResponse,
  Replicas,
  ResponseHeader,
  Setting,
  Settings,
  type SettingsChangeResponse,
  type SettingsListResponse,
  Watch,
} from "@kvorum/proto";
import type { Invoker } from "../failover/invoker.ts";
import { checkCallOptions, checkFields } from "../transport/check-argument.ts";
import type { CallOptions, RetryPolicy } from "../transport/options.ts";
import { readClusterId, readHeaderAnonymously } from "../failover/member-probe.ts";
import { type CheckedInvoker, withChecks } from "./check-request.ts";

export interface Identity extends ResponseHeader {
  /** The endpoint that responded. */
  readonly endpoint: string;
}

/** Cluster membership and cluster-wide settings. */
export class ClusterClient {
  readonly #invoker: CheckedInvoker;

  constructor(invoker: Invoker) {
    this.#invoker = withChecks(invoker);
  }

  /** Returns the IDs of the cluster and of the responding member. Needs no credentials and sends no token. */
  async identify(callOptions: CallOptions = {}): Promise<Identity> {
    checkCallOptions(callOptions);
    const options = { ...callOptions, withoutToken: true };
    return this.#invoker.read(Watch.watch.path, options, async (connection, metadata, scope) => {
      const header = await readHeaderAnonymously(connection, metadata, scope);
      return { ...(header ?? ResponseHeader.create()), endpoint: connection.endpoint.text };
    });
  }

  /**
   * Like `identify`, but Kvorum does not audit it as a denied request. `isChecked` is true if the member refuses calls that
   * are meant for another cluster. `expectsEtcd` saves a round trip to etcd, and leaves `isChecked` false.
   */
  async readClusterId(
    options: CallOptions & { readonly expectsEtcd?: boolean; readonly retry?: RetryPolicy } = {},
  ): Promise<{
    readonly clusterId: bigint;
    readonly isChecked: boolean;
  }> {
    checkCallOptions(options);
    return this.#invoker.read(
      Watch.watch.path,
      { ...options, withoutToken: true },
      (connection, _, scope) => readClusterId(connection, scope, options.expectsEtcd),
    );
  }

  memberAdd(request: Partial<MemberAddRequest>, options?: CallOptions): Promise<MemberAddResponse> {
    return this.#invoker.unary(Cluster.memberAdd, request, "nonRepeatable", options);
  }

  /** Adds a read replica. etcd returns Unimplemented. */
  async memberAddReplica(
    peerUrls: readonly string[],
    options?: CallOptions & { readonly name?: string },
  ): Promise<MemberAddResponse> {
    const request = { peerUrls: peerUrls as string[], name: options?.name ?? "" };
    return this.#invoker.unary(Replicas.add, request, "nonRepeatable", options);
  }

  /** Unlike `memberList`, this also names the members that have not started. etcd returns Unimplemented. */
  memberNames(options?: CallOptions): Promise<MemberNamesResponse> {
    return this.#invoker.unary(Members.listNames, {}, "repeatable", options);
  }

  memberRemove(ID: bigint, options?: CallOptions): Promise<MemberRemoveResponse> {
    return this.#invoker.unary(Cluster.memberRemove, { ID }, "nonRepeatable", options);
  }

  memberUpdate(
    request: Partial<MemberUpdateRequest>,
    options?: CallOptions,
  ): Promise<MemberUpdateResponse> {
    return this.#invoker.unary(Cluster.memberUpdate, request, "nonRepeatable", options);
  }

  /** Linearizable by default. */
  memberList(options?: CallOptions & { linearizable?: boolean }): Promise<MemberListResponse> {
    const request = { linearizable: options?.linearizable ?? true };
    return this.#invoker.unary(Cluster.memberList, request, "repeatable", options);
  }

  memberPromote(ID: bigint, options?: CallOptions): Promise<MemberPromoteResponse> {
    return this.#invoker.unary(Cluster.memberPromote, { ID }, "nonRepeatable", options);
  }

  /**
   * Creates an invitation for one new member, which joins with `kvorum --join TOKEN`. The default name is the first
   * unused one of m1, m2, … The invitation is valid for `ttlSeconds`, one hour by default. `peerUrls` become the new
   * member's default. With `readReplica`, it admits only a read replica. etcd returns Unimplemented.
   */
  async memberInvite(
    invitation: {
      readonly name?: string;
      readonly ttlSeconds?: number;
      readonly peerUrls?: readonly string[];
      readonly readReplica?: boolean;
    } = {},
    options?: CallOptions,
  ): Promise<InvitationCreateResponse> {
    checkFields("the invitation", invitation, ["name", "ttlSeconds", "peerUrls", "readReplica"]);
    const { name = "", ttlSeconds = 0, peerUrls = [], readReplica = false } = invitation;
    return this.#invoker.unary(
      Invitations.create,
      { name, ttl: ttlSeconds, peerUrls: peerUrls as string[], readReplica },
      "nonRepeatable",
      options,
    );
  }

  /** Lists the invitations, without their secrets. */
  invitationList(options?: CallOptions): Promise<InvitationListResponse> {
    return this.#invoker.unary(Invitations.list, {}, "repeatable", options);
  }

  /** Revokes invitations, so that they admit no member. */
  async invitationRevoke(
    ids: readonly string[],
    options?: CallOptions,
  ): Promise<InvitationRevokeResponse> {
    const request = { ids: ids as string[] };
    return this.#invoker.unary(Invitations.revoke, request, "repeatable", options);
  }

  /**
   * Overrides flags on all members (`set`) or removes such overrides (`unset`). etcd returns Unimplemented.
   *
   * Example: `changeSettings({ set: { "quota-backend-bytes": "8GiB" } })`.
   */
  async changeSettings(
    change: { readonly set?: Readonly<Record<string, string>>; readonly unset?: readonly string[] },
    options?: CallOptions,
  ): Promise<SettingsChangeResponse> {
    checkFields("the change", change, ["set", "unset"]);
    const { set = {}, unset = [] } = change;
    const pairs = Object.entries(set).map(([flag, value]) => Setting.create({ flag, value }));
    const request = { set: pairs, unset: unset as string[] };
    return this.#invoker.unary(Settings.change, request, "nonRepeatable", options);
  }

  /** Lists the cluster-wide settings together with the responding member's own flag values. */
  settings(options?: CallOptions): Promise<SettingsListResponse> {
    return this.#invoker.unary(Settings.list, {}, "repeatable", options);
  }
}
