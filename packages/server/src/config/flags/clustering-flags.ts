/** Flag declarations: see `FlagDeclaration` in definition.ts. */

export const CLUSTERING = {
  "initial-advertise-peer-urls": {
    kind: "urls",
    default: "http://localhost:2380",
    scope: "saved",
    help: "Peer URLs that other members use to reach this member.",
  },
  "initial-cluster": {
    kind: "string",
    default: "default=http://localhost:2380",
    scope: "run",
    help: "Initial cluster members and their peer URLs, as name=url,name=url.",
  },
  "initial-cluster-state": {
    kind: "choice",
    valid: ["new", "existing"],
    default: "new",
    scope: "run",
    help: "'new' bootstraps a cluster and 'existing' joins one. Ignored after the first start.",
  },
  "initial-cluster-token": {
    kind: "string",
    default: "etcd-cluster",
    scope: "run",
    help: "Token that distinguishes clusters bootstrapped with the same URLs.",
  },
  "advertise-client-urls": {
    kind: "urls",
    default: "http://localhost:2379",
    scope: "saved",
    help: "URLs that clients should use to reach this member.",
  },
  "strict-reconfig-check": {
    kind: "bool",
    default: "true",
    scope: "shared",
    help: "Reject membership changes that would risk quorum.",
  },
  "pre-vote": {
    kind: "bool",
    default: "true",
    scope: "shared",
    help: "Run a Raft pre-vote round before starting an election.",
  },
  "max-learners": {
    kind: "int",
    default: "1",
    scope: "shared",
    help: "Limit on the number of learners in the cluster.",
  },
  "auto-compaction-mode": {
    kind: "string",
    default: "periodic",
    scope: "shared",
    help: "How --auto-compaction-retention is interpreted: 'periodic' (a duration) or 'revision' (a number of revisions).",
  },
  "auto-compaction-retention": {
    kind: "string",
    unit: "duration",
    default: "0",
    scope: "shared",
    help: "How much to retain: a duration such as 30m in periodic mode (a plain number means hours), or a number of revisions in revision mode. 0 disables auto-compaction.",
  },
  "early-compaction-keep": {
    kind: "uint",
    default: "0",
    scope: "shared",
    extension: true,
    help: "Compact when the quota or the memory is nearly exhausted, but keep at least this many recent revisions. 0 disables early compaction.",
  },
  "v2-deprecation": {
    kind: "choices",
    valid: ["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"],
    default: "write-only",
    scope: "run",
    support: "noop",
    deprecation:
      "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input.",
    help: "Deprecated and ignored.",
  },
} as const;

export const JOINING = {
  join: {
    kind: "string",
    scope: "run",
    extension: true,
    help: "Join a cluster. The value is a member's client URL, or an invitation from 'kvorumctl member invite'. Ignored once joined.",
  },
  "join-file": {
    kind: "string",
    scope: "run",
    extension: true,
    help: "Like --join, but read the invitation from this file, or from standard input if '-'. Ignored once joined.",
  },
  "join-timeout": {
    kind: "duration",
    default: "1h",
    scope: "shared",
    extension: true,
    help: "Remove a joining member that has neither caught up nor gained on the leader for this long. 0 disables the timeout.",
  },
  "read-replica": {
    kind: "bool",
    scope: "run",
    extension: true,
    help: "Join as a read replica, which serves clients but never votes.",
  },
} as const;

export const MIGRATION = {
  "adopt-etcd-data": {
    kind: "bool",
    scope: "run",
    extension: true,
    help: "Convert a data directory that etcd wrote, and continue as that member. A converted member restarts as usual, and an empty one may join a cluster but never bootstraps one.",
  },
  "adopt-all-at-once": {
    kind: "bool",
    scope: "run",
    extension: true,
    help: "With --adopt-etcd-data, convert only once no peer runs etcd. Use it on all members together if Kvorum cannot share a cluster with their release of etcd.",
  },
  "revert-to-etcd": {
    kind: "bool",
    scope: "run",
    extension: true,
    help: "Convert the data directory of a stopped member back to etcd's format, and exit. The migration must not be finalized.",
  },
  shadow: {
    kind: "string",
    scope: "run",
    extension: true,
    help: "Follow the etcd cluster at these client URLs as a learner that proposes nothing and verifies its data.",
  },
  "shadow-cert-file": {
    kind: "string",
    scope: "run",
    extension: true,
    help: "The client certificate with which --shadow adds the learner. Default: --cert-file.",
  },
  "shadow-key-file": {
    kind: "string",
    scope: "run",
    extension: true,
    help: "The key of --shadow-cert-file.",
  },
  "shadow-password": {
    kind: "string",
    scope: "run",
    extension: true,
    help: "The password of etcd's root user, if the certificate does not identify a user with the root role.",
  },
} as const;

export const AUTO_JOIN = {
  "auto-join": {
    kind: "bool",
    scope: "run",
    extension: true,
    help: "Without data, join the members of --initial-cluster in place of this member's earlier identity, or bootstrap a cluster if all of them are empty.",
  },
  "initial-auth": {
    kind: "bool",
    scope: "run",
    extension: true,
    help: "When --auto-join bootstraps, enable auth with a user root that authenticates by client certificate.",
  },
  "initial-restore-from": {
    kind: "string",
    scope: "run",
    extension: true,
    help: "When --auto-join bootstraps, restore this snapshot, directory of snapshots or archive.",
  },
  "initial-restore-at": {
    kind: "string",
    scope: "run",
    extension: true,
    help: "Revision or RFC 3339 time to restore from the archive. Defaults to its end.",
  },
  "initial-restore-timeline": {
    kind: "string",
    scope: "run",
    extension: true,
    help: "Timeline to restore, if the archive has several current ones.",
  },
  "initial-restore-allow-plaintext": {
    kind: "bool",
    scope: "run",
    extension: true,
    help: "Restore the data of a cluster that required mTLS, although this member does not require it.",
  },
  "initial-restore-identity-file": {
    kind: "string",
    scope: "run",
    extension: true,
    isRepeatable: true,
    help: "File with the age or SSH key that decrypts the archive or the snapshot.",
  },
} as const;

export const LEADERSHIP = {
  "leader-priority": {
    kind: "int",
    scope: "saved",
    extension: true,
    help: "The healthy member with the highest priority becomes the leader. May be negative.",
  },
} as const;

export const DISCOVERY = {
  "discovery-token": {
    kind: "string",
    scope: "run",
    help: "Discovery token shared by the members of the cluster to bootstrap.",
  },
  "discovery-endpoints": {
    kind: "strings",
    scope: "run",
    help: "Endpoints of the cluster that acts as the discovery service.",
  },
  "discovery-dial-timeout": {
    kind: "duration",
    default: "2s",
    scope: "run",
    help: "Timeout for connecting to the discovery service.",
  },
  "discovery-request-timeout": {
    kind: "duration",
    default: "5s",
    scope: "run",
    help: "Timeout for each discovery request.",
  },
  "discovery-keepalive-time": {
    kind: "duration",
    default: "2s",
    scope: "run",
    help: "Interval between keepalive pings to the discovery service.",
  },
  "discovery-keepalive-timeout": {
    kind: "duration",
    default: "6s",
    scope: "run",
    help: "Timeout for the response to a discovery keepalive ping.",
  },
  "discovery-insecure-transport": {
    kind: "bool",
    default: "true",
    scope: "run",
    help: "Connect to the discovery service without TLS.",
  },
  "discovery-insecure-skip-tls-verify": {
    kind: "bool",
    scope: "run",
    help: "Do not verify the discovery service's certificate.",
  },
  "discovery-cert": {
    kind: "string",
    scope: "run",
    help: "Client certificate file for mTLS with the discovery service.",
  },
  "discovery-key": { kind: "string", scope: "run", help: "Private key file for discovery-cert." },
  "discovery-cacert": {
    kind: "string",
    scope: "run",
    help: "CA bundle for verifying the discovery service.",
  },
  "discovery-user": {
    kind: "string",
    scope: "run",
    help: "User for the discovery service, as name or name:password.",
  },
  "discovery-password": { kind: "string", scope: "run", help: "Password for discovery-user." },
  "discovery-fallback": {
    kind: "choice",
    valid: ["exit", "proxy"],
    default: "exit",
    scope: "run",
    help: "Action when discovery fails. 'proxy' is rejected with --discovery-endpoints, and has no effect otherwise.",
  },
  "discovery-srv": {
    kind: "string",
    scope: "run",
    help: "DNS domain whose SRV records list the initial members.",
  },
  "discovery-srv-name": {
    kind: "string",
    scope: "run",
    help: "Suffix appended to the SRV service name.",
  },
} as const;
