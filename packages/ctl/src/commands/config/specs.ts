/** Definitions of `config`, which sets flags for all members at once. */
import type { CommandSpec } from "../../grammar/command-spec.ts";

const set: CommandSpec = {
  name: "set",
  use: "set <name> <value> [<name> <value> ...]",
  short: "Sets flags for all members at once: all of them, or none",
  long: `Sets flags for all members at once, without a restart: all of them, or none. The values take the place of what the
members were started with, also after a restart. Sizes may have a unit.

Settings: quota-backend-bytes, auto-compaction-mode, auto-compaction-retention, history-retention, history-max-bytes,
max-txn-ops.`,
  example: `  kvorumctl config set quota-backend-bytes 8GiB

  # Keep the history of the last hour
  kvorumctl config set auto-compaction-mode periodic auto-compaction-retention 1h`,
  own: true,
  completes: ["setting"],
  load: async () => (await import("./config.ts")).configSet,
};

const unset: CommandSpec = {
  name: "unset",
  use: "unset <name> [<name> ...]",
  short: "Lets each member go by its own flags again",
  example: `  kvorumctl config unset quota-backend-bytes`,
  own: true,
  completes: ["setting"],
  load: async () => (await import("./config.ts")).configUnset,
};

const list: CommandSpec = {
  name: "list",
  use: "list",
  short: "Lists the values in force, and where they come from",
  long: `Lists the values in force, and where they come from: from the cluster, or from the flags of the members. Names the
members whose flags say something else.`,
  example: `  kvorumctl config list`,
  own: true,
  load: async () => (await import("./list.ts")).configList,
};

export const CONFIG: CommandSpec = {
  name: "config",
  use: "config <subcommand>",
  short: "Sets flags for all members at once",
  long: "Settings that count for all members, in place of their own flags. etcd's servers have none.",
  example: `  kvorumctl config list
  kvorumctl config set quota-backend-bytes 8GiB`,
  group: "Cluster maintenance commands",
  own: true,
  commands: [set, unset, list],
};
