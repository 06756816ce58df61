/** The flags that a joining member receives or saves, by the scopes that they declare. */
import type { FlagScope } from "./definition.ts";
import { FLAGS } from "./flags.ts";

export function flagsInScope(...scopes: FlagScope[]): string[] {
  const flags = [...FLAGS.values()].filter(({ scope }) => scopes.includes(scope));
  return flags.map(({ name }) => name).sort();
}

/** The flags that are stored in `JoinedSettings.flags`, where every release expects them. This list is closed. */
export const FLAGS_OF_0_2: readonly string[] = `
  advertise-client-urls auth-token auth-token-ttl auto-compaction-mode
  auto-compaction-retention auto-tls bcrypt-cost cert-file cipher-suites client-cert-allowed-cn
  client-cert-allowed-hostname client-cert-auth client-cert-file client-crl-file client-key-file
  compact-hash-check-time compaction-batch-limit compaction-sleep-interval corrupt-check-time cors
  election-timeout enable-grpc-gateway enable-v2 feature-gates grpc-keepalive-interval
  grpc-keepalive-min-time grpc-keepalive-timeout heartbeat-interval history-max-bytes
  history-retention host-whitelist initial-advertise-peer-urls initial-election-tick-advance
  join-timeout key-file leader-priority listen-client-http-urls listen-client-urls
  listen-metrics-urls listen-peer-urls max-concurrent-streams max-learners max-request-bytes
  max-txn-ops metrics name peer-auto-tls peer-cert-allowed-cn peer-cert-allowed-hostname
  peer-cert-file peer-client-cert-auth peer-client-cert-file peer-client-key-file peer-crl-file
  peer-key-file peer-skip-client-san-verification peer-trusted-ca-file pre-vote quota-backend-bytes
  raft-read-timeout raft-write-timeout self-signed-cert-validity snapshot-catchup-entries
  snapshot-count socket-reuse-address socket-reuse-port strict-reconfig-check tls-max-version
  tls-min-version trusted-ca-file wal-dir watch-progress-notify-interval
`
  .trim()
  .split(/\s+/);

/** The other saved flags. They are stored separately, because a release refuses an unknown name in `flags`. */
export const NEWER_FLAGS: readonly string[] = flagsInScope("shared", "host", "saved").filter(
  (name) => !FLAGS_OF_0_2.includes(name),
);
