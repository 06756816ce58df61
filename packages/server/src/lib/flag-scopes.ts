/** Classifies every daemon flag by what happens to it when a member joins. A test rejects an unclassified flag. */

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/** The shared flags that release 0.2.0 knows. This list is closed: a new flag goes in `SHARED_NEWER`. */
export const SHARED_SINCE_0_2: readonly string[] = words(`
  auth-token-ttl auto-compaction-mode auto-compaction-retention auto-tls bcrypt-cost cipher-suites
  client-cert-allowed-cn client-cert-allowed-hostname client-cert-auth compact-hash-check-time
  compaction-batch-limit compaction-sleep-interval corrupt-check-time cors election-timeout
  enable-grpc-gateway enable-v2 feature-gates grpc-keepalive-interval grpc-keepalive-min-time
  grpc-keepalive-timeout heartbeat-interval history-max-bytes history-retention host-whitelist
  initial-election-tick-advance join-timeout max-concurrent-streams max-learners max-request-bytes
  max-txn-ops metrics peer-auto-tls peer-cert-allowed-cn peer-cert-allowed-hostname
  peer-client-cert-auth peer-skip-client-san-verification pre-vote quota-backend-bytes
  raft-read-timeout raft-write-timeout self-signed-cert-validity snapshot-catchup-entries
  snapshot-count strict-reconfig-check tls-max-version tls-min-version watch-progress-notify-interval
`);

const SHARED_NEWER = words(`
  member-cert-ttl share-ca-key
  backup-to backup-recipients backup-retention backup-retention-count backup-snapshot-interval
  backup-upload-interval backup-spool-bytes
`);

/** A joining member receives these from the cluster. */
export const SHARED_FLAGS: readonly string[] = [...SHARED_SINCE_0_2, ...SHARED_NEWER];

/** Clients notice these, but their values belong to one host. If the cluster uses one, a joining member must set it. */
export const HOST_SPECIFIC_FLAGS: readonly string[] = words("auth-token listen-client-http-urls");

/** Local flags that a member saves when it joins, because a restart needs them. */
export const REMEMBERED_FLAGS: readonly string[] = words(`
  name wal-dir listen-client-urls advertise-client-urls listen-peer-urls initial-advertise-peer-urls
  listen-metrics-urls socket-reuse-address socket-reuse-port leader-priority
  cert-file key-file client-cert-file client-key-file client-crl-file trusted-ca-file
  peer-cert-file peer-key-file peer-client-cert-file peer-client-key-file peer-crl-file
  peer-trusted-ca-file authority-key-file ca-key-file peer-ca-key-file audit-log
`);

/** Local flags that apply only to the run that they are given for. */
export const PER_RUN_FLAGS: readonly string[] = words(`
  config-file version data-dir join join-file force-new-cluster unsafe-no-fsync storage-engine
  initial-cluster initial-cluster-state initial-cluster-token
  discovery-cacert discovery-cert discovery-dial-timeout discovery-endpoints discovery-fallback
  discovery-insecure-skip-tls-verify discovery-insecure-transport discovery-keepalive-time
  discovery-keepalive-timeout discovery-key discovery-password discovery-request-timeout
  discovery-srv discovery-srv-name discovery-token discovery-user
  backend-batch-interval backend-batch-limit backend-bbolt-freelist-type
  bootstrap-defrag-threshold-megabytes downgrade-check-time max-snapshots max-wals memory-mlock
  v2-deprecation
  logger log-format log-level log-outputs enable-log-rotation log-rotation-config-json
  warning-apply-duration warning-unary-request-duration enable-pprof enable-distributed-tracing
  distributed-tracing-address distributed-tracing-instance-id distributed-tracing-sampling-rate
  distributed-tracing-service-name
`);

/** The saved flags that release 0.2.0 does not know. It refuses to start with one, so they are stored separately. */
export const NEWER_FLAGS: readonly string[] = [
  ...SHARED_NEWER,
  "ca-key-file",
  "peer-ca-key-file",
  "audit-log",
];
