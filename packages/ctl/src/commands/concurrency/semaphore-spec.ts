/** Definition of `semaphore`. */
import type { CommandSpec } from "../../grammar/command-spec.ts";
import { HOLDER_GRACE, HOLDER_TTL } from "./specs.ts";

export const SEMAPHORE: CommandSpec = {
  name: "semaphore",
  use: "semaphore <name> <limit> [program arg1 arg2 ...]",
  short: "Acquires a lock that several may hold",
  long: `Acquires a lock that as many as the limit may hold at a time, in the order of their arrival. It is held while the
program runs, or until Ctrl-C. If it is lost, the program ends before somebody else can have its place.

The program finds the key in $ETCD_LOCK_KEY, and in $ETCD_LOCK_REV the revision at which its turn came.`,
  example: `  # At most three machines at a time run it
  kvorumctl semaphore downloads 3 -- ./fetch.sh`,
  group: "Concurrency commands",
  own: true,
  flags: [HOLDER_TTL, HOLDER_GRACE],
  load: async () => (await import("./semaphore.ts")).semaphore,
};
