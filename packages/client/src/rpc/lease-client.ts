import { randomBytes } from "node:crypto";
import {
  EtcdError,
  EtcdErrors,
  type EtcdStatus,
  Lease,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type LeaseLeasesResponse,
  type LeaseRevokeResponse,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
} from "@kvorum/proto";
import { CallError } from "../diagnostics/errors.ts";
import type { Invoker } from "../failover/invoker.ts";
import type { CallOptions, WriteOptions } from "../transport/options.ts";
import type { DisposableGenerator } from "./cancelable.ts";
import { checkCall } from "./check-request.ts";
import { KeepAliveLoop, type KeepAliveOptions } from "./keep-alive.ts";
import { KeyPrefix } from "./key-prefix.ts";
import { toOutcomeUnknown } from "./outcome-unknown.ts";

/** Leases. When a lease expires or is revoked, its keys are deleted. */
export class LeaseClient {
  readonly #invoker: Invoker;
  /** All namespaces share one loop, which the first keep-alive creates. */
  readonly #keepAlives: { loop?: KeepAliveLoop };
  readonly #prefix: KeyPrefix;

  constructor(
    invoker: Invoker,
    prefix: KeyPrefix = new KeyPrefix(new Uint8Array()),
    keepAlives: { loop?: KeepAliveLoop } = {},
  ) {
    this.#invoker = invoker;
    this.#prefix = prefix;
    this.#keepAlives = keepAlives;
  }

  /**
   * Returns the lease client for a namespace. Leases are shared, but only attached keys within the namespace
   * are listed.
   * @internal
   */
  within(prefix: KeyPrefix): LeaseClient {
    return new LeaseClient(this.#invoker, prefix, this.#keepAlives);
  }

  /**
   * Without an ID in the request, the client chooses one, so that a retry cannot create a second lease. A request with
   * an ID that no other client uses may be declared repeatable.
   */
  async grant(
    request: Partial<LeaseGrantRequest>,
    options?: WriteOptions,
  ): Promise<LeaseGrantResponse> {
    // The number 0 or NaN asks for a new ID too.
    const hasZeroId = typeof request?.ID === "number" && !request.ID;
    checkCall(Lease.leaseGrant, hasZeroId ? { ...request, ID: 0n } : request, options);
    const ID = request.ID || randomLeaseId();
    const policy = options?.retry ?? (request.ID ? "nonRepeatable" : "repeatable");
    try {
      return await this.#invoker.unary(Lease.leaseGrant, { ...request, ID }, policy, options);
    } catch (error) {
      if (!isOwnEffect(error, EtcdErrors.leaseExists)) throw error;
      // The renewal also gives back the time that the retries took.
      const { header, TTL } = await this.keepAliveOnce(ID, options).catch((thrown: unknown) => {
        throw toOutcomeUnknown(thrown, error);
      });
      return { header, ID, TTL, error: "" };
    }
  }

  async revoke(ID: bigint, options?: CallOptions): Promise<LeaseRevokeResponse> {
    checkCall(Lease.leaseRevoke, { ID }, options);
    try {
      return await this.#invoker.unary(Lease.leaseRevoke, { ID }, "repeatable", options);
    } catch (error) {
      if (!isOwnEffect(error, EtcdErrors.leaseNotFound)) throw error;
      const { header } = await this.timeToLive({ ID }, options).catch((thrown: unknown) => {
        throw toOutcomeUnknown(thrown, error);
      });
      return { header };
    }
  }

  /** The TTL is -1 if the lease does not exist. */
  async timeToLive(
    request: Partial<LeaseTimeToLiveRequest>,
    options?: CallOptions,
  ): Promise<LeaseTimeToLiveResponse> {
    const method = Lease.leaseTimeToLive;
    checkCall(method, request, options);
    const response = await this.#invoker.unary(method, request, "repeatable", options);
    response.keys = this.#prefix.keysWithin(response.keys);
    return response;
  }

  async leases(options?: CallOptions): Promise<LeaseLeasesResponse> {
    checkCall(Lease.leaseLeases, {}, options);
    return this.#invoker.unary(Lease.leaseLeases, {}, "repeatable", options);
  }

  /** Throws `leaseNotFound` when there is no such lease. */
  async keepAliveOnce(ID: bigint, options: CallOptions = {}): Promise<LeaseKeepAliveResponse> {
    const method = Lease.leaseKeepAlive;
    checkCall(method, { ID }, options);
    const response = await this.#invoker.read(method.path, options, (connection, metadata, scope) =>
      connection.exchange(method, LeaseKeepAliveRequest.create({ ID }), metadata, scope),
    );
    if (response.TTL <= 0) throw EtcdError.from(EtcdErrors.leaseNotFound);
    return response;
  }

  /**
   * Renews the lease every third of its TTL, until the loop exits or the signal aborts. Throws `leaseNotFound`
   * if the server reports the lease as missing, or if no server responds for a full TTL. If the consumer is
   * slow, the oldest responses are dropped, but the lease stays alive.
   */
  keepAlive(
    ID: bigint,
    options: KeepAliveOptions = {},
  ): DisposableGenerator<LeaseKeepAliveResponse> {
    return (this.#keepAlives.loop ??= new KeepAliveLoop(this.#invoker)).keepAlive(ID, options);
  }
}

/** Returns a positive ID that has 16 hex digits without padding. */
export function randomLeaseId(): bigint {
  return (randomBytes(8).readBigUInt64BE() >> 2n) | (1n << 62n);
}

/** Reports whether a retry failed with `status` because an earlier attempt, whose response was lost, had succeeded. */
function isOwnEffect(error: unknown, status: EtcdStatus): error is CallError {
  return error instanceof CallError && error.isOutcomeUnknown && error.is(status);
}
