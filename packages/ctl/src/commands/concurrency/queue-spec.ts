/** Definitions of `queue`. */
import type { CommandSpec } from "../../grammar/command-spec.ts";
import { HOLDER_GRACE, HOLDER_TTL } from "./specs.ts";

const add: CommandSpec = {
  name: "add",
  use: "add [options] <name> [value] (the value can also be given from stdin)",
  short: "Adds an item to a queue",
  long: `Adds an item to a queue, at its end or by its priority. Give all items of a queue a priority, or none.`,
  example: `  kvorumctl queue add mails 'Dear Ada'

  # The content of a file, before all items with a higher number
  kvorumctl queue add jobs --priority 10 < job.json`,
  own: true,
  flags: [
    {
      name: "priority",
      kind: "int",
      usage: "0 to 65535; the lowest number is taken first",
    },
  ],
  load: async () => (await import("./queue.ts")).queueAdd,
};

const take: CommandSpec = {
  name: "take",
  use: "take [options] <name> [exec-command arg1 arg2 ...]",
  short: "Takes the next item from a queue",
  long: `Waits for an item, takes it from the queue and prints its value. Each item goes to one taker.

With a program, the value is the program's standard input, and the item is removed only if the program succeeds. If
it fails or this machine dies, the next taker gets the item. A machine that is cut off from the cluster ends the
program before another taker can get the item.`,
  example: `  kvorumctl queue take mails

  # Work off one item, and lose none
  kvorumctl queue take jobs -- ./work.sh

  # Work until the queue is empty
  while kvorumctl queue take jobs --no-wait -- ./work.sh; do :; done`,
  own: true,
  flags: [
    { name: "no-wait", kind: "bool", usage: "fail if the queue is empty" },
    HOLDER_TTL,
    HOLDER_GRACE,
  ],
  load: async () => (await import("./queue.ts")).queueTake,
};

export const QUEUE: CommandSpec = {
  name: "queue",
  use: "queue <subcommand>",
  short: "Adds items to a queue, or takes them",
  long: `A queue that many machines can fill and empty. Programs that use Go's recipe.Queue and recipe.PriorityQueue take
part.`,
  example: `  kvorumctl queue add jobs 'resize cat.png'
  kvorumctl queue take jobs -- ./work.sh`,
  group: "Concurrency commands",
  own: true,
  commands: [add, take],
};
