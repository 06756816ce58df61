import type { Metadata } from "@grpc/grpc-js";
import {
  DETAILS_REQUEST,
  DETAILS_RESPONSE,
  type MemberDetails,
  type AlarmRequest,
  AlarmRequest_AlarmAction,
  type AlarmResponse,
  type DefragmentResponse,
  type DowngradeRequest,
  type DowngradeResponse,
  type HashKVResponse,
  type HashResponse,
  Maintenance,
  type MoveLeaderResponse,
  type SnapshotResponse,
  type StatusResponse,
} from "@kvorum/proto";
import type { Invoker } from "../failover/invoker.ts";
import { checkCallOptions } from "../transport/check-argument.ts";
import type { CallOptions } from "../transport/options.ts";
import { type CheckedInvoker, withChecks } from "./check-request.ts";

export interface StatusOptions extends CallOptions {
  /** Called before the call resolves, with details that only Kvorum members report. Never called for an etcd member. */
  readonly onAbout?: ((details: MemberDetails) => void) | undefined;
}

export interface SnapshotOptions extends CallOptions {
  /**
   * If set, a member with corrupt records omits them from the snapshot instead of failing. The callback receives their
   * names before the first chunk, and is not called if there are none. Only Kvorum supports this.
   */
  readonly onSkipped?: ((names: string) => void) | undefined;
  /** If true, the snapshot counts as a backup only after `recordBackup`, instead of once it is sent. */
  readonly defersBackupRecord?: boolean | undefined;
  /** If true, a member without a quorum sends its data, which may lack acknowledged writes, instead of failing. */
  readonly allowsUnconfirmed?: boolean | undefined;
}

/** The Maintenance service. Most methods take the endpoint of the target member. */
export class MaintenanceClient {
  readonly #invoker: CheckedInvoker;

  constructor(invoker: Invoker) {
    this.#invoker = withChecks(invoker);
  }

  async alarm(request: Partial<AlarmRequest>, options?: CallOptions): Promise<AlarmResponse> {
    const isRead =
      (request?.action ?? AlarmRequest_AlarmAction.GET) === AlarmRequest_AlarmAction.GET;
    const policy = isRead ? "repeatable" : "nonRepeatable";
    return this.#invoker.unary(Maintenance.alarm, request, policy, options);
  }

  /** Without an endpoint, the call goes to any member. */
  async status(endpoint: string | undefined, options: StatusOptions = {}): Promise<StatusResponse> {
    const { onAbout, ...callOptions } = atEndpoint(endpoint, options);
    if (onAbout === undefined) {
      return this.#invoker.unary(Maintenance.status, {}, "repeatable", callOptions);
    }
    let details: string | undefined;
    const onResponse = (metadata: Metadata): void => {
      details = metadata.get(DETAILS_RESPONSE)[0]?.toString() ?? details;
    };
    const headers = { request: { [DETAILS_REQUEST]: "true" }, onResponse };
    // The callback runs outside the transport, so that its error rejects this call.
    return this.#invoker
      .unary(Maintenance.status, {}, "repeatable", { ...callOptions, headers })
      .finally(() => {
        if (details !== undefined) onAbout(JSON.parse(details) as MemberDetails);
      });
  }

  async defragment(endpoint: string, options?: CallOptions): Promise<DefragmentResponse> {
    const callOptions = atEndpoint(endpoint, options);
    return this.#invoker.unary(Maintenance.defragment, {}, "nonRepeatable", callOptions);
  }

  async hash(endpoint: string, options?: CallOptions): Promise<HashResponse> {
    return this.#invoker.unary(Maintenance.hash, {}, "repeatable", atEndpoint(endpoint, options));
  }

  /** Hashes the key-value history up to `revision`, or all of it if `revision` is 0. */
  async hashKV(endpoint: string, revision: number, options?: CallOptions): Promise<HashKVResponse> {
    const callOptions = atEndpoint(endpoint, options);
    return this.#invoker.unary(Maintenance.hashKV, { revision }, "repeatable", callOptions);
  }

  /** The endpoint must be the leader's. */
  async moveLeader(
    endpoint: string,
    targetID: bigint,
    options?: CallOptions,
  ): Promise<MoveLeaderResponse> {
    const callOptions = atEndpoint(endpoint, options);
    return this.#invoker.unary(Maintenance.moveLeader, { targetID }, "repeatable", callOptions);
  }

  downgrade(request: Partial<DowngradeRequest>, options?: CallOptions): Promise<DowngradeResponse> {
    return this.#invoker.unary(Maintenance.downgrade, request, "nonRepeatable", options);
  }

  /**
   * Reports that a snapshot of a cluster is stored, to `endpoint` or else to any member. Resolves to false if that member
   * belongs to another cluster, or runs etcd.
   */
  async recordBackup(
    clusterId: bigint,
    endpoint?: string,
    options?: CallOptions,
  ): Promise<boolean> {
    const request = { backupClusterId: clusterId };
    const callOptions = atEndpoint(endpoint ?? options?.endpoint, options);
    const status = await this.#invoker.unary(
      Maintenance.status,
      request,
      "repeatable",
      callOptions,
    );
    return status.isBackupRecorded;
  }

  /**
   * Yields the chunks in order. The last one is the digest of the others, which the caller must verify. Without an
   * endpoint, the snapshot comes from any member.
   */
  snapshot(
    endpoint: string | undefined,
    options: SnapshotOptions = {},
  ): AsyncGenerator<SnapshotResponse, void, void> {
    const {
      onSkipped,
      defersBackupRecord = false,
      allowsUnconfirmed = false,
      ...callOptions
    } = atEndpoint(endpoint, options);
    const request = { defersBackupRecord, allowsUnconfirmed };
    if (onSkipped === undefined) {
      return this.#invoker.serverStream(Maintenance.snapshot, request, callOptions);
    }
    return this.#invoker.serverStream(Maintenance.snapshot, request, callOptions, {
      request: { "kvorum-partial": "true" },
      onResponse: (headers) => {
        const [names] = headers.get("kvorum-left-out-bin");
        if (names !== undefined) onSkipped(names.toString());
      },
    });
  }
}

function atEndpoint<Options extends CallOptions>(
  endpoint: string | undefined,
  options: Options | undefined,
): Partial<Options> {
  checkCallOptions(options);
  return { ...options, endpoint } as Options;
}
