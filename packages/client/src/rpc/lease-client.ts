import type { Metadata } from "@grpc/grpc-js";
import {
  EtcdError,
  EtcdErrors,
  GrpcCode,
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
import type { CallScope } from "../transport/call-scope.ts";
import type { Connection } from "../transport/connection.ts";
import type { Invoker } from "../transport/invoker.ts";
import type { CallOptions } from "../transport/options.ts";
import { readStream } from "../transport/read-stream.ts";
import { KeepAliveLoop, type KeepAliveOptions } from "./keep-alive.ts";
import { KeyPrefix } from "./key-prefix.ts";

/** Leases. When a lease expires or is revoked, its keys are deleted. */
export class LeaseClient {
  readonly #invoker: Invoker;
  readonly #keepAlives: KeepAliveLoop;
  readonly #prefix: KeyPrefix;

  constructor(
    invoker: Invoker,
    prefix: KeyPrefix = new KeyPrefix(new Uint8Array()),
    keepAlives: KeepAliveLoop = new KeepAliveLoop(invoker),
  ) {
    this.#invoker = invoker;
    this.#prefix = prefix;
    this.#keepAlives = keepAlives;
  }

  /**
   * Returns the lease client for a namespace. Leases are shared, but only attached keys within the namespace
   * are listed.
   */
  within(prefix: KeyPrefix): LeaseClient {
    return new LeaseClient(this.#invoker, prefix, this.#keepAlives);
  }

  /**
   * A request without an ID is retried if a server is unavailable. At worst this creates an extra lease, which expires.
   */
  grant(request: Partial<LeaseGrantRequest>, options?: CallOptions): Promise<LeaseGrantResponse> {
    const policy = (request.ID ?? 0n) === 0n ? "repeatable" : "nonRepeatable";
    return this.#invoker.unary(Lease.leaseGrant, request, policy, options);
  }

  revoke(ID: bigint, options?: CallOptions): Promise<LeaseRevokeResponse> {
    return this.#invoker.unary(Lease.leaseRevoke, { ID }, "repeatable", options);
  }

  /** The TTL is -1 if the lease does not exist. */
  async timeToLive(
    request: Partial<LeaseTimeToLiveRequest>,
    options?: CallOptions,
  ): Promise<LeaseTimeToLiveResponse> {
    const method = Lease.leaseTimeToLive;
    const response = await this.#invoker.unary(method, request, "repeatable", options);
    response.keys = this.#prefix.keysWithin(response.keys);
    return response;
  }

  leases(options?: CallOptions): Promise<LeaseLeasesResponse> {
    return this.#invoker.unary(Lease.leaseLeases, {}, "repeatable", options);
  }

  /** Throws `leaseNotFound` when there is no such lease. */
  async keepAliveOnce(ID: bigint, options: CallOptions = {}): Promise<LeaseKeepAliveResponse> {
    const scope = this.#invoker.scope(options, this.#invoker.commandTimeoutMs);
    const { path } = Lease.leaseKeepAlive;
    const response = await this.#invoker.withRetries(
      path,
      "repeatable",
      scope,
      options,
      (...transport) => sendKeepAlive(ID, scope, ...transport),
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
  ): AsyncGenerator<LeaseKeepAliveResponse, void, void> {
    return this.#keepAlives.keepAlive(ID, options);
  }
}

async function sendKeepAlive(
  ID: bigint,
  scope: CallScope,
  connection: Connection,
  metadata: Metadata,
): Promise<LeaseKeepAliveResponse> {
  const stream = connection.bidiStream(Lease.leaseKeepAlive, metadata, scope);
  stream.write(LeaseKeepAliveRequest.create({ ID }));
  const responses = readStream(stream, scope);
  try {
    const first = await responses.next();
    if (first.done === true) {
      throw new EtcdError(GrpcCode.Unavailable, "the keep-alive stream ended without a response");
    }
    return first.value;
  } finally {
    await responses.return();
  }
}
