/** The etcd v3 client. grpc-js is loaded lazily, on the first RPC. */
export {
  allKeys,
  type ApiMethod,
  type BinaryReader,
  type BinaryWriter,
  type Bytes,
  classifyError,
  compare,
  type CompareFields,
  type CompareOperator,
  type DeleteRangeInput,
  type ErrorClass,
  EtcdError,
  EtcdErrors,
  type EtcdStatus,
  type FieldInfo,
  type FieldKind,
  fromKey,
  GrpcCode,
  grpcCodeName,
  isTransient,
  keyExists,
  keyMissing,
  type KeyRange,
  keyRange,
  type KeyTarget,
  type MessageType,
  type MethodDefinition,
  type MethodOptions,
  prefixEnd,
  type PutInput,
  type RangeInput,
  toBytes,
  toText,
  txnOp,
  type WatchInput,
  type WithStringBytes,
} from "@kvorum/proto";
export {
  Client,
  type ClientOptions,
  createClient,
  type Credentials,
  passwordToken,
} from "./client.ts";
export type { CacheChange, CacheEvent } from "./concurrency/cache/key-set.ts";
export type { CacheOptions, PrefixCache } from "./concurrency/cache/prefix-cache.ts";
export { type Fence, isSessionLost } from "./concurrency/held-key.ts";
export { Group, type JoinOptions } from "./concurrency/group/group.ts";
export type { GroupMember } from "./concurrency/group/group-keys.ts";
export type { GroupChange } from "./concurrency/group/group-state.ts";
export type { Membership, MembershipOptions } from "./concurrency/group/membership.ts";
export { Election } from "./concurrency/leader/election.ts";
export { type LatchOptions, LeaderLatch } from "./concurrency/leader/leader-latch.ts";
export type {
  LeadershipOptions,
  LeaderWork,
} from "./concurrency/leader/with-leadership.ts";
export { Mutex } from "./concurrency/mutex.ts";
export type { QueueLock } from "./concurrency/queue-lock.ts";
export { Barrier, type HoldOptions } from "./concurrency/recipes/barrier.ts";
export type { Work as QueueWork } from "./concurrency/recipes/claimed-item.ts";
export { DoubleBarrier } from "./concurrency/recipes/double-barrier.ts";
export { type AddOptions, Queue, TakeInterruptedError } from "./concurrency/recipes/queue.ts";
export { RwLock } from "./concurrency/recipes/rw-lock.ts";
export { Semaphore } from "./concurrency/recipes/semaphore.ts";
export { type HistoryPosition, RestoreDetector } from "./rpc/restore-detector.ts";
export { type RetryLimits, retryTransient } from "./rpc/retry.ts";
export type { SessionOptions } from "./concurrency/obtain-lease.ts";
export { StmConflictError, type StmOptions, type StmResult } from "./concurrency/stm.ts";
export type { Isolation, StmSnapshot, StmTransaction } from "./concurrency/stm-transaction.ts";
export type { WaitOptions } from "./concurrency/wait.ts";
export type { LockOptions, LockWork, ScopedSessionOptions } from "./concurrency/with-session.ts";
export type {
  AttemptMessage,
  CallMessage,
  CertificatesMessage,
  ConnectionMessage,
} from "./diagnostics/channels.ts";
export {
  type CallDetails,
  CallError,
  type EndpointFailure,
  type EndpointFault,
  isOutcomeUnknown,
  NoLeaderError,
  UnreachableError,
  type UnreachableReason,
  type WriteTarget,
} from "./diagnostics/errors.ts";
export type { Namespace } from "./namespace.ts";
export { type Endpoint, parseEndpoint } from "./net/endpoint.ts";
export { type Environment, type Proxy, proxyFor } from "./net/proxy.ts";
export { lookUpService, type ServiceAddress, type SrvResolver } from "./net/look-up-service.ts";
export { type TlsCertificates, type TlsOptions, verifyHost } from "./net/verify-host.ts";
export * from "./protocol.ts";
export type { Access, AuthClient } from "./rpc/auth-client.ts";
export type { DisposableGenerator } from "./rpc/cancelable.ts";
export type { ClusterClient, Identity } from "./rpc/cluster-client.ts";
export type { ChangesInput, HistoryClient, RangeAtInput } from "./rpc/history-client.ts";
export type { KeepAliveOptions } from "./rpc/keep-alive.ts";
export type { KeyspaceClient } from "./rpc/keyspace-client.ts";
export type { KvClient } from "./rpc/kv-client.ts";
export { type LeaseClient, randomLeaseId } from "./rpc/lease-client.ts";
export type { LimitInput, TrafficClient } from "./rpc/traffic-client.ts";
export type { BackupClient } from "./rpc/backup-client.ts";
export type {
  MaintenanceClient,
  SnapshotOptions,
  StatusOptions,
} from "./rpc/maintenance-client.ts";
export { deleteOp, getOp, prefixRange, putOp } from "./rpc/request-builders.ts";
export type { TxnBuilder } from "./rpc/txn-builder.ts";
export { WatchCompactedError, Watcher, type WatchOptions } from "./rpc/watcher.ts";
export { Session } from "./session.ts";
export type {
  Balancing,
  CallOptions,
  ClientLog,
  EndpointCheck,
  RetryPolicy,
  TransportOptions,
  WriteOptions,
} from "./transport/options.ts";
// `maintenance.status` can also return `MemberDetails`, which consists of these types.
export type {
  BackupSetting,
  CatchUp,
  CertificateValidity,
  ClientPressure,
  ConnectionCount,
  DivergenceDetails,
  EarlyCompactionDetails,
  EtcdUsage,
  ExpiringClient,
  FullConnection,
  KeyHolder,
  ListenerDetails,
  MemberDetails,
  MemberFault,
  MemberHealth,
  MemoryDetails,
  MemoryUsage,
  MigrationDetails,
  MoveDetails,
  OldMember,
  PeerLink,
  PkiDetails,
  RecordedBackupSettings,
  RejectedMember,
  RescueDetails,
  RescueSummary,
  RestoreDetails,
  RivalMember,
  RotationPhase,
  RotationStatus,
  SecurityDetails,
  SecuritySetting,
  ServedCertificate,
  SharedNamesDetails,
  TlsMode,
  TlsModeDetails,
  TrustedCa,
  UnlistedPeer,
} from "@kvorum/proto";
