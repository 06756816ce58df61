/** Definition of `history purge`. */
import type { CommandSpec } from "../../grammar/command-spec.ts";

export const HISTORY_PURGE: CommandSpec = {
  name: "purge",
  use: "purge <prefix>",
  completes: ["key"],
  short: "Removes the past of all keys with a prefix for good",
  long: `Removes replaced and deleted versions of all keys with a prefix, on all members and for good. The present values
stay. At a terminal, it asks first. etcd's servers cannot do this.`,
  example: `  # A password was stored by mistake, and has been replaced
  kvorumctl history purge /app/db/password`,
  own: true,
  load: async () => (await import("../history-purge.ts")).historyPurge,
};
