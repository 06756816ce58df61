/** Definition of `history purge`. */
import type { CommandSpec } from "../../grammar/command-spec.ts";

export const HISTORY_PURGE: CommandSpec = {
  name: "purge",
  use: "purge [options] <key or prefix>",
  completes: ["key"],
  short: "Removes the past of a key, or of all keys with a prefix, for good",
  long: `Removes replaced and deleted versions from the history, on all members and for good. The present values stay. At a
terminal, it asks first. etcd's servers cannot do this.

Without --exact and --prefix, the name of a known key means that key only. Any other name is a prefix, and so is a name
that ends in "/".

etcd's API serves the old values until a compaction, and they stay in the members' files. --erase compacts the store
if necessary, and succeeds only when the values are gone from the files of every member. Each member rewrites its whole
store for that. It needs the role root, and is safe to run again. Backups and exports are never changed.`,
  example: `  # A password was stored by mistake, and has been replaced
  kvorumctl history purge --exact /app/db/password --erase

  # What would go?
  kvorumctl history purge --prefix /app/secrets/ --dry-run`,
  own: true,
  flags: [
    { name: "exact", kind: "bool", usage: "only the key with exactly this name" },
    { name: "prefix", kind: "bool", usage: "all keys that begin with the given one" },
    {
      name: "erase",
      kind: "bool",
      usage: "also compact, and wait until the values are gone from every member's files",
    },
    { name: "dry-run", kind: "bool", usage: "only list the keys and count their old versions" },
    { name: "yes", shorthand: "y", kind: "bool", usage: "do not ask for confirmation" },
  ],
  load: async () => (await import("./purge.ts")).historyPurge,
};
