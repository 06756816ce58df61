import { toGoDuration } from "@kvorum/proto";
import { type FlagSection, idle, works } from "./definition.ts";

const CLUSTERING: FlagSection = {
  title: "Clustering",
  flags: [
    works(
      "initial-advertise-peer-urls",
      "urls",
      "http://localhost:2380",
      "This member's peer URLs, as announced to the other members.",
    ),
    works(
      "initial-cluster",
      "string",
      "default=http://localhost:2380",
      "Every member's peer URLs at the first start, as name=url,name=url.",
    ),
    works(
      "initial-cluster-state",
      "choice",
      "new",
      "'new' to found a cluster, 'existing' to join one. Ignored after the first start.",
      { valid: ["new", "existing"] },
    ),
    works(
      "initial-cluster-token",
      "string",
      "etcd-cluster",
      "Distinguishes clusters that were founded with the same URLs.",
    ),
    works(
      "advertise-client-urls",
      "urls",
      "http://localhost:2379",
      "This member's client URLs, as announced to clients.",
    ),
    works(
      "strict-reconfig-check",
      "bool",
      "true",
      "Refuse membership changes that would lose the quorum.",
    ),
    works("pre-vote", "bool", "true", "Check for enough votes before an election."),
    works("max-learners", "int", "1", "Most learners that the cluster may have."),
    works("auto-compaction-mode", "string", "periodic", "'periodic' or 'revision'."),
    works(
      "auto-compaction-retention",
      "string",
      "0",
      "History to keep: hours or a duration, or a count of revisions. 0 keeps all.",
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
  title: "Joining a running cluster, which etcd does with other flags",
  flags: [
    works(
      "join",
      "string",
      "",
      "Join a cluster: a token of 'kvorumctl member invite', or a member's client URL. Ignored once the member has joined.",
      { own: true },
    ),
    works(
      "join-timeout",
      "duration",
      "1h",
      "Remove an invited member that has not caught up after this time. 0 waits for ever.",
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
      "The member with the highest number leads while it is well. It may be negative.",
      { own: true },
    ),
  ],
};

const DISCOVERY: FlagSection = {
  title: "Discovery",
  flags: [
    works("discovery-token", "string", "", "Token of the cluster to be founded."),
    works("discovery-endpoints", "strings", "", "Endpoints of the discovery service."),
    works("discovery-dial-timeout", "duration", "2s", "Longest wait for a connection."),
    works("discovery-request-timeout", "duration", "5s", "Longest wait for an answer."),
    works("discovery-keepalive-time", "duration", "2s", "Time between pings."),
    works("discovery-keepalive-timeout", "duration", "6s", "Longest wait for a ping's answer."),
    works("discovery-insecure-transport", "bool", "true", "Connect without TLS."),
    works("discovery-insecure-skip-tls-verify", "bool", "false", "Trust any certificate."),
    works("discovery-cert", "string", "", "Client certificate file."),
    works("discovery-key", "string", "", "Client key file."),
    works("discovery-cacert", "string", "", "File of trusted authorities."),
    works("discovery-user", "string", "", "User, as name or name:password."),
    works("discovery-password", "string", "", "Password of the user."),
    works("discovery-fallback", "choice", "exit", "What to do when discovery fails: 'exit'.", {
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
