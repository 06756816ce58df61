import { toGoDuration } from "@kvorum/proto";
import { type FlagSection, idle, works } from "./definition.ts";

const CLUSTERING: FlagSection = {
  title: "Clustering",
  flags: [
    works(
      "initial-advertise-peer-urls",
      "urls",
      "http://localhost:2380",
      "Peer URLs that other members use to reach this member.",
    ),
    works(
      "initial-cluster",
      "string",
      "default=http://localhost:2380",
      "Initial cluster members and their peer URLs, as name=url,name=url.",
    ),
    works(
      "initial-cluster-state",
      "choice",
      "new",
      "'new' bootstraps a cluster and 'existing' joins one. Ignored after the first start.",
      { valid: ["new", "existing"] },
    ),
    works(
      "initial-cluster-token",
      "string",
      "etcd-cluster",
      "Token that distinguishes clusters bootstrapped with the same URLs.",
    ),
    works(
      "advertise-client-urls",
      "urls",
      "http://localhost:2379",
      "URLs that clients should use to reach this member.",
    ),
    works(
      "strict-reconfig-check",
      "bool",
      "true",
      "Reject membership changes that would risk quorum.",
    ),
    works("pre-vote", "bool", "true", "Run a Raft pre-vote round before starting an election."),
    works("max-learners", "int", "1", "Limit on the number of learners in the cluster."),
    works("auto-compaction-mode", "string", "periodic", "'periodic' or 'revision'."),
    works(
      "auto-compaction-retention",
      "string",
      "0",
      "Revisions to retain: hours or a duration (periodic mode), or a count (revision mode). 0 disables auto-compaction.",
      { normalize: toGoDuration },
    ),
    idle("v2-deprecation", "choices", "write-only", "Deprecated and ignored.", {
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
    works(
      "join",
      "string",
      "",
      "Join a cluster using a token from 'kvorumctl member invite' or a member's client URL. Ignored once joined.",
      { own: true },
    ),
    works(
      "join-timeout",
      "duration",
      "1h",
      "Remove an invited member that has not caught up within this time. 0 disables the timeout.",
      { own: true },
    ),
  ],
};

const LEADERSHIP: FlagSection = {
  title: "Leadership (not in etcd)",
  flags: [
    works(
      "leader-priority",
      "int",
      "0",
      "The healthy member with the highest priority becomes the leader. May be negative.",
      { own: true },
    ),
  ],
};

const DISCOVERY: FlagSection = {
  title: "Discovery",
  flags: [
    works(
      "discovery-token",
      "string",
      "",
      "Discovery token shared by the members of the cluster to bootstrap.",
    ),
    works(
      "discovery-endpoints",
      "strings",
      "",
      "Endpoints of the cluster that acts as the discovery service.",
    ),
    works(
      "discovery-dial-timeout",
      "duration",
      "2s",
      "Timeout for connecting to the discovery service.",
    ),
    works("discovery-request-timeout", "duration", "5s", "Timeout for each discovery request."),
    works(
      "discovery-keepalive-time",
      "duration",
      "2s",
      "Interval between keepalive pings to the discovery service.",
    ),
    works(
      "discovery-keepalive-timeout",
      "duration",
      "6s",
      "Timeout for the response to a discovery keepalive ping.",
    ),
    works(
      "discovery-insecure-transport",
      "bool",
      "true",
      "Connect to the discovery service without TLS.",
    ),
    works(
      "discovery-insecure-skip-tls-verify",
      "bool",
      "false",
      "Do not verify the discovery service's certificate.",
    ),
    works(
      "discovery-cert",
      "string",
      "",
      "Client certificate file for mTLS with the discovery service.",
    ),
    works("discovery-key", "string", "", "Private key file for discovery-cert."),
    works("discovery-cacert", "string", "", "CA bundle for verifying the discovery service."),
    works(
      "discovery-user",
      "string",
      "",
      "User for the discovery service, as name or name:password.",
    ),
    works("discovery-password", "string", "", "Password for discovery-user."),
    works(
      "discovery-fallback",
      "choice",
      "exit",
      "Action when discovery fails. Only 'exit' is supported.",
      {
        valid: ["exit", "proxy"],
      },
    ),
    works("discovery-srv", "string", "", "DNS domain whose SRV records list the initial members."),
    works("discovery-srv-name", "string", "", "Suffix appended to the SRV service name."),
  ],
};

export const CLUSTERING_FLAGS: readonly FlagSection[] = [
  CLUSTERING,
  JOINING,
  LEADERSHIP,
  DISCOVERY,
];
