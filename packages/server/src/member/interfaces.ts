/**
 * The interfaces between the member and the rest of the process.
 *
 * Inbound: the requests that `api/`, `api/http/` and `member/peer/` can make to a running member (`MemberInterface` and
 * `PeerHandler`). Outbound: the peer network (`Transport`). Those directories import nothing else from `member/`, so
 * the daemon and the simulator can run the same member in different environments.
 *
 * Responses have `header.revision` set if the operation has one. As in etcd, the API layer adds the cluster ID, member
 * ID and term, from `headerFields()`. Every client-visible failure is an `EtcdError`.
 */
import type {
  AlarmRequest,
  AlarmResponse,
  AuthenticateRequest,
  AuthenticateResponse,
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  HashKVRequest,
  HashKVResponse,
  HashResponse,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  LocalReport,
  Member as MemberMessage,
  MemberFault,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  SnapshotRequest,
  StatusResponse,
  TxnRequest,
  TxnResponse,
  WatchCreateRequest,
  WatchResponse,
} from "@kvorum/proto";
import type { LoginCall } from "../store/auth/passwords.ts";
import type { Position } from "../store/state/checkpoint-position.ts";
import type { OfferedSegment } from "../store/history/segments/backfill.ts";
import type { Build, MemberRelease } from "../base/lib/capabilities.ts";
import type { MemorySizes } from "../base/memory/memory-sizes.ts";
import type { ReadMemory } from "../base/memory/read-memory.ts";
import type { AsyncResult } from "../base/lib/reply.ts";
import type { ClusterMember } from "../store/membership/member.ts";
import type { HeaderFields } from "../store/mvcc/watch/watch-response.ts";
import type { WatchSink } from "../store/mvcc/watch/watch-stream.ts";
import type { WatchId } from "../store/mvcc/watch/watcher.ts";
import type { Message, NodeId } from "../consensus/raft/messages.ts";
import type { AuthChangeKind, AuthChanges } from "../store/state/raft-request.ts";
import type { EmptyResponse } from "../store/state/apply.ts";
import type { GetCaller } from "../store/auth/caller.ts";
import type { CallState } from "../base/lib/call-state.ts";
import type { WriteId } from "../base/lib/write-id.ts";
import type { Interceptor, MethodRegistration } from "../transport/rpc/service.ts";
import type { Backend } from "../store/storage/backend.ts";

export type { OfferedSegment } from "../store/history/segments/backfill.ts";
export type { HeaderFields } from "../store/mvcc/watch/watch-response.ts";
export type { MemberRelease };
export type { AuthChangeKind, AuthChanges } from "../store/state/raft-request.ts";

/** A large response has an `encode` method, which sends it without decoding it. See `isEncodable`. */
export interface KvInterface {
  range(request: RangeRequest, memory?: ReadMemory): AsyncResult<RangeResponse> | RangeResponse;
  /** Streams a range at a single revision. Only the last chunk carries `header`, `more` and `count`. */
  rangeStream(request: RangeRequest, memory?: ReadMemory): AsyncIterable<RangeResponse>;
  put(request: PutRequest): AsyncResult<PutResponse>;
  deleteRange(request: DeleteRangeRequest, memory?: ReadMemory): AsyncResult<DeleteRangeResponse>;
  txn(request: TxnRequest, memory?: ReadMemory): AsyncResult<TxnResponse>;
  compact(request: CompactionRequest): Promise<CompactionResponse>;
}

export interface LeaseInterface {
  leaseGrant(request: LeaseGrantRequest): AsyncResult<LeaseGrantResponse>;
  leaseRevoke(request: LeaseRevokeRequest): AsyncResult<LeaseRevokeResponse>;
  /** Returns the new TTL in seconds. Rejects with `requested lease not found` for an unknown lease. */
  leaseRenew(id: bigint): AsyncResult<number>;
  leaseTimeToLive(
    request: LeaseTimeToLiveRequest,
    memory?: ReadMemory,
  ): Promise<LeaseTimeToLiveResponse>;
  leaseLeases(memory?: ReadMemory): Promise<LeaseLeasesResponse>;
}

/** The new member, and all members including it. */
export interface AddedMember {
  readonly member: MemberMessage;
  readonly members: MemberMessage[];
}

export interface ClusterInterface {
  memberAdd(
    peerURLs: string[],
    isLearner: boolean,
    options?: { readonly name?: string },
  ): Promise<AddedMember>;
  memberRemove(id: bigint): Promise<MemberMessage[]>;
  memberUpdate(id: bigint, peerURLs: string[]): Promise<MemberMessage[]>;
  memberPromote(id: bigint): Promise<MemberMessage[]>;
  memberList(linearizable: boolean): Promise<MemberMessage[]>;
}

export interface AuthInterface {
  authenticate(request: AuthenticateRequest, call?: LoginCall): Promise<AuthenticateResponse>;
  /** While auth is enabled, rejects with `authOldRevision` if the auth revision has passed `authRevision`. */
  changeAuth<K extends AuthChangeKind>(
    kind: K,
    request: AuthChanges[K]["message"],
    authRevision?: number,
  ): Promise<EmptyResponse>;
  authStatus(): Promise<AuthStatusResponse>;
  userGet(name: string): Promise<AuthUserGetResponse>;
  userList(): Promise<AuthUserListResponse>;
  roleGet(role: string): Promise<AuthRoleGetResponse>;
  roleList(): Promise<AuthRoleListResponse>;
}

/** The bytes of an etcd snapshot file, including its digest. */
export interface SnapshotFileStream {
  /** The file size including the digest. Known before the first chunk. */
  readonly totalBytes: number;
  /** Storage version, e.g. `3.7.0`. */
  readonly version: string;
  /** Lists the corrupt records omitted from the file. Empty if there are none. */
  readonly omitted: string;
  /** The state that the file holds. Known only in a cluster with continuous backup. */
  readonly position?: Position | undefined;
  /** Chunks of any size. Calling `return()` on the iterator releases the store snapshot. */
  readonly chunks: AsyncIterable<Buffer>;
  /** Releases a chunk so that its memory can be reused. The next chunk may be withheld until then. */
  release(chunk: Buffer): void;
}

export interface MaintenanceInterface {
  status(): StatusResponse;
  alarm(request: AlarmRequest): Promise<AlarmResponse>;
  hash(): Promise<HashResponse>;
  hashKV(request: HashKVRequest): Promise<HashKVResponse>;
  /** Compacts the storage engine while the member keeps serving. */
  defragment(): Promise<void>;
  moveLeader(targetId: bigint): Promise<void>;
  snapshot(options?: SnapshotOptions): Promise<SnapshotFileStream>;
  /** Records that the caller has stored a snapshot. Resolves to false if it is of another cluster. */
  recordBackup(clusterId: bigint): Promise<boolean>;
}

export { WatchCreateError, type WatchSink } from "../store/mvcc/watch/watch-stream.ts";
import type { RedirectError } from "../base/lib/redirect-error.ts";
export type { WatchId };

export interface SnapshotOptions extends Partial<SnapshotRequest> {
  /** The stream omits corrupt records instead of failing. */
  readonly isPartial?: boolean;
}

/** The watchers of one Watch RPC. */
export interface WatchStreamInterface {
  /**
   * Creates a watcher and returns its id. `onCreated` is called with it before any event can be sent.
   * Throws `WatchCreateError` if the request cannot be served, and an `EtcdError` if the client may not
   * read every watched key. A suspended watcher starts now, but gets nothing until `release`.
   */
  create(
    request: WatchCreateRequest,
    onCreated: (watchId: WatchId) => void,
    isSuspended?: boolean,
  ): WatchId;
  release(watchId: WatchId): void;
  /** Returns false if the stream has no such watcher. */
  cancel(watchId: WatchId): boolean;
  /** The estimated heap of the stream's watchers. */
  readonly watcherBytes: number;
  /** Cancels the newest watchers as compacted, with this reason, to free up to about `bytes`. */
  evict(bytes: number, reason: string): void;
  /** Sends a progress response with watch ID −1 once every watcher on the stream is synced. */
  requestProgress(): void;
  /** Call when the sink has drained. */
  resume(): void;
  /** Stops the events, tells each watcher the revision after which it can resume, and then closes the stream. */
  end(): Promise<void>;
  /** Cancels every watcher on the stream. */
  close(): void;
}

export interface WatchInterface {
  openWatchStream(sink: WatchSink): WatchStreamInterface;
  /** Current store revision, for `created` and `canceled` responses. */
  readonly currentRevision: number;
}

/** Counts the load of one call. */
export interface CallMeter {
  readonly connection: { readonly transport: ClientConnection; readonly host: string };
  /** True if the request may cause work after its handler has returned, which must be traced back to this meter. */
  readonly hasLaterWork: boolean;
  /** The call's credentials, which are read from its metadata once. */
  readonly credentials?: Credentials | undefined;
  /** Names the user. */
  identify(credentials: Credentials): void;
  checkedPassword(isCorrect: boolean): void;
  openWatchers(): WatcherMeter;
}

/** Counts the events of one stream's watchers. */
export interface WatcherMeter {
  add(watchId: WatchId, request: WatchCreateRequest): void;
  remove(watchId: WatchId): void;
  /** Call before sending a response. */
  sending(response: WatchResponse): void;
  close(): void;
}

export interface Credentials {
  readonly token: string | undefined;
  /** The name in the client certificate. Used only if there is no token and certificate authentication is enabled. */
  readonly certificateName: string | undefined;
  /** The meter of the call that carried the credentials. Work and watchers are counted on it. */
  readonly meter?: CallMeter | undefined;
}

/** The source of a request, as recorded in key history. All requests on a connection share one object. */
export interface ClientConnection {
  /** Unique in the process; undefined for a client without a connection. */
  readonly id?: number;
  /** `host:port`, or an arbitrary string if the address is unknown. */
  readonly address: string;
  readonly certificateName: string | undefined;
}

export interface MemberInterface
  extends KvInterface,
    LeaseInterface,
    ClusterInterface,
    AuthInterface,
    MaintenanceInterface,
    WatchInterface {
  readonly isAuthEnabled: boolean;
  /** Catches up with the cluster, and rejects during a migration from etcd, which lacks `feature`. */
  requireExtension(feature: string): Promise<void>;
  /** Returns the member scoped to these credentials. Requests are rejected if they are invalid or expired. */
  withCredentials(credentials: Credentials, client?: ClientConnection): MemberInterface;
  /** Returns the connection's reusable scope, which has no meter. Without credentials, the client need not authenticate. */
  withClient(client: ClientConnection, credentials?: Credentials): MemberInterface;
  /** Returns the same scope, with its work and watchers counted on the meter. Also names the meter's user. */
  withMeter(meter: CallMeter): MemberInterface;
  /**
   * Returns the same scope, whose writes are dropped if `call` is canceled before they leave the member. Pass undefined
   * for cleanup that must outlive the call. Apply this last, because the other scopes do not keep the call.
   */
  withCall(call: CallState | undefined): MemberInterface;
  /** Returns the same scope for a stream, which outlives its token, but not the password that the token was issued for. */
  withLogin(): MemberInterface;
  /** Returns the same scope, which keeps its user if its token becomes invalid. Each call still checks the user's roles. */
  withFixedUser(): MemberInterface;
  /** The client's identity. Throws an `EtcdError` if its credentials are invalid or have expired. */
  readonly getCaller: GetCaller;
  /** Throws unless the client has the root role. For operations that are handled outside the member. */
  checkRoot(): void;
  /** Throws unless the client is a user. */
  checkUser(): void;
  /**
   * Must be awaited before each client request, because the client may have just authenticated with another
   * member and this one may not know the token yet. Returns undefined if no wait is needed.
   */
  verifyCredentials(): AsyncResult<void> | undefined;
  headerFields(): HeaderFields;
  /** Returns the position for new write IDs. Undefined if there is no epoch, or if the position of `used` is recent. */
  getLogPosition(used?: WriteId): string | undefined;
  readonly id: bigint;
  /** 0n when no leader is known. */
  readonly leaderId: bigint;
  /** See `ReplicationMonitor.expectsLeader`. */
  readonly expectsLeader: boolean;
  /** Why a client with other endpoints should use one of those, if it should. */
  readonly failoverReason: string | undefined;
  /** Set while the member sends the requests that need current data to other members. */
  readonly redirectError: RedirectError | undefined;
  /** True while it does that, or does it for puts because its disk is full. */
  readonly isRedirecting: boolean;
  /** Calls `listener` on every tick while `redirectError` is set. */
  onRedirect(listener: (error: RedirectError) => void): void;
  /** The error of puts, while a voter has no memory for more data. */
  readonly memoryError: string | undefined;
  /** True for a learner that is catching up, and serves few RPCs. False for a read replica. */
  readonly isLearner: boolean;
  /** Tests the member's disks and files, and resolves to all of its faults. Never rejects. */
  checkHealth(): Promise<readonly MemberFault[]>;
  /** Rejects unless linearizable reads can be served. Unlike such a read, it does not wait for a long apply. */
  checkLinearizable(): Promise<void>;
  /**
   * Calls `listener` whenever the member has had no leader for three election timeouts. The returned
   * function removes the listener.
   */
  onLeaderLost(listener: () => void): () => void;
}

/** An addition to etcd's API. Its handlers check permissions themselves. */
export interface ApiExtension {
  readonly methods: readonly MethodRegistration[];
  /** The methods that are also open to a client with an invitation certificate. */
  readonly joinerMethods?: readonly MethodRegistration[];
  /** Runs before the API's own interceptors. */
  readonly interceptor?: Interceptor;
  /** Wraps the handler of every method, including etcd's. */
  readonly wrap?: (method: MethodRegistration) => MethodRegistration;
}

/** One member's step in erasing purged values from all members' files. */
export interface EraseStep {
  /** `settle` waits until the log is applied and compactions have finished. `erase` rewrites the files. */
  readonly phase: "settle" | "erase";
  /** The log index that covers both the purge and the compaction. */
  readonly index: number;
  /** The store's compacted revision at that index; 0 if there is none. */
  readonly compactRevision: number;
  readonly force: boolean;
}

export interface SegmentChunkRequest {
  /** The log index that was passed to `historySegments`. */
  readonly index: number;
  readonly segment: OfferedSegment;
  readonly offset: number;
}

/** A member's description of its log, from which a peer can tell whether the two share one history. */
export interface LogReport {
  /** The member's ID, in hexadecimal. */
  readonly id: string;
  readonly term: number;
  readonly applied: { readonly index: number; readonly term: number };
  readonly lastIndex: number;
  /** The log hash at the applied index. */
  readonly stamp: string | undefined;
  /** Some of the entries after the applied index. */
  readonly probes: readonly {
    readonly index: number;
    readonly term: number;
    readonly digest: number;
  }[];
  readonly revision: number;
  /** True if the member has found that the recipient holds another history. */
  readonly isConflict: boolean;
}

/** The space that a live restore needs on one disk. */
export interface DiskBudget {
  readonly neededBytes: number;
  readonly freeBytes: number;
  /** The size of the history, if it is on this disk. */
  readonly historyBytes?: number;
}

/** Tells peers how close the store is to filling a member's memory. */
export interface MemoryReport {
  /** The member's ID in hexadecimal. */
  readonly id: string;
  readonly level: "ok" | "low" | "exhausted";
  /** The message with which to reject writes, if memory is exhausted. */
  readonly error?: string;
  /** True if an exhausted member still has room for updates of existing keys. */
  readonly acceptsUpdates?: boolean;
  /** The memory that a voter's replicated data needs, and its tighter budget. */
  readonly data?: MemorySizes;
  readonly budgetBytes?: number;
  readonly budgetKind?: keyof MemorySizes;
  /** The IDs of a voter's peers that vote too. A member that is catching up may not know its own role yet. */
  readonly voters?: readonly string[];
  /** The memory that applying one entry may take. Absent if the member's guard is off. */
  readonly spare?: MemorySizes;
  /** Set if the data exceeds the budget of a non-voter, whose level is always "ok". */
  readonly nonVoter?: "full" | "stopped";
}

/** Requests between members other than Raft messages, sent over the peer port. */
export interface PeerRequests {
  /** True if each lease request in flight occupies a connection, as with etcd. */
  needsConnectionPerLease?(): boolean;
  promoteMember(id: bigint): Promise<void>;
  leaseRenew(id: bigint): Promise<number>;
  leaseTimeToLive(request: LeaseTimeToLiveRequest): Promise<LeaseTimeToLiveResponse>;
  hashKV(request: HashKVRequest): Promise<HashKVResponse>;
  /** Resolves to false if the member's disk is nearly full. */
  hasFreeSpace(): Promise<boolean>;
  /** Passes on the time of the last backup. */
  announceBackup(timeMs: number): Promise<void>;
  exchangeMemory(report: MemoryReport): Promise<MemoryReport>;
  /** Returns the budget of each disk that can be measured, for a live restore of a file of this size. */
  restoreSpace(totalBytes: number): Promise<DiskBudget[]>;
  /** Returns the member's own view, for a client that cannot reach it. */
  diagnose(): Promise<LocalReport>;
  /**
   * Starts the step unless it is already running. Resolves to false if the step does not finish within one request, in
   * which case the caller should poll again.
   */
  erase(step: EraseStep): Promise<boolean>;
  /** Returns the member's history segments with all purges up to `index` applied, or none if it is lagging. */
  historySegments(index: number): Promise<OfferedSegment[]>;
  /** Returns the next chunk of a segment file. Rejects if the segment was deleted or has changed. */
  historyChunk(request: SegmentChunkRequest): Promise<Uint8Array>;
  /** Exchanges reports. */
  compareLog(report: LogReport): Promise<LogReport>;
}

/** The member interface used by the peer server. */
export interface PeerHandler extends PeerRequests, TransportReceiver {
  /** `signal` aborts when the peer stops waiting. Otherwise, the hashes of its later checks would pile up on a slow member. */
  hashKV(request: HashKVRequest, signal?: AbortSignal): Promise<HashKVResponse>;
  members(): ClusterMember[];
  /** Also true for the members that a joining member was told about, and has not found in its log yet. */
  isPeer(id: bigint): boolean;
  isRemoved(id: bigint): boolean;
  /**
   * The ID of the request that first set the cluster version. It distinguishes clusters that have the same cluster ID
   * because they were bootstrapped or restored separately. Undefined if unknown.
   */
  readonly originId: bigint | undefined;
  /** Cluster version, e.g. `3.7.0`; undefined until decided. */
  readonly clusterVersion: string | undefined;
  /** The oldest release that supports every request in the log. Older members would ignore some of them. */
  readonly neededRelease: string;
  readonly neededCapabilities: readonly string[];
  /**
   * Called when the peer `reporterId` reports that this member was removed from the cluster. The report is final if the
   * peer, like etcd, takes part in no rescue and cannot respond to the query that would confirm it.
   */
  removedFromCluster(reporterId: bigint, isFinal?: boolean): void;
  /** Called when a member of another cluster responds at the URL of member `id`, once per such member. */
  reportClusterMismatch(id: bigint, clusterId: bigint): void;
}

/** A snapshot stream, or a function that writes a snapshot of another format to an empty store. */
export type SnapshotSource = AsyncIterable<Uint8Array> | ((backend: Backend) => Promise<void>);

export interface TransportReceiver {
  /** Receives the Raft messages of one connection, in send order, with the origin ID that the peer reported. */
  receive(messages: Message[], originId?: bigint): void;
  /**
   * Receives a peer's snapshot. The chunks must not be modified afterward. Resolves once the snapshot is
   * durable and has been passed to Raft.
   */
  receiveSnapshot(message: Message, source: SnapshotSource): Promise<void>;
  /** Called when messages to this peer were dropped. */
  reportUnreachable(id: NodeId): void;
  /** Called repeatedly while this peer has no stream to this member and dialing it fails, as when its process has died. */
  reportDown(id: NodeId): void;
}

/**
 * `stalled`: in either direction, one stream delivers nothing although the other works. `down`: the peer does not confirm
 * what this member sends.
 */
export type LinkFault = "stalled" | "down";

/**
 * The peer network: unreliable, but ordered per peer within a connection. Appends, proposals and MsgTimeoutNow share one
 * connection. All other messages share a second one, and may overtake them.
 */
export interface Transport {
  /**
   * Never blocks or throws. Returns the messages that were definitely not sent, because the peer is
   * disconnected or its queue is full. The others may or may not be delivered.
   */
  send(messages: Message[]): Message[];
  /**
   * Streams a snapshot. Resolves once it is durable at the receiver, and rejects otherwise. A chunk is
   * valid only until the next one is requested.
   */
  sendSnapshot(message: Message, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Also changes the URLs of a known peer. */
  addPeer(id: NodeId, peerURLs: readonly string[]): void;
  removePeer(id: NodeId): void;
  /** The monotonic time since which this peer has been continuously active, or undefined if it is inactive. */
  activeSince(id: NodeId): number | undefined;
  /** Undefined if the link to this peer is not known to be faulty. */
  linkFault(id: NodeId): LinkFault | undefined;
  /** The last round-trip time to this peer, or the current one if that is longer already. */
  roundTripMs?(id: NodeId): number | undefined;
  /** The bytes of unfinished writes to this peer. The kernel may have accepted part of them. */
  queuedBytes?(id: NodeId): number;
  /** The peer's `--leader-priority`, or 0 if it has not reported one. */
  leaderPriority(id: NodeId): number;
  /** The build that a peer runs, or undefined if it is not connected. */
  build(id: NodeId): Build | undefined;
  peer(id: NodeId): PeerRequests | undefined;
  close(): Promise<void>;
}
