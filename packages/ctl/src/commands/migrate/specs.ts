/** The commands that take over an etcd cluster. */
import type { ArgumentRule, CommandDeclaration, FlagSpec } from "../../grammar/command-spec.ts";

const SHADOW_HELP =
  "A shadow member publishes no address, so its client URL must be in --endpoints.";

const YES = {
  name: "yes",
  shorthand: "y",
  kind: "bool",
  usage: "do not ask for confirmation; required without a terminal",
} as const;

const check: CommandDeclaration = {
  use: "check",
  short: "Report whether Kvorum can take over an etcd cluster",
  long: `Run doctor's checks, check etcd's versions and flags, and print the commands that follow. It changes nothing.
The exit status is 7 if something must be fixed first.`,
  example: `  kvorumctl migrate check --endpoints https://10.0.0.1:2379`,
  load: async () => (await import("./check.ts")).migrateCheck,
};

const status: CommandDeclaration = {
  use: "status",
  short: "Show which members run Kvorum, their lag, and what they have verified",
  long: `Show each member's product, how many log entries it lags, and the revision up to which its hash equals etcd's.
Users, roles, leases and members are compared too, which requires the root role.
${SHADOW_HELP}
The exit status is 7 if the migration needs attention.`,
  example: `  kvorumctl migrate status --endpoints https://10.0.0.4:2379`,
  load: async () => (await import("./status.ts")).migrateStatus,
};

const promote: CommandDeclaration = {
  use: "promote",
  short: "Make the shadow member a voter",
  long: `Promote the shadow member, once it has verified its data and its flags match etcd's. Requires the root role.
${SHADOW_HELP}`,
  example: `  kvorumctl migrate promote --endpoints https://10.0.0.4:2379`,
  load: async () => (await import("./shadow.ts")).migratePromote,
};

const removeShadow: CommandDeclaration = {
  use: "remove-shadow",
  short: "Remove the shadow member from the etcd cluster",
  long: `Remove the shadow member, which then exits. Requires the root role.
${SHADOW_HELP}`,
  example: `  kvorumctl migrate remove-shadow --endpoints https://10.0.0.4:2379`,
  load: async () => (await import("./shadow.ts")).migrateRemoveShadow,
};

const noArguments: ArgumentRule = (args) =>
  args.length === 0 ? undefined : "accepts no arguments; name the service with --unit";

const HOST_FLAGS: readonly FlagSpec[] = [
  { name: "unit", kind: "string", default: "etcd", usage: "etcd's systemd service" },
  { name: "dry-run", kind: "bool", usage: "run the checks, and change nothing" },
  {
    name: "cluster-id",
    kind: "string",
    usage: "refuse a service of any other cluster (hexadecimal)",
  },
  {
    name: "member-id",
    kind: "string",
    usage: "refuse a service of any other member (hexadecimal)",
  },
  {
    name: "step",
    kind: "string",
    hidden: true,
    usage: "the step that cluster roll or systemd runs",
  },
  {
    name: "in-use",
    kind: "string",
    hidden: true,
    usage: "auth, alarm, both with a comma, or none",
  },
  {
    name: "timeout",
    kind: "duration",
    unit: "seconds",
    default: 600e9,
    usage: "maximum time to wait for the start, or 0 for no limit; a plain number means seconds",
  },
];

const switchUnit: CommandDeclaration = {
  use: "switch [options]",
  short: "Replace etcd with Kvorum in this host's systemd service",
  long: `Test the conversion with the service's own flags, variables, user and sandbox. Then add a drop-in that runs Kvorum,
and restart the service. If Kvorum exits before it has converted the data, etcd is started again.
systemd finishes the change even if this command is killed or the host reboots.
It requires root, and does not check the quorum: run it through cluster roll, which prepares every host first.`,
  example: `  kvorumctl cluster exec -- ssh {host} sudo kvorumctl migrate switch --dry-run
  kvorumctl cluster roll -- ssh {host} sudo kvorumctl migrate switch`,
  flags: [
    ...HOST_FLAGS,
    {
      name: "all-at-once",
      kind: "bool",
      usage: "convert only once etcd has stopped on all members; for cluster roll --all-at-once",
    },
  ],
  argumentRule: noArguments,
  load: async () => (await import("./systemd/switch.ts")).migrateSwitch,
};

const revert: CommandDeclaration = {
  use: "revert [options]",
  short: "Put etcd back in this host's systemd service",
  long: `Stop the member, convert its data back, remove Kvorum's drop-in, and start etcd as the same member. The migration
must not be finalized. It requires root, and does not check the quorum: run it through cluster roll.`,
  example: `  kvorumctl cluster roll -- ssh {host} sudo kvorumctl migrate revert`,
  flags: [
    ...HOST_FLAGS,
    {
      name: "all-at-once",
      kind: "bool",
      usage: "confirm that all members go back together; cluster roll --all-at-once adds it",
    },
  ],
  argumentRule: noArguments,
  load: async () => (await import("./systemd/switch.ts")).migrateRevert,
};

const finalize: CommandDeclaration = {
  use: "finalize [options]",
  short: "End the migration, and enable the features that etcd lacks",
  long: `End the migration once all members run Kvorum and have the same data. Afterward no etcd member can join, and the
only way back is a snapshot. Requires the root role.`,
  example: `  kvorumctl migrate finalize --yes`,
  flags: [YES],
  load: async () => (await import("./finalize.ts")).migrateFinalize,
};

const cleanup: CommandDeclaration = {
  use: "cleanup [options]",
  short: "Delete the files that the members have kept from etcd",
  long: `Delete etcd's database and log on every converted member, once the migration is finalized. They hold all values
from the time of the conversion, so history purge --erase fails while they exist. Requires the root role.`,
  example: `  kvorumctl migrate cleanup --yes`,
  flags: [YES],
  load: async () => (await import("./cleanup.ts")).migrateCleanup,
};

export const migrate: CommandDeclaration = {
  use: "migrate <subcommand>",
  short: "Take over a running etcd cluster",
  long: `Take over an etcd cluster of release 3.4 or later in place. Until the migration is finalized, its members can go
back to etcd.`,
  example: `  kvorumctl migrate check
  kvorumctl migrate status
  kvorumctl migrate finalize`,
  group: "Cluster maintenance commands",
  extension: true,
  commands: [check, switchUnit, revert, status, promote, removeShadow, finalize, cleanup],
};
