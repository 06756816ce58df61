/** Definitions of the cluster maintenance commands. */
import type { CommandSpec, FlagSpec } from "../../grammar/command-spec.ts";
import { SNAPSHOT } from "../snapshot/specs.ts";

const group = "Cluster maintenance commands";
const CLUSTER: FlagSpec = {
  name: "cluster",
  kind: "bool",
  usage: "use all endpoints from the cluster member list",
};

const alarm: CommandSpec = {
  name: "alarm",
  use: "alarm <subcommand>",
  short: "Alarm related commands. Use `kvorumctl alarm --help` to see subcommands",
  long: "Alarm related commands",
  group,
  commands: [
    {
      name: "disarm",
      use: "disarm",
      short: "Disarms all alarms",
      load: async () => (await import("../maintenance/alarm.ts")).alarmDisarm,
    },
    {
      name: "list",
      use: "list",
      short: "Lists all alarms",
      load: async () => (await import("../maintenance/alarm.ts")).alarmList,
    },
  ],
};

const defrag: CommandSpec = {
  name: "defrag",
  use: "defrag",
  short: "Defragments the storage of the etcd members with given endpoints",
  group,
  persistentFlags: [CLUSTER],
  flags: [
    {
      name: "data-dir",
      own: true,
      kind: "string",
      usage: "defragment the data directory of a member that does not run",
    },
  ],
  load: async () => (await import("../maintenance/defrag.ts")).defrag,
};

const endpoint: CommandSpec = {
  name: "endpoint",
  use: "endpoint <subcommand>",
  short: "Endpoint related commands. Use `kvorumctl endpoint --help` to see subcommands",
  long: "Endpoint related commands",
  group,
  persistentFlags: [CLUSTER],
  commands: [
    {
      name: "health",
      use: "health",
      short: "Checks the healthiness of endpoints specified in `--endpoints` flag",
      load: async () => (await import("../maintenance/endpoint.ts")).endpointHealth,
    },
    {
      name: "status",
      use: "status",
      short: "Prints out the status of endpoints specified in `--endpoints` flag",
      long: `When --write-out is set to simple, this command prints out comma-separated status lists for each endpoint.
The items in the lists are endpoint, ID, version, db size, is leader, is learner, raft term, raft index, raft applied index, errors.
`,
      load: async () => (await import("../maintenance/endpoint.ts")).endpointStatus,
    },
    {
      name: "hashkv",
      use: "hashkv",
      short: "Prints the KV history hash for each endpoint in --endpoints",
      persistentFlags: [
        {
          name: "rev",
          kind: "int",
          usage: "maximum revision to hash (default: latest revision)",
        },
      ],
      load: async () => (await import("../maintenance/endpoint.ts")).endpointHashKv,
    },
  ],
};

const moveLeader: CommandSpec = {
  name: "move-leader",
  use: "move-leader <transferee-member-id>",
  completes: ["member"],
  short: "Transfers leadership to another etcd cluster member.",
  group,
  load: async () => (await import("./move-leader.ts")).moveLeader,
};

const replace: CommandSpec = {
  name: "replace",
  use: "replace <member> [options]",
  completes: ["member"],
  short: "Puts a new member in the place of another one",
  long: `Replaces a member that is lost, or moves one to another machine, while the cluster serves. Shows the steps with the
quorum after each of them, prints the command that starts the new member on its machine, and waits until it has the data
and its vote. Refuses what could stop the cluster.

The command finds out from the cluster how far it is. If it is interrupted, type it again.`,
  example: `  # The disk of m3 is lost, and its machine is back with an empty one
  kvorumctl member replace m3

  # Another machine takes over, under another name
  kvorumctl member replace m3 --name m4 --peer-urls http://10.0.0.4:2380`,
  own: true,
  flags: [
    {
      name: "name",
      kind: "string",
      usage: "name of the new member (default: that of the old one)",
    },
    {
      name: "peer-urls",
      kind: "string",
      usage: "comma separated peer URLs of the new member (default: those of the old one)",
    },
    { name: "dry-run", kind: "bool", usage: "show the steps, and change nothing" },
  ],
  load: async () => (await import("./member-replace.ts")).memberReplace,
};

const member: CommandSpec = {
  name: "member",
  use: "member <subcommand>",
  short: "Membership related commands. Use `kvorumctl member --help` to see subcommands",
  long: "Membership related commands",
  group,
  commands: [
    {
      name: "add",
      use: "add <memberName> [options]",
      short: "Adds a member into the cluster",
      flags: [
        {
          name: "peer-urls",
          kind: "string",
          usage: "comma separated peer URLs for the new member.",
        },
        {
          name: "learner",
          kind: "bool",
          usage: "indicates if the new member is raft learner",
        },
        {
          name: "force",
          own: true,
          kind: "bool",
          usage: "do not ask at a terminal whether the others can do without the new member",
        },
      ],
      load: async () => (await import("./member.ts")).memberAdd,
    },
    {
      name: "invite",
      use: "invite [options]",
      short: "Prints the one line that starts a new member on another machine",
      long: `Prints the one line that starts a new member on another machine. The cluster promotes the member as soon as it has
caught up. The line admits one member, so keep it secret. etcd's servers cannot do this.`,
      example: `  # A third member, which must start within ten minutes
  kvorumctl member invite --name m3 --ttl 10m`,
      own: true,
      flags: [
        {
          name: "name",
          kind: "string",
          usage: "name of the new member (default: the next free one of m1, m2, …)",
        },
        {
          name: "ttl",
          kind: "duration",
          unit: "seconds",
          default: 3600e9,
          usage: "how long the line is valid",
        },
      ],
      load: async () => (await import("./member-invite.ts")).memberInvite,
    },
    {
      name: "remove",
      use: "remove <memberID>",
      completes: ["member"],
      short: "Removes a member from the cluster",
      load: async () => (await import("./member.ts")).memberRemove,
    },
    {
      name: "update",
      use: "update <memberID> [options]",
      completes: ["member"],
      short: "Updates a member in the cluster",
      flags: [
        {
          name: "peer-urls",
          kind: "string",
          usage: "comma separated peer URLs for the updated member.",
        },
      ],
      load: async () => (await import("./member.ts")).memberUpdate,
    },
    {
      name: "list",
      use: "list",
      short: "Lists all members in the cluster",
      long: `When --write-out is set to simple, this command prints out comma-separated member lists for each endpoint.
The items in the lists are ID, Status, Name, Peer Addrs, Client Addrs, Is Learner.
`,
      flags: [
        {
          name: "consistency",
          kind: "string",
          default: "l",
          usage: "Linearizable(l) or Serializable(s)",
          choices: ["l", "s"],
        },
      ],
      load: async () => (await import("./member.ts")).memberList,
    },
    {
      name: "promote",
      use: "promote <memberID>",
      completes: ["member"],
      short: "Promotes a non-voting member in the cluster",
      long: "Promotes a non-voting learner member to a voting one in the cluster.\n",
      load: async () => (await import("./member.ts")).memberPromote,
    },
    replace,
  ],
};

const downgrade: CommandSpec = {
  name: "downgrade",
  use: "downgrade <TARGET_VERSION>",
  short: "Downgrade related commands. Use `kvorumctl downgrade --help` to see subcommands",
  long: "Downgrade related commands",
  group,
  commands: [
    {
      name: "validate",
      use: "validate <TARGET_VERSION>",
      short: "Validate downgrade capability before starting downgrade",
      load: async () => (await import("../maintenance/downgrade.ts")).downgradeValidate,
    },
    {
      name: "enable",
      use: "enable <TARGET_VERSION>",
      short: "Start a downgrade action to cluster",
      load: async () => (await import("../maintenance/downgrade.ts")).downgradeEnable,
    },
    {
      name: "cancel",
      use: "cancel",
      short: "Cancel the ongoing downgrade action to cluster",
      load: async () => (await import("../maintenance/downgrade.ts")).downgradeCancel,
    },
  ],
};

export const CLUSTER_COMMANDS: Readonly<
  Record<
    "alarm" | "defrag" | "endpoint" | "moveLeader" | "member" | "snapshot" | "downgrade",
    CommandSpec
  >
> = {
  alarm,
  defrag,
  endpoint,
  moveLeader,
  member,
  snapshot: SNAPSHOT,
  downgrade,
};
