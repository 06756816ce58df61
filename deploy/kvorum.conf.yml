# Settings of a Kvorum member. As they stand, it is a cluster of one that serves this machine alone.
#
# A key that is commented out shows its default: remove its "#" to change it. Sizes are written like 4GiB or
# 500MB, durations like 90s, 12h or 7d; where a default has a unit of time, a plain number means nanoseconds. With
# this file, other flags of the command line and ETCD_ variables are ignored.
#
# `pnpm test:deploy configuration` shows it working; `pnpm generate` writes it.

# Name of this member, for humans. Each member has its own.
name: m1

# Directory that holds everything this member keeps.
data-dir: /var/lib/kvorum/data

# Where to listen for clients. Add this machine's address to serve others:
# http://127.0.0.1:2379,http://10.0.0.1:2379.
listen-client-urls: http://127.0.0.1:2379

# This member's client URLs, as announced to clients.
advertise-client-urls: http://127.0.0.1:2379

# Where to listen for members. In a cluster of several: this machine's address, http://10.0.0.1:2380.
listen-peer-urls: http://127.0.0.1:2380

# This member's peer URLs, as announced to the other members.
initial-advertise-peer-urls: http://127.0.0.1:2380

# Every member's peer URLs at the first start, as name=url,name=url. The same on all of them:
# m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380.
initial-cluster: m1=http://127.0.0.1:2380

# 'new' to found a cluster, 'existing' to join one. Ignored after the first start.
initial-cluster-state: new

# History to keep: hours or a duration, or a count of revisions. 0 keeps all. Without it the history fills the
# database.
auto-compaction-retention: "1h"

# Database size at which writes stop. 0 is 2 GiB.
quota-backend-bytes: 2GiB

# --- Member ---

# Directory of the write-ahead log, when not in data-dir.
#wal-dir: ""

# Applied entries between two Raft snapshots.
#snapshot-count: 10000

# Entries kept behind a Raft snapshot for followers that are slow.
#snapshot-catchup-entries: 5000

# Milliseconds between the leader's heartbeats.
#heartbeat-interval: 100

# Milliseconds without a leader before an election; at least 5 heartbeats.
#election-timeout: 1000

# Shorten the first election timeout after the start. (no effect)
#initial-election-tick-advance: true

# Keep the database's pages in memory. (not supported yet: only the default is accepted)
#memory-mlock: false

# Snapshot files to keep. Deprecated. (no effect)
#max-snapshots: 5

# Old write-ahead log files to keep. None is kept. (no effect)
#max-wals: 5

# Setting of the bbolt engine, which is not used. (no effect)
#backend-bbolt-freelist-type: ""

# Longest wait before a checkpoint. (not supported yet: only the default is accepted)
#backend-batch-interval: 0s

# Most changes before a checkpoint. (not supported yet: only the default is accepted)
#backend-batch-limit: 0

# Gates to set, as A=true,B=false. Known gates:
# CompactHashCheck=true|false (ALPHA - default=false)
# FastLeaseKeepAlive=true|false (BETA - default=true)
# InitialCorruptCheck=true|false (ALPHA - default=false)
# LeaseCheckpoint=true|false (ALPHA - default=false)
# LeaseCheckpointPersist=true|false (ALPHA - default=false)
# PriorityRequest=true|false (ALPHA - default=false)
# SetMemberLocalAddr=true|false (ALPHA - default=false)
# StopGRPCServiceOnDefrag=true|false (ALPHA - default=false)
# TxnModeWriteWithSharedBuffer=true|false (BETA - default=true)
#feature-gates: ""

# --- Listeners and limits ---

# Where to serve HTTP; listen-client-urls then serves only gRPC.
#listen-client-http-urls: ""

# Most operations in one transaction.
#max-txn-ops: 128

# Largest request that is accepted, in bytes.
#max-request-bytes: 1572864

# Most streams that one client connection may hold open.
#max-concurrent-streams: 4294967295

# Shortest time between two pings that a client may send.
#grpc-keepalive-min-time: 5s

# Time between the server's pings on a quiet connection; 0 for none.
#grpc-keepalive-interval: 2h

# Time for a ping's answer before the connection is closed.
#grpc-keepalive-timeout: 20s

# Set SO_REUSEPORT on listeners. (not supported yet: only the default is accepted)
#socket-reuse-port: false

# Set SO_REUSEADDR on listeners. Always set. (no effect)
#socket-reuse-address: false

# Serve the JSON gateway.
#enable-grpc-gateway: true

# Serve etcd v2's API over the same keys.
#enable-v2: false

# How long another member may be silent before its connection is closed; at least 5s.
#raft-read-timeout: 5s

# How long another member may leave messages unanswered; at least 5s.
#raft-write-timeout: 5s

# --- Clustering ---

# Distinguishes clusters that were founded with the same URLs.
#initial-cluster-token: etcd-cluster

# Refuse membership changes that would lose the quorum.
#strict-reconfig-check: true

# Check for enough votes before an election.
#pre-vote: true

# Most learners that the cluster may have.
#max-learners: 1

# 'periodic' or 'revision'.
#auto-compaction-mode: periodic

# Has no effect. Deprecated. (no effect)
#v2-deprecation: write-only

# --- Joining a running cluster, which etcd does with other flags ---

# Join a cluster: a token of 'kvorumctl member invite', or a member's client URL. Ignored once the member has
# joined.
#join: ""

# Remove an invited member that has not caught up after this time. 0 waits for ever.
#join-timeout: 1h

# --- Leadership (not in etcd) ---

# The member with the highest number leads while it is well. It may be negative.
#leader-priority: 0

# --- Discovery ---

# Token of the cluster to be founded.
#discovery-token: ""

# Endpoints of the discovery service.
#discovery-endpoints: []

# Longest wait for a connection.
#discovery-dial-timeout: 2s

# Longest wait for an answer.
#discovery-request-timeout: 5s

# Time between pings.
#discovery-keepalive-time: 2s

# Longest wait for a ping's answer.
#discovery-keepalive-timeout: 6s

# Connect without TLS.
#discovery-insecure-transport: true

# Trust any certificate.
#discovery-insecure-skip-tls-verify: false

# Client certificate file.
#discovery-cert: ""

# Client key file.
#discovery-key: ""

# File of trusted authorities.
#discovery-cacert: ""

# User, as name or name:password.
#discovery-user: ""

# Password of the user.
#discovery-password: ""

# DNS domain whose SRV records list the members.
#discovery-srv: ""

# Suffix of the SRV service name.
#discovery-srv-name: ""

# --- Security of client connections ---

# Server certificate file.
#cert-file: ""

# Server key file.
#key-file: ""

# Ask clients for a certificate.
#client-cert-auth: false

# Certificate for this server's own client. (no effect)
#client-cert-file: ""

# Key for this server's own client. (no effect)
#client-key-file: ""

# File of revoked client certificates.
#client-crl-file: ""

# Common names allowed in client certificates.
#client-cert-allowed-cn: []

# Host names allowed in client certificates.
#client-cert-allowed-hostname: []

# File of authorities trusted for clients.
#trusted-ca-file: ""

# Serve with a self-signed certificate.
#auto-tls: false

# Origins that browsers may call the gateway from.
#cors: "*"

# Host names that HTTP requests may address.
#host-whitelist: "*"

# --- Security of peer connections ---

# Peer certificate file.
#peer-cert-file: ""

# Peer key file.
#peer-key-file: ""

# Ask peers for a certificate.
#peer-client-cert-auth: false

# Certificate for dialling peers.
#peer-client-cert-file: ""

# Key for dialling peers.
#peer-client-key-file: ""

# File of revoked peer certificates.
#peer-crl-file: ""

# File of authorities trusted for peers.
#peer-trusted-ca-file: ""

# Common names allowed in peer certificates.
#peer-cert-allowed-cn: []

# Host names allowed in peer certificates.
#peer-cert-allowed-hostname: []

# Connect members with self-signed certificates.
#peer-auto-tls: false

# Do not compare a peer's address with its certificate.
#peer-skip-client-san-verification: false

# --- TLS versions and authentication ---

# Years that self-signed certificates are valid.
#self-signed-cert-validity: 1

# Key of the trusted authority, with which the member signs certificates for invited members.
#authority-key-file: ""

# Cipher suites to allow, by Go's names.
#cipher-suites: []

# Lowest TLS version: TLS1.2 or TLS1.3.
#tls-min-version: TLS1.2

# Highest TLS version: TLS1.2 or TLS1.3.
#tls-max-version: ""

# Kind of auth tokens: 'simple' or 'jwt,…'.
#auth-token: simple

# Cost of a password's bcrypt hash, 4 to 31.
#bcrypt-cost: 10

# Seconds after which an unused simple token expires.
#auth-token-ttl: 300

# --- Logging ---

# Only 'zap': structured lines.
#logger: zap

# 'stderr', 'stdout' or file names; 'default' is stderr.
#log-outputs: [default]

# debug, info, warn, error, panic or fatal.
#log-level: info

# json, or console for people.
#log-format: json

# Start a new log file when the current one is full.
#enable-log-rotation: false

# MiB per file, days and number of old files to keep (0: all), names in local time, gzip.
#log-rotation-config-json: '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}'

# Log a warning when applying entries is delayed for longer.
#warning-apply-duration: 100ms

# Log a warning when a unary request takes longer.
#warning-unary-request-duration: 300ms

# --- Profiling, monitoring and tracing ---

# Serve profiles over HTTP, below /debug/pprof/.
#enable-pprof: false

# 'basic' or 'extensive', which adds durations of calls.
#metrics: basic

# Where to serve metrics and health, and nothing else.
#listen-metrics-urls: ""

# Send spans of calls to a collector.
#enable-distributed-tracing: false

# The collector's address for OTLP/gRPC.
#distributed-tracing-address: localhost:4317

# Service name in traces.
#distributed-tracing-service-name: etcd

# This member's name in traces.
#distributed-tracing-instance-id: ""

# Calls to trace in a million, in addition to those that clients trace.
#distributed-tracing-sampling-rate: 0

# --- Tuning ---

# Time between corruption checks; 0 is off.
#corrupt-check-time: 0s

# Time between compaction hash checks.
#compact-hash-check-time: 1m

# Revisions removed in one step; 0 is 1000. (no effect)
#compaction-batch-limit: 0

# Pause between steps; 0 is 10ms. (no effect)
#compaction-sleep-interval: 0s

# Time between progress notices to quiet watchers; 0 is 10m.
#watch-progress-notify-interval: 0s

# Time between downgrade checks. (not supported yet: only the default is accepted)
#downgrade-check-time: 5s

# Defragment at the start if that frees so many MiB; 0 is never.
#bootstrap-defrag-threshold-megabytes: 0

# --- History (not in etcd) ---

# Keep what compactions drop so long; 0 is not.
#history-retention: 24h

# Disk space that it may take; the oldest goes first.
#history-max-bytes: 4GiB

# --- Unsafe (these give up guarantees) ---

# Found a one-member cluster from the data.
#force-new-cluster: false

# Do not wait for the disk. Kvorum always waits. (no effect)
#unsafe-no-fsync: false
