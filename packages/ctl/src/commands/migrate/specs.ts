/** The commands that take over an etcd cluster. */
import type { CommandSpec } from "../../grammar/command-spec.ts";

const SHADOW_HELP =
  "A shadow member publishes no address, so its client URL must be in --endpoints.";

const YES = {
  name: "yes",
  kind: "bool",
  usage: "do not ask for confirmation; required without a terminal",
} as const;

const check: CommandSpec = {
  name: "check",
  use: "check",
  short: "Report whether Kvorum can take over an etcd cluster",
  long: `Run doctor's checks, check etcd's versions and flags, and print the commands that follow. It changes nothing.
The exit status is 7 if something must be fixed first.`,
  example: `  kvorumctl migrate check --endpoints https://10.0.0.1:2379`,
  load: async () => (await import("./check.ts")).migrateCheck,
};

const status: CommandSpec = {
  name: "status",
  use: "status",
  short: "Show which members run Kvorum, their lag, and what they have verified",
  long: `Show each member's product, how many log entries it lags, and the revision up to which its hash equals etcd's.
Users, roles, leases and members are compared too, which requires the root role.
${SHADOW_HELP}
The exit status is 7 if the migration needs attention.`,
  example: `  kvorumctl migrate status --endpoints https://10.0.0.4:2379`,
  load: async () => (await import("./status.ts")).migrateStatus,
};

const promote: CommandSpec = {
  name: "promote",
  use: "promote",
  short: "Make the shadow member a voter",
  long: `Promote the shadow member, once it has verified its data and its flags match etcd's. Requires the root role.
${SHADOW_HELP}`,
  example: `  kvorumctl migrate promote --endpoints https://10.0.0.4:2379`,
  load: async () => (await import("./shadow.ts")).migratePromote,
};

const removeShadow: CommandSpec = {
  name: "remove-shadow",
  use: "remove-shadow",
  short: "Remove the shadow member from the etcd cluster",
  long: `Remove the shadow member, which then exits. Requires the root role.
${SHADOW_HELP}`,
  example: `  kvorumctl migrate remove-shadow --endpoints https://10.0.0.4:2379`,
  load: async () => (await import("./shadow.ts")).migrateRemoveShadow,
};

const finalize: CommandSpec = {
  name: "finalize",
  use: "finalize [options]",
  short: "End the migration, and enable the features that etcd lacks",
  long: `End the migration once all members run Kvorum and have the same data. Afterward no etcd member can join, and the
only way back is a snapshot. Requires the root role.`,
  example: `  kvorumctl migrate finalize --yes`,
  flags: [YES],
  load: async () => (await import("./finalize.ts")).migrateFinalize,
};

const cleanup: CommandSpec = {
  name: "cleanup",
  use: "cleanup [options]",
  short: "Delete the files that the members have kept from etcd",
  long: `Delete etcd's database and log on every converted member, once the migration is finalized. They hold all values
from the time of the conversion, so history purge --erase fails while they exist. Requires the root role.`,
  example: `  kvorumctl migrate cleanup --yes`,
  flags: [YES],
  load: async () => (await import("./cleanup.ts")).migrateCleanup,
};

export const migrate: CommandSpec = {
  name: "migrate",
  use: "migrate <subcommand>",
  short: "Take over a running etcd cluster",
  long: `Take over a running etcd 3.5, 3.6 or 3.7 cluster, one member at a time. Until the migration is finalized, etcd
members can replace Kvorum members again.`,
  example: `  kvorumctl migrate check
  kvorumctl migrate status
  kvorumctl migrate finalize`,
  group: "Cluster maintenance commands",
  extension: true,
  commands: [check, status, promote, removeShadow, finalize, cleanup],
};
