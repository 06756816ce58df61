import type { CommandDeclaration } from "../../grammar/command-spec.ts";

const set: CommandDeclaration = {
  use: "set <name> <value> [<name> <value> ...]",
  short: "Set cluster-wide settings atomically",
  long: `Set one or more cluster-wide settings atomically, without a restart. The values override each member's own
flags and persist across restarts. Sizes accept a unit.

Settings: quota-backend-bytes, auto-compaction-mode, auto-compaction-retention, history-retention,
history-max-bytes, max-txn-ops, early-compaction-keep.

Continuous backup: backup-to, backup-recipients, backup-retention, backup-retention-count,
backup-snapshot-interval, backup-upload-interval. The first two accept "none". A location is tested before
it is set. Each member uses its own credentials, and a restored cluster does not inherit these settings.`,
  example: `  kvorumctl config set quota-backend-bytes 8GiB

  # Compact revisions that are older than one hour
  kvorumctl config set auto-compaction-mode periodic auto-compaction-retention 1h

  # Turn continuous backup on, and off
  kvorumctl config set backup-to s3://backups/prod backup-retention 7d
  kvorumctl config set backup-to none`,
  completes: ["setting"],
  load: async () => (await import("./config.ts")).configSet,
};

const unset: CommandDeclaration = {
  use: "unset <name> [<name> ...]",
  short: "Remove cluster-wide settings, so that each member's own flags apply",
  example: `  kvorumctl config unset quota-backend-bytes`,
  completes: ["setting"],
  load: async () => (await import("./config.ts")).configUnset,
};

const list: CommandDeclaration = {
  use: "list",
  short: "List effective settings and their sources",
  long: `List the effective value of each setting and its source: the cluster or the members' flags. Members whose
flags differ are named.`,
  example: `  kvorumctl config list`,
  load: async () => (await import("./list.ts")).configList,
};

export const config: CommandDeclaration = {
  use: "config <subcommand>",
  short: "Manage cluster-wide settings",
  long: "Manage cluster-wide settings, which override the members' own flags. Not supported by etcd servers.",
  example: `  kvorumctl config list
  kvorumctl config set quota-backend-bytes 8GiB`,
  group: "Cluster maintenance commands",
  extension: true,
  commands: [set, unset, list],
};
