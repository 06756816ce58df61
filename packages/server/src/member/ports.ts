/**
 * The interfaces between the member and the rest of the process.
 *
 * Inward: requests that `api/`, `http/` and `peer/` may make to a running member (`MemberPort` and its
 * parts). Outward: what the member needs from the network (`Transport`). These folders import nothing else
 * from `member/`, so the daemon and the simulator can run the same member in different environments.
 *
 * Responses have `header.revision` set if the operation has one. The caller adds cluster id, member id and
 * term from `headerFields()` (etcd fills headers at the same place). Every method rejects with an
 * `EtcdError` for anything that a client may see.
 */
import type {
  AlarmRequest,
  AlarmResponse,
  AuthenticateRequest,
  AuthenticateResponse,
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  ChangesRequest,
  ChangesResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  EraseRequest,
  EraseResponse,
  HashKVRequest,
  HashKVResponse,
  HashResponse,
  InvitationCreateRequest,
  InvitationCreateResponse,
  JoinRequest,
  JoinResponse,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  Member as MemberMessage,
  PurgeRequest,
  PurgeResponse,
  PutRequest,
  PutResponse,
  RangeAtRequest,
  RangeAtResponse,
  RangeRequest,
  RangeResponse,
  RevisionAtRequest,
  RevisionAtResponse,
  SettingsChangeRequest,
  SettingsChangeResponse,
  SettingsListResponse,
  StatusResponse,
  TxnRequest,
  TxnResponse,
  WatchCreateRequest,
} from "@kvorum/proto";
import type { OfferedSegment } from "../history/archive/backfill.ts";
import type { JoinToken } from "../lib/join-token.ts";
import type { LongMessage } from "../lib/long-message.ts";
import type { ReadMemory } from "../lib/read-memory.ts";
import type { Later } from "../lib/reply.ts";
import type { Member } from "../membership/member.ts";
import type { HeaderFields } from "../mvcc/watch/watch-response.ts";
import type { WatchSink } from "../mvcc/watch/watch-stream.ts";
import type { Message, NodeId } from "../raft/messages.ts";
import type { AuthChangeKind, AuthChanges, Done } from "./raft-request.ts";

export type { OfferedSegment } from "../history/archive/backfill.ts";
export type { HeaderFields } from "../mvcc/watch/watch-response.ts";
export { KNOWN_SINCE, type NewRequestKind } from "./known-since.ts";
export type { AuthChangeKind, AuthChanges } from "./raft-request.ts";

/** A long range response whose `kvs` are still encoded, so that it can be sent without decoding them. */
export interface LongRange extends RangeResponse {
  /** Returns the whole encoded message. Call it only once; `kvs` are gone afterwards. */
  readonly encode: () => LongMessage;
}

export interface KvPort {
  /** A long result may be a `LongRange`. */
  range(request: RangeRequest, memory?: ReadMemory): Later<RangeResponse> | RangeResponse;
  /** Chunks of one range at one revision; only the last chunk carries header, more and count. */
  rangeStream(request: RangeRequest, memory?: ReadMemory): AsyncIterable<RangeResponse>;
  put(request: PutRequest): Later<PutResponse>;
  deleteRange(request: DeleteRangeRequest, memory?: ReadMemory): Later<DeleteRangeResponse>;
  txn(request: TxnRequest, memory?: ReadMemory): Later<TxnResponse>;
  compact(request: CompactionRequest): Promise<CompactionResponse>;
}

export interface LeasePort {
  leaseGrant(request: LeaseGrantRequest): Later<LeaseGrantResponse>;
  leaseRevoke(request: LeaseRevokeRequest): Later<LeaseRevokeResponse>;
  /** New TTL in seconds; rejects with `requested lease not found` for an unknown lease. */
  leaseRenew(id: bigint): Later<number>;
  leaseTimeToLive(request: LeaseTimeToLiveRequest): Promise<LeaseTimeToLiveResponse>;
  leaseLeases(): Promise<LeaseLeasesResponse>;
}

/** The new member, and all members including it. */
export interface AddedMember {
  readonly member: MemberMessage;
  readonly members: MemberMessage[];
}

export interface ClusterPort {
  memberAdd(peerURLs: string[], isLearner: boolean): Promise<AddedMember>;
  memberRemove(id: bigint): Promise<MemberMessage[]>;
  memberUpdate(id: bigint, peerURLs: string[]): Promise<MemberMessage[]>;
  memberPromote(id: bigint): Promise<MemberMessage[]>;
  memberList(linearizable: boolean): Promise<MemberMessage[]>;
}

export interface AuthPort {
  authenticate(request: AuthenticateRequest): Promise<AuthenticateResponse>;
  changeAuth<K extends AuthChangeKind>(kind: K, request: AuthChanges[K]["message"]): Promise<Done>;
  authStatus(): Promise<AuthStatusResponse>;
  userGet(name: string): Promise<AuthUserGetResponse>;
  userList(): Promise<AuthUserListResponse>;
  roleGet(role: string): Promise<AuthRoleGetResponse>;
  roleList(): Promise<AuthRoleListResponse>;
}

/** A backup being streamed: `etcd`'s snapshot file, digest included, in order. */
export interface BackupStream {
  /** Bytes of the whole file, digest included; known before the first chunk. */
  readonly totalBytes: number;
  /** Storage version, e.g. `3.7.0`. */
  readonly version: string;
  /** Names the damaged records that the backup omits; empty if there are none. */
  readonly leftOut: string;
  /** Chunks of any size; `return()` releases the frozen view. */
  readonly chunks: AsyncIterable<Buffer>;
  /** Gives a chunk back, so that its memory can be reused. The next chunk may not come before that. */
  release(chunk: Buffer): void;
}

export interface MaintenancePort {
  status(): StatusResponse;
  alarm(request: AlarmRequest): Promise<AlarmResponse>;
  hash(): Promise<HashResponse>;
  hashKV(request: HashKVRequest): Promise<HashKVResponse>;
  /** Asks the engine to compact; the member goes on serving. */
  defragment(): Promise<void>;
  moveLeader(targetId: bigint): Promise<void>;
  /** Reading the backup fails if records are damaged. With `isPartial` it omits them instead. */
  backup(isPartial?: boolean): Promise<BackupStream>;
}

export { WatchCreateError, type WatchSink } from "../mvcc/watch/watch-stream.ts";

/** The watchers of one Watch RPC. */
export interface WatchStreamPort {
  /**
   * Creates a watcher and returns its id. `onCreated` is called with it before any event can be sent.
   * Throws `WatchCreateError` if the request cannot be served, and an `EtcdError` if the client may not
   * read every watched key.
   */
  create(request: WatchCreateRequest, onCreated: (watchId: number) => void): number;
  /** Returns false if the stream has no such watcher. */
  cancel(watchId: number): boolean;
  /** Answers with watch id −1 once every watcher of the stream is synced. */
  requestProgress(): void;
  /** Call it when the sink has drained. */
  resume(): void;
  /** Ends every watcher of the stream. */
  close(): void;
}

export interface WatchPort {
  openWatchStream(sink: WatchSink): WatchStreamPort;
  /** Current store revision, for `created` and `canceled` responses. */
  readonly currentRevision: number;
}

/** The past of the keys: the service `kvorumpb.History`. */
export interface HistoryPort {
  changes(request: ChangesRequest): AsyncIterable<ChangesResponse>;
  rangeAt(request: RangeAtRequest): AsyncIterable<RangeAtResponse>;
  revisionAt(request: RevisionAtRequest): Promise<RevisionAtResponse>;
  purge(request: PurgeRequest): Promise<PurgeResponse>;
  erase(request: EraseRequest): AsyncIterable<EraseResponse>;
  /** True if the end of a lease has made the revision. Known until the revision is compacted. */
  isExpiry(revision: number): boolean;
}

/** See `JoinToken`. */
export type IssuePass = (
  expiresMs: number,
) => Promise<Pick<JoinToken, "secret" | "authority" | "certificate">>;

/** New members: the service `kvorumpb.Invitations`. */
export interface InvitationPort {
  /** `issue` makes the part of the token that the new member proves itself with, valid until a time. */
  create(request: InvitationCreateRequest, issue: IssuePass): Promise<InvitationCreateResponse>;
  /** `isOpen`: clients need no certificate. Without users, new members then need no invitation. */
  join(request: JoinRequest, isOpen: boolean): Promise<JoinResponse>;
}

/** Settings for all members: the service `kvorumpb.Settings`. */
export interface SettingsPort {
  change(request: SettingsChangeRequest): Promise<SettingsChangeResponse>;
  list(): Promise<SettingsListResponse>;
}

/** Another member that holds data of the cluster. */
export interface MemberRelease {
  readonly id: bigint;
  readonly name: string;
  /** The release of Kvorum that it runs, or ran last. A member that has never told any is one of the first. */
  readonly release: string;
  readonly isConnected: boolean;
}

/** How a client identifies itself. */
export interface Credentials {
  readonly token: string | undefined;
  /**
   * The name in its certificate. It counts only without a token, and only if the member accepts
   * certificates as a sign-in.
   */
  readonly certificateName: string | undefined;
}

/**
 * The origin of requests, which the history of the keys records. All requests of a connection share one object.
 */
export interface ClientConnection {
  /** `host:port`, or anything else if it is unknown. */
  readonly address: string;
  readonly certificateName: string | undefined;
}

export interface MemberPort
  extends KvPort,
    LeasePort,
    ClusterPort,
    AuthPort,
    MaintenancePort,
    WatchPort {
  /** True if authentication is switched on. */
  readonly isAuthEnabled: boolean;
  readonly history: HistoryPort;
  readonly invitations: InvitationPort;
  readonly settings: SettingsPort;
  /** Waits until this member knows what the others have published. */
  releases(): Promise<readonly MemberRelease[]>;
  /** Returns the member as this client may use it. Requests with invalid or expired credentials are refused. */
  as(credentials: Credentials, client?: ClientConnection): MemberPort;
  /** Returns the member for a client that need not authenticate. */
  from(client: ClientConnection): MemberPort;
  /** Throws if the client does not have the role `root`. For operations that are not requests to the member. */
  checkRoot(): void;
  /**
   * Await it before any request of a client: another member may have signed the client in a moment ago, and
   * this member may not know it yet. Undefined if there is nothing to wait for.
   */
  recognized(): Later<void> | undefined;
  headerFields(): HeaderFields;
  /** This member's own id. */
  readonly id: bigint;
  /** 0n when no leader is known. */
  readonly leaderId: bigint;
  readonly isLearner: boolean;
  /** Why the member cannot serve linearizable requests now, as far as it knows. */
  readonly hindrance: string | undefined;
  /**
   * Calls `listener` whenever there has been no leader for three election timeouts. The returned function
   * removes the listener.
   */
  onLeaderLost(listener: () => void): () => void;
}

/** One member's part in erasing purged values from the files of all. */
export interface EraseStep {
  /** `settle`: apply the log and finish compactions. `erase`: rewrite the files. */
  readonly phase: "settle" | "erase";
  /** The log up to here has the purge and the compaction. */
  readonly index: number;
  /** The store's compacted revision at that index; 0 if there is none. */
  readonly compactRevision: number;
  readonly force: boolean;
}

export interface SegmentChunkRequest {
  /** See `historySegments`. */
  readonly index: number;
  readonly segment: OfferedSegment;
  readonly offset: number;
}

/** Requests between members, apart from Raft messages. They go over the peer port. */
export interface PeerRequests {
  promoteMember(id: bigint): Promise<void>;
  leaseRenew(id: bigint): Promise<number>;
  leaseTimeToLive(request: LeaseTimeToLiveRequest): Promise<LeaseTimeToLiveResponse>;
  hashKV(request: HashKVRequest): Promise<HashKVResponse>;
  /** False if the member's disk is nearly full. Members before 0.2.0 reject. */
  hasRoom(): Promise<boolean>;
  /**
   * Starts the step unless it is running. Resolves to false if it takes longer than a request may: ask again then.
   * Members before 0.3.0 reject this request and the next two with Unimplemented.
   */
  erase(step: EraseStep): Promise<boolean>;
  /** The member's history segments, without anything that the log up to `index` purges; none if it lags behind. */
  historySegments(index: number): Promise<OfferedSegment[]>;
  /** The next bytes of a segment's file. Rejects if the segment is gone or has changed. */
  historyChunk(request: SegmentChunkRequest): Promise<Uint8Array>;
}

/** The member as the peer port uses it. */
export interface PeerHost extends PeerRequests, TransportReceiver {
  members(): Member[];
  isRemoved(id: bigint): boolean;
  /** Distinguishes this cluster from another one that the same members have founded; undefined if unknown. */
  readonly originId: bigint | undefined;
  /** Cluster version, e.g. `3.7.0`; undefined until decided. */
  readonly clusterVersion: string | undefined;
  /** The first release that knows all requests in the log. Earlier members would ignore some. */
  readonly neededRelease: string;
  /** Called when the peer `by` says that this member was removed from the cluster. */
  removedFromCluster(by: bigint): void;
  /** Called when a member of another cluster answers at the URL of member `id`: once for each such member. */
  foreignPeer(id: bigint, clusterId: bigint): void;
}

/** Receives what arrives from the network. */
export interface TransportReceiver {
  /** Raft messages of one peer, in the order sent, and the origin id that the peer has stated. */
  receive(messages: Message[], originId?: bigint): void;
  /**
   * Receives a peer's snapshot, in chunks that must not change afterwards. Resolves once the snapshot is
   * durable here and handed to Raft.
   */
  receiveSnapshot(message: Message, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Called when messages to this peer were dropped. */
  reportUnreachable(id: NodeId): void;
}

/** The network as the member sees it: unreliable, ordered per peer while a connection lasts. */
export interface Transport {
  /**
   * Never blocks and never throws. Returns the messages that were certainly not sent, because their
   * receiver is not connected or too much is queued for it. The other messages may arrive or be lost.
   */
  send(messages: Message[]): Message[];
  /**
   * Streams a snapshot. Resolves once it is durable at the receiver, and rejects otherwise. A chunk is
   * valid only until the next one is requested.
   */
  sendSnapshot(message: Message, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  addPeer(id: NodeId, peerURLs: readonly string[]): void;
  updatePeer(id: NodeId, peerURLs: readonly string[]): void;
  removePeer(id: NodeId): void;
  /**
   * Monotonic ms since which this peer's messages have been arriving without a break; undefined if none
   * arrive.
   */
  activeSince(id: NodeId): number | undefined;
  /** The peer's `--leader-priority`; 0 if it has not said any, as members of former releases. */
  leaderPriority(id: NodeId): number;
  /** The release of Kvorum that a connected peer runs; undefined while it is not connected. */
  release(id: NodeId): string | undefined;
  /** Sends requests to the given peer, over its peer URL. */
  peer(id: NodeId): PeerRequests | undefined;
  close(): Promise<void>;
}
