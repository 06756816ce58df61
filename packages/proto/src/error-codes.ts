/**
 * Every error of the etcd v3 API, with its gRPC code and exact message. Clients compare both.
 *
 * An etcd server sends `memberNotEnoughStarted` and `tooManyRequests` as Unknown, although its client library declares
 * them with other codes. Errors from its internal packages, whose messages lack "etcdserver:", are also Unknown.
 */
import type { GrpcCode } from "./grpc-status.ts";

export interface EtcdStatus {
  readonly code: GrpcCode;
  readonly message: string;
}

/** Sorted by code. */
export const EtcdErrors = {
  // Canceled
  watchCanceled: { code: 1, message: "etcdserver: watch canceled" },
  canceled: { code: 1, message: "etcdserver: request canceled" },
  contextCanceled: { code: 1, message: "context canceled" },
  // Unknown
  memberNotEnoughStarted: {
    code: 2,
    message: "etcdserver: re-configuration failed due to not enough started members",
  },
  tooManyRequests: { code: 2, message: "etcdserver: too many requests" },
  authNoPasswordUser: {
    code: 2,
    message: "auth: authentication failed, password was given for no password user",
  },
  timeoutLeaderTransfer: {
    code: 2,
    message: "etcdserver: request timed out, leader transfer took too long",
  },
  notPrimaryLessor: { code: 2, message: "not a primary lessor" },
  missingLeader: { code: 2, message: '"leader" field must be provided' },
  electionNoLeader: { code: 2, message: "election: no leader" },
  electionNotLeader: { code: 2, message: "election: not leader" },
  sessionExpired: { code: 2, message: "mutex: session is expired" },
  lockReleased: { code: 2, message: "mutex: lock has already been released" },
  unknownMethod: { code: 2, message: "etcdserver: unknown method" },
  // InvalidArgument
  emptyKey: { code: 3, message: "etcdserver: key is not provided" },
  keyNotFound: { code: 3, message: "etcdserver: key not found" },
  valueProvided: { code: 3, message: "etcdserver: value is provided" },
  leaseProvided: { code: 3, message: "etcdserver: lease is provided" },
  tooManyOps: { code: 3, message: "etcdserver: too many operations in txn request" },
  duplicateKey: { code: 3, message: "etcdserver: duplicate key given in txn request" },
  invalidClientApiVersion: { code: 3, message: "etcdserver: invalid client api version" },
  invalidSortOption: { code: 3, message: "etcdserver: invalid sort option" },
  memberBadUrls: { code: 3, message: "etcdserver: given member URLs are invalid" },
  requestTooLarge: { code: 3, message: "etcdserver: request is too large" },
  userEmpty: { code: 3, message: "etcdserver: user name is empty" },
  roleEmpty: { code: 3, message: "etcdserver: role name is empty" },
  authFailed: {
    code: 3,
    message: "etcdserver: authentication failed, invalid user ID or password",
  },
  permissionNotGiven: { code: 3, message: "etcdserver: permission not given" },
  invalidAuthManagement: { code: 3, message: "etcdserver: invalid auth management" },
  authOldRevision: { code: 3, message: "etcdserver: revision of auth store is old" },
  wrongDowngradeVersionFormat: {
    code: 3,
    message: "etcdserver: wrong downgrade target version format",
  },
  invalidDowngradeTargetVersion: {
    code: 3,
    message: "etcdserver: invalid downgrade target version",
  },
  // DeadlineExceeded
  deadlineExceeded: { code: 4, message: "etcdserver: context deadline exceeded" },
  contextDeadlineExceeded: { code: 4, message: "context deadline exceeded" },
  // NotFound
  leaseNotFound: { code: 5, message: "etcdserver: requested lease not found" },
  memberNotFound: { code: 5, message: "etcdserver: member not found" },
  // PermissionDenied
  permissionDenied: { code: 7, message: "etcdserver: permission denied" },
  // ResourceExhausted
  noSpace: { code: 8, message: "etcdserver: mvcc: database space exceeded" },
  // FailedPrecondition
  leaseExists: { code: 9, message: "etcdserver: lease already exists" },
  memberExists: { code: 9, message: "etcdserver: member ID already exist" },
  peerUrlExists: { code: 9, message: "etcdserver: Peer URLs already exists" },
  memberNotLearner: { code: 9, message: "etcdserver: can only promote a learner member" },
  learnerNotReady: {
    code: 9,
    message: "etcdserver: can only promote a learner member which is in sync with leader",
  },
  tooManyLearners: { code: 9, message: "etcdserver: too many learner members in cluster" },
  clusterIdMismatch: { code: 9, message: "etcdserver: cluster ID mismatch" },
  rootUserNotExist: { code: 9, message: "etcdserver: root user does not exist" },
  rootRoleNotExist: { code: 9, message: "etcdserver: root user does not have root role" },
  userAlreadyExists: { code: 9, message: "etcdserver: user name already exists" },
  userNotFound: { code: 9, message: "etcdserver: user name not found" },
  roleAlreadyExists: { code: 9, message: "etcdserver: role name already exists" },
  roleNotFound: { code: 9, message: "etcdserver: role name not found" },
  roleNotGranted: { code: 9, message: "etcdserver: role is not granted to the user" },
  permissionNotGranted: { code: 9, message: "etcdserver: permission is not granted to the role" },
  authNotEnabled: { code: 9, message: "etcdserver: authentication is not enabled" },
  notLeader: { code: 9, message: "etcdserver: not leader" },
  notCapable: { code: 9, message: "etcdserver: not capable" },
  notSupportedForLearner: { code: 9, message: "etcdserver: rpc not supported for learner" },
  badLeaderTransferee: { code: 9, message: "etcdserver: bad leader transferee" },
  clusterVersionUnavailable: {
    code: 9,
    message: "etcdserver: cluster version not found during downgrade",
  },
  downgradeInProcess: { code: 9, message: "etcdserver: cluster has a downgrade job in progress" },
  noInflightDowngrade: { code: 9, message: "etcdserver: no inflight downgrade job" },
  // OutOfRange
  compacted: { code: 11, message: "etcdserver: mvcc: required revision has been compacted" },
  futureRevision: { code: 11, message: "etcdserver: mvcc: required revision is a future revision" },
  leaseTtlTooLarge: { code: 11, message: "etcdserver: too large lease TTL" },
  // Unavailable
  noLeader: { code: 14, message: "etcdserver: no leader" },
  leaderChanged: { code: 14, message: "etcdserver: leader changed" },
  stopped: { code: 14, message: "etcdserver: server stopped" },
  timeout: { code: 14, message: "etcdserver: request timed out" },
  timeoutDueToLeaderFail: {
    code: 14,
    message: "etcdserver: request timed out, possibly due to previous leader failure",
  },
  timeoutDueToConnectionLost: {
    code: 14,
    message: "etcdserver: request timed out, possibly due to connection lost",
  },
  timeoutWaitAppliedIndex: {
    code: 14,
    message: "etcdserver: request timed out, waiting for the applied index took too long",
  },
  unhealthy: { code: 14, message: "etcdserver: unhealthy cluster" },
  // DataLoss
  corrupt: { code: 15, message: "etcdserver: corrupt cluster" },
  // Unauthenticated
  invalidAuthToken: { code: 16, message: "etcdserver: invalid auth token" },
} as const;

const byCodeAndMessage = new Map<string, EtcdStatus>(
  Object.values(EtcdErrors).map((entry) => [`${entry.code} ${entry.message}`, entry]),
);

export function findEtcdStatus(code: number, message: string): EtcdStatus | undefined {
  return byCodeAndMessage.get(`${code} ${message}`);
}
