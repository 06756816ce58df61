import { toGoDuration } from "@kvorum/proto";
import { type FlagSection, idle, works } from "./definition.ts";

const CLUSTERING: FlagSection = {
  title: "Clustering",
  flags: [
    works(
      "initial-advertise-peer-urls",
      "urls",
      "http://localhost:2380",
      "This member's peer URLs, advertised to the rest of the cluster.",
    ),
    works(
      "initial-cluster",
      "string",
      "default=http://localhost:2380",
      "Initial cluster configuration for bootstrapping, as name=url,name=url.",
    ),
    works(
      "initial-cluster-state",
      "choice",
      "new",
      "'new' to bootstrap a cluster, 'existing' to join one. Ignored after the first start.",
      { valid: ["new", "existing"] },
    ),
    works(
      "initial-cluster-token",
      "string",
      "etcd-cluster",
      "Distinguishes clusters that were bootstrapped with the same URLs.",
    ),
    works(
      "advertise-client-urls",
      "urls",
      "http://localhost:2379",
      "This member's client URLs, advertised to clients.",
    ),
    works(
      "strict-reconfig-check",
      "bool",
      "true",
      "Reject membership changes that would cause quorum loss.",
    ),
    works("pre-vote", "bool", "true", "Run a Raft pre-vote phase before each election."),
    works("max-learners", "int", "1", "Maximum number of learners in the cluster."),
    works("auto-compaction-mode", "string", "periodic", "'periodic' or 'revision'."),
    works(
      "auto-compaction-retention",
      "string",
      "0",
      "History to retain: hours, a duration, or a number of revisions. 0 disables auto compaction.",
      { normalize: toGoDuration },
    ),
    idle("v2-deprecation", "choices", "write-only", "Has no effect. Deprecated.", {
      valid: ["write-only", "write-only-skip-check", "write-only-drop-data", "gone"],
      deprecation:
        "--v2-deprecation is deprecated and scheduled for removal in v3.8. " +
        "The default value is enforced, ignoring user input.",
    }),
  ],
};

const JOINING: FlagSection = {
  title: "Joining a running cluster (etcd uses other flags)",
  flags: [
    works(
      "join",
      "string",
      "",
      "Join a cluster, given a token from 'kvorumctl member invite' or a member's client URL. Ignored once the member has joined.",
      { own: true },
    ),
    works(
      "join-timeout",
      "duration",
      "1h",
      "Remove an invited member that has not caught up within this time. 0 waits forever.",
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
      "The healthy member with the highest priority becomes leader. May be negative.",
      { own: true },
    ),
  ],
};

const DISCOVERY: FlagSection = {
  title: "Discovery",
  flags: [
    works("discovery-token", "string", "", "Token of the cluster to bootstrap."),
    works("discovery-endpoints", "strings", "", "Endpoints of the discovery service."),
    works("discovery-dial-timeout", "duration", "2s", "Dial timeout for the discovery service."),
    works(
      "discovery-request-timeout",
      "duration",
      "5s",
      "Request timeout for the discovery service.",
    ),
    works("discovery-keepalive-time", "duration", "2s", "Interval between keepalive pings."),
    works("discovery-keepalive-timeout", "duration", "6s", "Timeout for keepalive pings."),
    works("discovery-insecure-transport", "bool", "true", "Connect without TLS."),
    works(
      "discovery-insecure-skip-tls-verify",
      "bool",
      "false",
      "Skip verification of the server certificate.",
    ),
    works("discovery-cert", "string", "", "Client certificate file."),
    works("discovery-key", "string", "", "Client key file."),
    works("discovery-cacert", "string", "", "Trusted CA file."),
    works("discovery-user", "string", "", "User, as name or name:password."),
    works("discovery-password", "string", "", "Password of the user."),
    works("discovery-fallback", "choice", "exit", "Behavior when discovery fails: 'exit'.", {
      valid: ["exit", "proxy"],
    }),
    works("discovery-srv", "string", "", "DNS domain whose SRV records list the members."),
    works("discovery-srv-name", "string", "", "Suffix of the SRV service name."),
  ],
};

export const CLUSTERING_FLAGS: readonly FlagSection[] = [
  CLUSTERING,
  JOINING,
  LEADERSHIP,
  DISCOVERY,
];
