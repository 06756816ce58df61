/** The requests that establish whether an endpoint serves, and for which cluster. They also work with etcd. */
import {
  Cluster,
  CLUSTER_ID_METADATA,
  EtcdError,
  GrpcCode,
  Health,
  KV,
  Lease,
  type Member,
  MEMBER_ID_METADATA,
  type MethodDefinition,
  PROBE_SERVICE,
  type ResponseHeader,
  Watch,
  WatchCreateRequest,
  WatchRequest,
} from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";
import type { Connection, RequestMetadata } from "../transport/connection.ts";
import type { TransportOptions } from "../transport/options.ts";
import { toEtcdError } from "../transport/to-etcd-error.ts";
import {
  isEndpointFailure,
  isProxyFailure,
  isProxyRefusal,
  isUnavailable,
} from "./classify-failure.ts";
import type { Token, TokenCache } from "./token-cache.ts";

/**
 * Reads a member's response header. With authentication enabled, every unary RPC needs a user. A watch response has a
 * header even if the watch is denied, so it needs neither credentials nor a leader.
 */
export async function readHeaderAnonymously(
  connection: Connection,
  metadata: RequestMetadata,
  scope: CallScope,
): Promise<ResponseHeader | undefined> {
  const createRequest = WatchCreateRequest.create({ key: Uint8Array.of(0) });
  const request = WatchRequest.create({ createRequest });
  return (await connection.exchange(Watch.watch, request, metadata, scope)).header;
}

function parseId(values: readonly unknown[]): bigint {
  return /^[0-9a-f]{1,16}$/.test(values.join()) ? BigInt(`0x${values.join()}`) : 0n;
}

/** Resolves to the IDs, which only Kvorum reports here. */
async function checkHealth(
  connection: Connection,
  metadata: RequestMetadata,
  scope: CallScope,
): Promise<MemberReport | undefined> {
  const report = { clusterId: 0n, memberId: 0n };
  await connection
    .unary(Health.check, { service: PROBE_SERVICE }, metadata, {
      scope,
      onHeaders: (headers) => {
        report.clusterId = parseId(headers.get(CLUSTER_ID_METADATA));
        report.memberId = parseId(headers.get(MEMBER_ID_METADATA));
      },
    })
    .catch(throwIfEndpointFailure);
  return report.clusterId === 0n ? undefined : report;
}

/** An endpoint that refuses the request has responded, and so reports no ID. */
function toNoId(thrown: unknown): bigint {
  const error = toEtcdError(thrown);
  if (isUnavailable(error) || error.code === GrpcCode.DeadlineExceeded) throw error;
  return 0n;
}

export interface ReportedId {
  /** 0 for etcd's learners and proxies, which report none. */
  readonly clusterId: bigint;
  /** True if the member refuses calls that are meant for another cluster. */
  readonly isChecked: boolean;
}

/** Sends no token. `expectsEtcd` saves the round trip of a request that only Kvorum answers. */
export async function readClusterId(
  connection: Connection,
  scope: CallScope,
  expectsEtcd = false,
): Promise<ReportedId> {
  const { clusterId, isChecked } = await readIds(connection, scope, expectsEtcd);
  return { clusterId, isChecked };
}

async function readIds(
  connection: Connection,
  scope: CallScope,
  expectsEtcd = false,
): Promise<MemberReport & ReportedId> {
  try {
    const checked = expectsEtcd ? undefined : await checkHealth(connection, {}, scope);
    const report = checked ?? (await readHeaderAnonymously(connection, {}, scope));
    return { clusterId: 0n, ...report, isChecked: checked !== undefined };
  } catch (error) {
    scope.throwIfDone();
    return { clusterId: toNoId(error), isChecked: false };
  }
}

/** A member's description of itself. Only the cluster ID is available in every case. */
export interface MemberReport {
  readonly clusterId: bigint;
  readonly memberId?: bigint;
  readonly raftTerm?: number;
  readonly members?: readonly Member[];
}

/** A probe never logs in, because a login needs an endpoint that has passed one. */
export class MemberProbe {
  readonly #connection: Connection;
  readonly #guard: TransportOptions["guard"];
  readonly #tokens: TokenCache;
  /** A token with which the member list was denied. Sending it again would fill the audit log. */
  #deniedToken: Token | undefined;
  #isRangeDenied = false;
  readonly #ownId: (() => bigint | undefined) | undefined;
  /** The cluster ID of each HTTP/2 connection, keyed by its position. */
  readonly #anonymousIds = new WeakMap<object, bigint>();

  /** With `ownId`, the token goes only to a connection that has not reported another cluster. */
  constructor(
    connection: Connection,
    tokens: TokenCache,
    guard?: TransportOptions["guard"],
    ownId?: () => bigint | undefined,
  ) {
    this.#ownId = ownId;
    this.#guard = guard;
    this.#connection = connection;
    this.#tokens = tokens;
  }

  /**
   * Resolves if the member serves linearizable requests, to its report if the response has one. Without a valid
   * token, it can only establish that the member has a leader.
   */
  async check(scope: CallScope, canFailOver: boolean): Promise<MemberReport | undefined> {
    const report = await this.#listMembers(true, { hasLeader: true, canFailOver }, scope);
    if (report?.clusterId === 0n) return (await this.#readThroughProxy(scope)) ?? report;
    if (report !== undefined) return report;
    const metadata = { hasLeader: true, canFailOver: true };
    const checked = await checkHealth(this.#connection, metadata, scope);
    if (checked !== undefined || this.#tokens.current !== undefined) return checked;
    if (this.#connection.isProxy) return this.#readThroughProxy(scope);
    return readIds(this.#connection, scope, true);
  }

  /**
   * Needs no leader. The cluster ID is 0 for learners and proxies, which do not report one. If it is not `expectedId`,
   * the report includes the Raft term, which shows a restore.
   */
  async identify(scope: CallScope, expectedId: bigint | undefined): Promise<MemberReport> {
    const listed = await this.#listMembers(false, {}, scope).catch((error: unknown) => ({
      clusterId: toNoId(error),
    }));
    if (listed !== undefined) return listed;
    const report = await readIds(this.#connection, scope);
    if (!report.isChecked || expectedId === undefined || report.clusterId === expectedId)
      return report;
    return (await readHeaderAnonymously(this.#connection, {}, scope)) ?? report;
  }

  /**
   * grpc-proxy lists the members by itself, even without a backend, but forwards these reads. The second needs no
   * permission, so that the probes of a restricted user do not fill the audit log.
   */
  async #readThroughProxy(scope: CallScope): Promise<MemberReport | undefined> {
    const token = this.#tokens.current;
    const metadata = { hasLeader: true, token: token?.value };
    const call = <Request, Response>(
      method: MethodDefinition<Request, Response>,
      request: Partial<Request>,
    ) => this.#connection.unary(method, method.requestType.create(request), metadata, { scope });
    try {
      const { header } = await (this.#isRangeDenied || token === undefined
        ? call(Lease.leaseTimeToLive, { ID: 1n })
        : call(KV.range, { key: Uint8Array.of(0), countOnly: true }));
      return header;
    } catch (error) {
      throwIfEndpointFailure(error);
      this.#isRangeDenied ||= token !== undefined;
      return undefined;
    }
  }

  async #isForeign(scope: CallScope): Promise<boolean> {
    const ownId = this.#ownId?.();
    if (ownId === undefined) return false;
    const { position } = this.#connection;
    const id =
      this.#anonymousIds.get(position) ?? (await readIds(this.#connection, scope)).clusterId;
    this.#anonymousIds.set(position, id);
    return id !== 0n && id !== ownId;
  }

  /** The guard may know that the endpoint belongs to another cluster. */
  async #maySendToken(linearizable: boolean): Promise<boolean> {
    try {
      const check = this.#guard?.(Cluster.memberList.path, { linearizable });
      if (typeof check === "function") await check(this.#connection.endpoint.text, false);
      return true;
    } catch {
      return false;
    }
  }

  /** Resolves to undefined if the client may not list the members. */
  async #listMembers(
    linearizable: boolean,
    metadata: RequestMetadata,
    scope: CallScope,
  ): Promise<MemberReport | undefined> {
    const token = this.#tokens.current;
    if (token === undefined || token === this.#deniedToken) return undefined;
    if (token.value !== undefined && !(await this.#maySendToken(linearizable))) return undefined;
    if (token.value !== undefined && (await this.#isForeign(scope))) return undefined;
    try {
      const { header, members } = await this.#connection.unary(
        Cluster.memberList,
        { linearizable },
        { ...metadata, token: token.value },
        { scope },
      );
      return { clusterId: 0n, ...header, members };
    } catch (error) {
      throwIfEndpointFailure(error);
      if (!isFromProxy(error)) this.#deniedToken = token;
      return undefined;
    }
  }
}

function throwIfEndpointFailure(error: unknown): void {
  if (!(error instanceof EtcdError) || isEndpointFailure(error)) throw error;
}

/** Such an error says nothing about the token. */
function isFromProxy(thrown: unknown): boolean {
  const error = toEtcdError(thrown);
  return isProxyFailure(error) || isProxyRefusal(error);
}
