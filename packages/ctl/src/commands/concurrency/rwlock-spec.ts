/** Definitions of `rwlock`. */
import type { CommandSpec } from "../../grammar/command-spec.ts";
import { HOLDER_GRACE, HOLDER_TTL } from "./specs.ts";

const read: CommandSpec = {
  name: "read",
  use: "read <lockname> [exec-command arg1 arg2 ...]",
  short: "Holds a lock together with other readers",
  long: `Waits until nobody writes, and holds the lock while the program runs; without a program, until Ctrl-C. Any number of
readers can hold it at the same time.`,
  example: `  kvorumctl rwlock read config -- ./backup.sh`,
  own: true,
  flags: [HOLDER_TTL, HOLDER_GRACE],
  load: async () => (await import("./rwlock.ts")).rwlockRead,
};

const write: CommandSpec = {
  name: "write",
  use: "write <lockname> [exec-command arg1 arg2 ...]",
  short: "Holds a lock alone",
  long: `Waits until nobody reads or writes, and holds the lock while the program runs; without a program, until Ctrl-C.`,
  example: `  kvorumctl rwlock write config -- ./migrate.sh`,
  own: true,
  flags: [HOLDER_TTL, HOLDER_GRACE],
  load: async () => (await import("./rwlock.ts")).rwlockWrite,
};

export const RWLOCK: CommandSpec = {
  name: "rwlock",
  use: "rwlock <subcommand>",
  short: "Acquires a lock for many readers or one writer",
  long: `A lock that many can hold to read, or one to write. Who comes first gets it first. Programs that use Go's
recipe.RWMutex take part.`,
  example: `  kvorumctl rwlock read config -- ./backup.sh
  kvorumctl rwlock write config -- ./migrate.sh`,
  group: "Concurrency commands",
  own: true,
  commands: [read, write],
};
