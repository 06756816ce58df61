/** The client of the etcd v3 API. Loads grpc-js when the first call is made, not before. */
export {
  allKeys,
  type Bytes,
  compare,
  type CompareFields,
  type CompareOperator,
  deleteOp,
  type DeleteRangeInput,
  fromKey,
  getOp,
  keyExists,
  keyMissing,
  type KeyRange,
  keyRange,
  type KeyTarget,
  prefixEnd,
  prefixRange,
  type PutInput,
  putOp,
  type RangeInput,
  toText,
  txnOp,
} from "@kvorum/proto";
export { Client, createClient } from "./client.ts";
export { NoLeaderError } from "./causes/no-leader-error.ts";
export {
  type EndpointFailure,
  UnreachableError,
  type UnreachableReason,
} from "./diagnostics/errors.ts";
export type { ClusterClient } from "./rpc/cluster-client.ts";
export { Election } from "./concurrency/leader/election.ts";
export type { GroupMember } from "./concurrency/group/group-keys.ts";
export type { GroupChange } from "./concurrency/group/group-state.ts";
export { Group, type JoinOptions } from "./concurrency/group/group.ts";
export type { Membership } from "./concurrency/group/membership.ts";
export type { Isolation } from "./concurrency/isolation.ts";
export { type LatchOptions, LeaderLatch } from "./concurrency/leader/leader-latch.ts";
export type { LeaderWork, LeadOptions } from "./concurrency/leader/with-leadership.ts";
export { Mutex } from "./concurrency/mutex.ts";
export type { QueueLock } from "./concurrency/queue-lock.ts";
export type { WaitOptions } from "./concurrency/queue-waiter.ts";
export { Barrier, type HoldOptions } from "./concurrency/recipes/barrier.ts";
export { DoubleBarrier } from "./concurrency/recipes/double-barrier.ts";
export { type AddOptions, Queue } from "./concurrency/recipes/queue.ts";
export { RwLock } from "./concurrency/recipes/rw-lock.ts";
export { Semaphore } from "./concurrency/recipes/semaphore.ts";
export { Session, type SessionOptions } from "./concurrency/session.ts";
export type { StmTransaction } from "./concurrency/stm-transaction.ts";
export { StmConflictError, type StmOptions, type StmResult } from "./concurrency/stm.ts";
export type { LockOptions } from "./concurrency/with-lock.ts";
export { type Endpoint, parseEndpoint } from "./net/endpoint.ts";
export type { ChangesInput, HistoryClient, RangeAtInput } from "./rpc/history-client.ts";
export type { Identity } from "./identify.ts";
export type { KeepAliveOptions } from "./rpc/keep-alive.ts";
export type { TxnBuilder } from "./rpc/txn-builder.ts";
export type { KvClient } from "./rpc/kv-client.ts";
export type { LeaseClient } from "./rpc/lease-client.ts";
export type { MaintenanceClient } from "./rpc/maintenance-client.ts";
export type { Namespace } from "./namespace.ts";
export type {
  CallOptions,
  ClientLog,
  ClientOptions,
  EndpointCheck,
  TlsOptions,
  WriteOptions,
} from "./transport/options.ts";
export { type Credentials, passwordToken } from "./password-token.ts";
export { type Proxy, proxyFor } from "./net/proxy.ts";
export type { Balancing } from "./transport/balancer.ts";
export type { RetryPolicy } from "./transport/retry.ts";
export { lookUpService, type ServiceAddress } from "./net/srv-records.ts";
export { verifyHost } from "./net/tls.ts";
export { WatchCompactedError, Watcher, type WatchOptions } from "./rpc/watcher.ts";
