import type { CommandDeclaration, FlagSpec } from "../../grammar/command-spec.ts";

const group = "Cluster maintenance commands";

const SKIP_FLAG: FlagSpec = {
  name: "skip",
  kind: "strings",
  usage: "checks to skip, by name (an unknown name prints the valid ones)",
};

export const status: CommandDeclaration = {
  use: "status [options]",
  short: "Show the state of every member and any problems",
  long: `Show one line per member, including unreachable members, followed by any problems and the commands that fix
them. One reachable endpoint is enough to discover all members.

The exit status is 0 if the cluster is healthy, and 7 if a problem was found or a member could not be queried.`,
  example: `  kvorumctl status

  # Refresh continuously; press q to quit
  kvorumctl status --watch

  # Print JSON for scripts
  kvorumctl status -w json`,
  group,
  extension: true,
  flags: [
    { name: "watch", kind: "bool", usage: "refresh every 2 seconds until you quit" },
    SKIP_FLAG,
  ],
  load: async () => (await import("./status.ts")).status,
};

export const doctor: CommandDeclaration = {
  use: "doctor [options]",
  short: "Diagnose current and impending cluster problems",
  long: `Run deeper checks than status on every member, and report each problem with its location, severity and
fix. The command is read-only. The consistency check makes each member read all of its data once.

It also prints the round-trip times between the members, and the --heartbeat-interval and --election-timeout that suit them.

Checks that cannot run are listed with the reason. If authentication is enabled, use a user with the root role.

The exit status is 7 if a problem was found or a member could not be queried. Other checks that cannot run do not
affect it.`,
  example: `  kvorumctl doctor

  # Run from cron, and produce output only if there is a problem
  kvorumctl doctor >/tmp/doctor || cat /tmp/doctor

  # Skip the check for open access on a trusted network
  kvorumctl doctor --skip access

  # Print JSON for scripts
  kvorumctl doctor -w json | jq -r '.findings[].problem'`,
  group,
  extension: true,
  flags: [SKIP_FLAG],
  load: async () => (await import("./doctor.ts")).doctor,
};

const CLUSTER_FLAG: FlagSpec = {
  name: "cluster",
  kind: "bool",
  usage: "target every member of the cluster, not only --endpoints",
};

export const alarm: CommandDeclaration = {
  use: "alarm <subcommand>",
  short: "List and clear alarms",
  group,
  commands: [
    {
      use: "disarm",
      short: "Clear all active alarms",
      load: async () => (await import("./alarm.ts")).alarmDisarm,
    },
    {
      use: "list",
      short: "List active alarms",
      load: async () => (await import("./alarm.ts")).alarmList,
    },
  ],
};

export const defrag: CommandDeclaration = {
  use: "defrag",
  short: "Reclaim unused disk space on the members at --endpoints",
  group,
  persistentFlags: [CLUSTER_FLAG],
  flags: [
    {
      name: "data-dir",
      extension: true,
      kind: "string",
      usage: "defragment this data directory offline; its member must be stopped",
    },
  ],
  load: async () => (await import("./defrag.ts")).defrag,
};

export const endpoint: CommandDeclaration = {
  use: "endpoint <subcommand>",
  short: "Show the health, status or KV hash of endpoints",
  group,
  persistentFlags: [CLUSTER_FLAG],
  commands: [
    {
      use: "health",
      short: "Check that each endpoint can serve requests",
      load: async () => (await import("./endpoint.ts")).endpointHealth,
    },
    {
      use: "status",
      short: "Show the version, database size and Raft state of each endpoint",
      long: `Show the version, database size and Raft state of each endpoint.

The default output is one comma-separated line per endpoint. Use -w table to see the column names.`,
      load: async () => (await import("./endpoint.ts")).endpointStatus,
    },
    {
      use: "hashkv",
      short: "Hash the MVCC history of each endpoint, to compare members",
      long: `Hash the MVCC history of each endpoint, to compare members.

Two hashes are comparable only if they are for the same revision and have the same compact_revision, which -w json shows.
kvorumctl doctor makes this comparison for you.`,
      persistentFlags: [
        {
          name: "rev",
          kind: "int",
          usage: "hash the history up to this revision (default: latest)",
        },
      ],
      load: async () => (await import("./endpoint.ts")).endpointHashKv,
    },
  ],
};

export const downgrade: CommandDeclaration = {
  use: "downgrade <TARGET_VERSION>",
  short: "Manage the downgrade of an etcd cluster",
  long: `Manage the downgrade of an etcd cluster to an older minor version. Kvorum needs no such preparation, and
rejects "downgrade validate" and "downgrade enable".`,
  group,
  commands: [
    {
      use: "validate <TARGET_VERSION>",
      short: "Check whether the cluster can be downgraded to a version",
      load: async () => (await import("./downgrade.ts")).downgradeValidate,
    },
    {
      use: "enable <TARGET_VERSION>",
      short: "Prepare the cluster for a downgrade to a version",
      load: async () => (await import("./downgrade.ts")).downgradeEnable,
    },
    {
      use: "cancel",
      short: "Abort a downgrade in progress",
      load: async () => (await import("./downgrade.ts")).downgradeCancel,
    },
  ],
};
