import { toGoDuration } from "@kvorum/proto";
import { type FlagSection, noop, supported } from "./definition.ts";

const CLUSTERING: FlagSection = {
  title: "Clustering",
  flags: [
    supported(
      "initial-advertise-peer-urls",
      "urls",
      "http://localhost:2380",
      "Peer URLs that other members use to reach this member.",
    ),
    supported(
      "initial-cluster",
      "string",
      "default=http://localhost:2380",
      "Initial cluster members and their peer URLs, as name=url,name=url.",
    ),
    supported(
      "initial-cluster-state",
      "choice",
      "new",
      "'new' bootstraps a cluster and 'existing' joins one. Ignored after the first start.",
      { valid: ["new", "existing"] },
    ),
    supported(
      "initial-cluster-token",
      "string",
      "etcd-cluster",
      "Token that distinguishes clusters bootstrapped with the same URLs.",
    ),
    supported(
      "advertise-client-urls",
      "urls",
      "http://localhost:2379",
      "URLs that clients should use to reach this member.",
    ),
    supported(
      "strict-reconfig-check",
      "bool",
      "true",
      "Reject membership changes that would risk quorum.",
    ),
    supported("pre-vote", "bool", "true", "Run a Raft pre-vote round before starting an election."),
    supported("max-learners", "int", "1", "Limit on the number of learners in the cluster."),
    supported(
      "auto-compaction-mode",
      "string",
      "periodic",
      "How --auto-compaction-retention is interpreted: 'periodic' (a duration) or 'revision' (a number of revisions).",
    ),
    supported(
      "auto-compaction-retention",
      "string",
      "0",
      "How much to retain: a duration such as 30m in periodic mode (a plain number means hours), or a number of revisions in revision mode. 0 disables auto-compaction.",
      { normalize: toGoDuration },
    ),
    noop("v2-deprecation", "choices", "write-only", "Deprecated and ignored.", {
      valid: ["write-only", "write-only-skip-check", "write-only-drop-data", "gone"],
      deprecation:
        "--v2-deprecation is deprecated and scheduled for removal in v3.8. " +
        "The default value is enforced, ignoring user input.",
    }),
  ],
};

const JOINING: FlagSection = {
  title: "Joining a running cluster (not in etcd)",
  flags: [
    supported(
      "join",
      "string",
      "",
      "Join a cluster. The value is a member's client URL, or an invitation from 'kvorumctl member invite'. Ignored once joined.",
      { extension: true },
    ),
    supported(
      "join-file",
      "string",
      "",
      "Like --join, but read the invitation from this file, or from standard input if '-'. Ignored once joined.",
      { extension: true },
    ),
    supported(
      "join-timeout",
      "duration",
      "1h",
      "Remove an invited member that has not caught up within this time. 0 disables the timeout.",
      { extension: true },
    ),
  ],
};

const LEADERSHIP: FlagSection = {
  title: "Leadership (not in etcd)",
  flags: [
    supported(
      "leader-priority",
      "int",
      "0",
      "The healthy member with the highest priority becomes the leader. May be negative.",
      { extension: true },
    ),
  ],
};

const DISCOVERY: FlagSection = {
  title: "Discovery",
  flags: [
    supported(
      "discovery-token",
      "string",
      "",
      "Discovery token shared by the members of the cluster to bootstrap.",
    ),
    supported(
      "discovery-endpoints",
      "strings",
      "",
      "Endpoints of the cluster that acts as the discovery service.",
    ),
    supported(
      "discovery-dial-timeout",
      "duration",
      "2s",
      "Timeout for connecting to the discovery service.",
    ),
    supported("discovery-request-timeout", "duration", "5s", "Timeout for each discovery request."),
    supported(
      "discovery-keepalive-time",
      "duration",
      "2s",
      "Interval between keepalive pings to the discovery service.",
    ),
    supported(
      "discovery-keepalive-timeout",
      "duration",
      "6s",
      "Timeout for the response to a discovery keepalive ping.",
    ),
    supported(
      "discovery-insecure-transport",
      "bool",
      "true",
      "Connect to the discovery service without TLS.",
    ),
    supported(
      "discovery-insecure-skip-tls-verify",
      "bool",
      "false",
      "Do not verify the discovery service's certificate.",
    ),
    supported(
      "discovery-cert",
      "string",
      "",
      "Client certificate file for mTLS with the discovery service.",
    ),
    supported("discovery-key", "string", "", "Private key file for discovery-cert."),
    supported("discovery-cacert", "string", "", "CA bundle for verifying the discovery service."),
    supported(
      "discovery-user",
      "string",
      "",
      "User for the discovery service, as name or name:password.",
    ),
    supported("discovery-password", "string", "", "Password for discovery-user."),
    supported(
      "discovery-fallback",
      "choice",
      "exit",
      "Action when discovery fails. Only 'exit' is supported.",
      {
        valid: ["exit", "proxy"],
      },
    ),
    supported(
      "discovery-srv",
      "string",
      "",
      "DNS domain whose SRV records list the initial members.",
    ),
    supported("discovery-srv-name", "string", "", "Suffix appended to the SRV service name."),
  ],
};

export const CLUSTERING_FLAGS: readonly FlagSection[] = [
  CLUSTERING,
  JOINING,
  LEADERSHIP,
  DISCOVERY,
];
