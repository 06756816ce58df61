/** Definitions of `lock` and `elect`. */
import type { CommandSpec, FlagSpec } from "../../grammar/command-spec.ts";

const group = "Concurrency commands";
const TTL_SECONDS = 10;
const GRACE_SECONDS = 5;

/** For commands of our own that hold something. */
export const HOLDER_TTL: FlagSpec = {
  name: "ttl",
  kind: "int",
  unit: "seconds",
  default: TTL_SECONDS,
  usage: "seconds that others wait if this process dies",
};

/** For commands of our own that end a program when they no longer hold what it needs. */
export const HOLDER_GRACE: FlagSpec = {
  name: "grace",
  kind: "int",
  unit: "seconds",
  default: GRACE_SECONDS,
  usage: "seconds that the program may take to end; others wait so much longer",
};

const elect: CommandSpec = {
  name: "elect",
  use: "elect <election-name> [proposal]",
  short: "Observes and participates in leader election",
  group,
  flags: [{ name: "listen", shorthand: "l", kind: "bool", usage: "observation mode" }],
  load: async () => (await import("./elect.ts")).elect,
};

const lock: CommandSpec = {
  name: "lock",
  use: "lock <lockname> [exec-command arg1 arg2 ...]",
  short: "Acquires a named lock",
  group,
  flags: [
    {
      name: "ttl",
      kind: "int",
      unit: "seconds",
      default: TTL_SECONDS,
      usage: "timeout for session",
    },
    {
      name: "grace",
      kind: "int",
      unit: "seconds",
      usage:
        "end the program within so many seconds when the lock is lost; others wait so much longer",
      own: true,
    },
  ],
  load: async () => (await import("./lock.ts")).lock,
};

export const CONCURRENCY_COMMANDS: Readonly<Record<"elect" | "lock", CommandSpec>> = {
  elect,
  lock,
};
