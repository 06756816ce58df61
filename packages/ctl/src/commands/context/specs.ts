import type { CommandDeclaration } from "../../grammar/command-spec.ts";

const add: CommandDeclaration = {
  use: "add [options] <name>",
  short: "Save endpoints, certificates and a user as a named context",
  long: `Save the connection flags and ETCDCTL_* variables of this invocation as a named context. An existing context
with that name is replaced, but stays read-only unless you pass --read-only=false.

A password is saved only if you supply one, in a file that only you can read. Otherwise commands prompt for it.`,
  example: `  kvorumctl context add test --endpoints=10.0.0.9:2379

  # Require --allow-changes for writes to this cluster
  kvorumctl context add prod --read-only --endpoints=https://10.0.0.1:2379,https://10.0.0.2:2379 --cacert=ca.pem --user=ops`,
  flags: [
    { name: "read-only", kind: "bool", usage: "reject writes unless --allow-changes is passed" },
  ],
  load: async () => (await import("./context.ts")).contextAdd,
};

const use: CommandDeclaration = {
  use: "use <name>",
  short: "Set the current context",
  example: `  kvorumctl context use prod

  # Unset the current context
  kvorumctl context use --none`,
  completes: ["context"],
  flags: [{ name: "none", kind: "bool", usage: "unset the current context" }],
  load: async () => (await import("./context.ts")).contextUse,
};

const list: CommandDeclaration = {
  use: "list",
  short: "List contexts, marking the current one with *",
  example: `  kvorumctl context list`,
  load: async () => (await import("./context.ts")).contextList,
};

const show: CommandDeclaration = {
  use: "show [name]",
  short: "Show the settings of a context, with passwords hidden",
  example: `  # Show the current context
  kvorumctl context show

  kvorumctl context show prod`,
  completes: ["context"],
  load: async () => (await import("./context.ts")).contextShow,
};

const remove: CommandDeclaration = {
  use: "remove <name>",
  short: "Delete a context",
  example: `  kvorumctl context remove test`,
  completes: ["context"],
  load: async () => (await import("./context.ts")).contextRemove,
};

export const context: CommandDeclaration = {
  use: "context <subcommand>",
  short: "Manage saved cluster endpoints and credentials",
  long: `Manage saved cluster endpoints and credentials.

A context is a named set of endpoints, certificates and a user. Commands use the context selected by
--context or $KVORUMCTL_CONTEXT, or else the current context.

Flags and ETCDCTL_* variables override a context's settings. If they name endpoints that it does not list:
  - With --context or $KVORUMCTL_CONTEXT, the endpoints must belong to that context's cluster.
  - Otherwise the current context is ignored, but a read-only one still blocks writes to its cluster.

Contexts are stored in $KVORUMCTL_CONTEXTS, or in kvorumctl/contexts.json under $XDG_CONFIG_HOME or ~/.config.`,
  example: `  kvorumctl context add prod --endpoints=10.0.0.1:2379 --user=ops --read-only
  kvorumctl context use prod
  kvorumctl get /app/name

  # Use another context for one command
  kvorumctl get /app/name --context=test`,
  group: "Utility commands",
  extension: true,
  commands: [add, use, list, show, remove],
};
