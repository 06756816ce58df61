/** Definitions of `barrier`. */
import type { CommandSpec } from "../../grammar/command-spec.ts";
import { HOLDER_GRACE, HOLDER_TTL } from "./specs.ts";

const hold: CommandSpec = {
  name: "hold",
  use: "hold <name>",
  completes: ["key"],
  short: "Makes others wait at the barrier",
  long: `Makes all wait that come to the barrier, until somebody releases it. It also stays after this command has ended.`,
  example: `  kvorumctl barrier hold maintenance`,
  own: true,
  load: async () => (await import("./barrier.ts")).barrierHold,
};

const release: CommandSpec = {
  name: "release",
  use: "release <name>",
  completes: ["key"],
  short: "Lets all go on that wait at the barrier",
  example: `  kvorumctl barrier release maintenance`,
  own: true,
  load: async () => (await import("./barrier.ts")).barrierRelease,
};

const wait: CommandSpec = {
  name: "wait",
  use: "wait <name>",
  completes: ["key"],
  short: "Waits until the barrier is released",
  long: `Waits until the barrier is released. Ends at once if nobody holds it.`,
  example: `  kvorumctl barrier wait maintenance && ./start.sh`,
  own: true,
  load: async () => (await import("./barrier.ts")).barrierWait,
};

const enter: CommandSpec = {
  name: "enter",
  use: "enter <name> <count> [exec-command arg1 arg2 ...]",
  short: "Begins and ends together with others",
  long: `Waits until as many have entered as the count says, runs the program, and waits until all others are done, too.
Without a program, it only makes them meet. Whoever dies is not waited for longer than --ttl. A machine that is cut off
ends the program before the others go on.`,
  example: `  # On three machines: none begins before the others, and none goes on before them
  kvorumctl barrier enter load-test 3 -- ./load.sh`,
  own: true,
  flags: [HOLDER_TTL, HOLDER_GRACE],
  load: async () => (await import("./barrier.ts")).barrierEnter,
};

export const BARRIER: CommandSpec = {
  name: "barrier",
  use: "barrier <subcommand>",
  short: "Makes processes wait for a signal, or for each other",
  long: `Makes processes wait until somebody releases them (hold, wait, release), or until all are there (enter). Programs that
use Go's recipe.Barrier and recipe.DoubleBarrier take part.`,
  example: `  kvorumctl barrier hold maintenance
  kvorumctl barrier wait maintenance && ./start.sh
  kvorumctl barrier enter load-test 3 -- ./load.sh`,
  group: "Concurrency commands",
  own: true,
  commands: [hold, release, wait, enter],
};
