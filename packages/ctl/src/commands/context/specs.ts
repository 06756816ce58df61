/** Definitions of `context`, which keeps how to reach clusters. */
import type { CommandSpec } from "../../grammar/command-spec.ts";

const add: CommandSpec = {
  name: "add",
  use: "add [options] <name>",
  short: "Keeps the given endpoints, certificates and user under a name",
  long: `Keeps where a cluster is and who asks it: the flags and ETCDCTL_* variables of this command. A context with the same
name is replaced, but stays read-only unless --read-only=false is given.

A password is kept only if it is given, in a file that nobody else can read. Without it, commands ask.`,
  example: `  kvorumctl context add test --endpoints=10.0.0.9:2379

  # Changes of this cluster will need --allow-changes
  kvorumctl context add prod --read-only --endpoints=https://10.0.0.1:2379,https://10.0.0.2:2379 --cacert=ca.pem --user=ops`,
  own: true,
  flags: [
    { name: "read-only", kind: "bool", usage: "refuse changes that come without --allow-changes" },
  ],
  load: async () => (await import("./context.ts")).contextAdd,
};

const use: CommandSpec = {
  name: "use",
  use: "use <name>",
  short: "Chooses the context of commands that name no other cluster",
  example: `  kvorumctl context use prod

  # None any more
  kvorumctl context use --none`,
  own: true,
  completes: ["context"],
  flags: [{ name: "none", kind: "bool", usage: "use no context" }],
  load: async () => (await import("./context.ts")).contextUse,
};

const list: CommandSpec = {
  name: "list",
  use: "list",
  short: "Lists the contexts; a star marks the one in use",
  example: `  kvorumctl context list`,
  own: true,
  load: async () => (await import("./context.ts")).contextList,
};

const show: CommandSpec = {
  name: "show",
  use: "show [name]",
  short: "Shows what a context holds, without passwords",
  example: `  # The one in use
  kvorumctl context show

  kvorumctl context show prod`,
  own: true,
  completes: ["context"],
  load: async () => (await import("./context.ts")).contextShow,
};

const remove: CommandSpec = {
  name: "remove",
  use: "remove <name>",
  short: "Forgets a context",
  example: `  kvorumctl context remove test`,
  own: true,
  completes: ["context"],
  load: async () => (await import("./context.ts")).contextRemove,
};

export const CONTEXT: CommandSpec = {
  name: "context",
  use: "context <subcommand>",
  short: "Keeps where clusters are, and who asks them",
  long: `A context has a name, and holds the endpoints, certificates and user of a cluster. Commands take them from the context in
use, or from the one that --context or $KVORUMCTL_CONTEXT names.

Flags and ETCDCTL_* variables win over a context. If they name other endpoints than its own, the context in use does
not count, except that a read-only one still protects its cluster, which it knows by its id. A context that is named
goes only with endpoints of its own cluster.

The file is $KVORUMCTL_CONTEXTS, or kvorumctl/contexts.json below $XDG_CONFIG_HOME or ~/.config.`,
  example: `  kvorumctl context add prod --endpoints=10.0.0.1:2379 --user=ops --read-only
  kvorumctl context use prod
  kvorumctl get /app/name

  # Another one, for this command
  kvorumctl get /app/name --context=test`,
  group: "Utility commands",
  own: true,
  commands: [add, use, list, show, remove],
};
