/** Definitions of `group` and its subcommands. */
import type { CommandSpec } from "../../grammar/command-spec.ts";
import { HOLDER_TTL } from "./specs.ts";

const members: CommandSpec = {
  name: "members",
  use: "members [options] <group>",
  completes: ["key"],
  short: "Lists the members of a group",
  long: "Lists the members of a group with their values, in the order in which they joined.",
  example: `  kvorumctl group members web

  # Who comes and goes, until Ctrl-C
  kvorumctl group members web --watch`,
  flags: [
    { name: "watch", kind: "bool", usage: "also print who joins, leaves or has a new value" },
  ],
  load: async () => (await import("./group-members.ts")).groupMembers,
};

const join: CommandSpec = {
  name: "join",
  use: "join [options] <group>/<member> [value] [-- program arg1 arg2 ...]",
  short: "Joins a group while a program runs",
  long: `Joins a group while the program runs, or until Ctrl-C. If the connection is lost for longer than the time to live,
the member joins again as soon as the cluster answers. Names are unique: a second member of the same name waits until the
first one is gone.

The program finds its name in $ETCD_MEMBER_NAME and its key in $ETCD_MEMBER_KEY.`,
  example: `  # Others find the server as long as it runs
  kvorumctl group join web/host-a 10.0.0.1:8080 -- ./server

  # worker-0000000001, worker-0000000002, …
  kvorumctl group join --sequential jobs/worker -- ./worker.sh`,
  flags: [
    { ...HOLDER_TTL, usage: "seconds until the member is gone if this machine dies" },
    {
      name: "sequential",
      kind: "bool",
      usage: "add a number to the name, which nobody else ever gets",
    },
  ],
  load: async () => (await import("./group-join.ts")).groupJoin,
};

export const GROUP: CommandSpec = {
  name: "group",
  use: "group <subcommand>",
  short: "Commands for groups whose members come and go",
  example: `  kvorumctl group join web/host-a 10.0.0.1:8080 -- ./server
  kvorumctl group members web`,
  group: "Concurrency commands",
  own: true,
  commands: [join, members],
};
