import type { CommandDeclaration, FlagSpec } from "../../grammar/command-spec.ts";
import { CONSISTENCY_FLAG } from "../shared/flags.ts";
import { invitation, invite } from "./join/specs.ts";
import { okToStop } from "./roll/specs.ts";

const DRY_RUN_FLAG: FlagSpec = {
  name: "dry-run",
  extension: true,
  kind: "bool",
  usage: "check the change and show the resulting quorum, without making it",
};

const group = "Cluster maintenance commands";

const overrides = (name: string) =>
  ({
    name,
    kind: "string",
    usage: "new value of the local member's flag, if it does not follow from the address",
  }) as const;

const move: CommandDeclaration = {
  use: "move <member>=<address>... --data-dir <directory>",
  short: "Change the addresses of members, keeping their data",
  long: `Change the addresses of one member or all. An address is an IP address, a host name or a peer URL. Run the same
command on the host of each member that moves and, if the cluster issues its certificates, on a signer's host. Then
restart each moved member once its host has the new address. It gets its certificate and updates the member list.

The command needs no credentials and no quorum, and works before or after the addresses change, with the member
running or stopped. It updates the member's saved URLs and the endpoints of the current context. It is safe to rerun;
to correct or cancel a move, rerun it with the right address.`,
  example: `  # On the hosts of m2 and of a signer
  kvorumctl member move m2=10.0.1.2 --data-dir /var/lib/kvorum/data

  # On every host, after the whole network was renumbered
  kvorumctl member move m1=10.0.1.1 m2=10.0.1.2 m3=10.0.1.3 --data-dir /var/lib/kvorum/data`,
  extension: true,
  flags: [
    { name: "data-dir", kind: "string", usage: "data directory of the member on this host" },
    { name: "wal-dir", kind: "string", usage: "its write-ahead log, if that is elsewhere" },
    {
      name: "allow-plaintext",
      kind: "bool",
      usage: "permit a peer URL to change from https to http",
    },
    ...["listen-client-urls", "advertise-client-urls", "listen-peer-urls"].map(overrides),
  ],
  load: async () => (await import("./member-move.ts")).memberMove,
};

export const moveLeader: CommandDeclaration = {
  use: "move-leader <transferee-member-id>",
  completes: ["member"],
  short: "Transfer leadership to another voting member",
  group,
  load: async () => (await import("./move-leader.ts")).moveLeader,
};

const replace: CommandDeclaration = {
  use: "replace <member> [options]",
  completes: ["member"],
  short: "Replace a member with a new one",
  long: `Replace a failed member, or move a member to another host, without downtime. The command shows each step
with the resulting quorum, prints the command that starts the new member, and waits until that member has
caught up and is a voter. It rejects steps that could cost the cluster its quorum. A read replica is replaced
by a read replica.

A member that the leader is connected to remains a voter until the new one is promoted. If the old member
holds the CA key, the new one receives it. If the members use --auto-join, so does the printed command.

Rerun the command to resume after an interruption or after --no-wait. A rerun revokes the earlier join line.`,
  example: `  # Replace m3 on the same host after a disk failure
  kvorumctl member replace m3

  # Replace m3 with m4 on another host
  kvorumctl member replace m3 --name m4 --peer-urls https://10.0.0.4:2380

  # From a script: get the join line, start the new member with it, run "member wait m4", then rerun to finish
  kvorumctl member replace m3 --name m4 --peer-urls https://10.0.0.4:2380 --no-wait -o json`,
  extension: true,
  flags: [
    {
      name: "name",
      kind: "string",
      usage: "name of the new member (default: the old member's name)",
    },
    {
      name: "peer-urls",
      kind: "string",
      usage: "comma-separated peer URLs of the new member (default: the old member's URLs)",
    },
    {
      name: "read-replica",
      kind: "bool",
      usage: "the old member is a read replica; needed only to resume after its removal",
    },
    { name: "dry-run", kind: "bool", usage: "show the steps without running them" },
    {
      name: "no-wait",
      kind: "bool",
      usage: "exit instead of waiting for the new member to start and catch up",
    },
    {
      name: "force",
      kind: "bool",
      usage:
        "treat the old member as failed unless it is known to be running, and go on if the CA key cannot be passed on",
    },
  ],
  load: async () => (await import("./member-replace.ts")).memberReplace,
};

const wait: CommandDeclaration = {
  use: "wait <member> [options]",
  completes: ["member"],
  short: "Wait until a member is a running voter or read replica that has caught up",
  long: `Wait until a member, given by name or ID, has started, is a voter or a read replica, is connected to the leader and
has caught up. The member does not have to exist yet. If the timeout expires, the command reports what it was waiting
for and exits with code 1.

The command shows the progress of a member that is catching up. The default timeout restarts while the member gains on
the leader. An explicit --timeout does not.`,
  example: `  # Wait up to ten minutes for an invited member
  kvorumctl member wait m4 --timeout 10m`,
  extension: true,
  flags: [
    {
      name: "timeout",
      kind: "duration",
      unit: "seconds",
      default: 300e9,
      usage: "maximum time to wait, or 0 for no limit; a plain number means seconds",
    },
  ],
  load: async () => (await import("./member-wait.ts")).memberWait,
};

const prune: CommandDeclaration = {
  use: "prune --from <members> --to <members> [options]",
  short: "Remove the members that a new member list no longer has",
  long: `Scale a cluster down: remove the members that are in --from but not in --to, one at a time and the leader last.
Run it before stopping them. It waits until the voters that remain have a quorum, and is safe to rerun.

Both lists are comma-separated names, or NAME=PEER_URL as in --initial-cluster. Members in neither list stay.
If --to has every name in --from, the command succeeds without contacting the cluster.`,
  example: `  # Go from five members to three
  kvorumctl member prune --from m1,m2,m3,m4,m5 --to m1,m2,m3`,
  extension: true,
  flags: [
    { name: "from", kind: "string", usage: "the old member list" },
    { name: "to", kind: "string", usage: "the new member list" },
    { name: "dry-run", kind: "bool", usage: "show the members without removing them" },
    {
      name: "timeout",
      kind: "duration",
      unit: "seconds",
      default: 120e9,
      usage: "maximum time to wait, or 0 for no limit; a plain number means seconds",
    },
  ],
  load: async () => (await import("./member-prune.ts")).memberPrune,
};

export const member: CommandDeclaration = {
  use: "member <subcommand>",
  short: "Manage cluster membership",
  group,
  commands: [
    {
      use: "add <memberName> [options]",
      short: "Register a new voter or learner",
      flags: [
        {
          name: "peer-urls",
          kind: "string",
          usage: "URLs at which peers reach the new member, comma-separated",
        },
        { name: "learner", kind: "bool", usage: "add the member as a non-voting learner" },
        {
          name: "read-replica",
          extension: true,
          kind: "bool",
          usage: "add the member as a read replica, which serves clients but never votes",
        },
        {
          name: "force",
          extension: true,
          kind: "bool",
          usage: "skip the confirmation prompt when the new voter puts quorum at risk",
        },
        {
          name: "if-not-exists",
          extension: true,
          kind: "bool",
          usage: "if the cluster already has this member, print its ID and settings again",
        },
        DRY_RUN_FLAG,
      ],
      load: async () => (await import("./member-add.ts")).memberAdd,
    },
    invite,
    invitation,
    {
      use: "remove <memberID>",
      completes: ["member"],
      short: "Remove a member permanently",
      flags: [
        {
          name: "if-exists",
          extension: true,
          kind: "bool",
          usage: "succeed without a change if the cluster has no such member",
        },
        {
          name: "force",
          extension: true,
          kind: "bool",
          usage: "remove the only signer even if it cannot pass on the CA key",
        },
        DRY_RUN_FLAG,
      ],
      load: async () => (await import("./member-remove.ts")).memberRemove,
    },
    {
      use: "update <memberID> [options]",
      completes: ["member"],
      short: "Change the peer URLs of a member",
      flags: [
        {
          name: "peer-urls",
          kind: "string",
          usage: "new peer URLs of the member, comma-separated",
        },
      ],
      load: async () => (await import("./member.ts")).memberUpdate,
    },
    {
      use: "list",
      short: "List members with their IDs and URLs",
      long: `List members with their IDs and URLs.

The default output is one comma-separated line per member: ID, status, name, peer URLs, client URLs, and
whether the member is a learner. A read replica counts as a learner; -o json and -o yaml tell them apart.`,
      flags: [CONSISTENCY_FLAG],
      load: async () => (await import("./member-list.ts")).memberList,
    },
    {
      use: "promote <memberID>",
      completes: ["member"],
      short: "Promote a learner to voter",
      long: "Promote a learner or a read replica to voter. The request fails until the member has caught up with the leader.",
      load: async () => (await import("./member.ts")).memberPromote,
    },
    move,
    okToStop,
    prune,
    replace,
    wait,
  ],
};
