import type { CommandSpec } from "../../grammar/command-spec.ts";

export const prune: CommandSpec = {
  name: "prune",
  use: "prune --from <members> --to <members> [options]",
  short: "Remove the members that a new member list no longer has",
  long: `Scale a cluster down: remove the members that are in --from but not in --to, one at a time and the leader last.
Run it before stopping them. It waits until the voters that remain have a quorum, and is safe to rerun.

Both lists are comma-separated names, or NAME=PEER_URL as in --initial-cluster. Members in neither list stay.
If --to has every name in --from, the command succeeds without contacting the cluster.`,
  example: `  # Go from five members to three
  kvorumctl member prune --from m1,m2,m3,m4,m5 --to m1,m2,m3`,
  extension: true,
  flags: [
    { name: "from", kind: "string", usage: "the old member list" },
    { name: "to", kind: "string", usage: "the new member list" },
    { name: "dry-run", kind: "bool", usage: "show the members without removing them" },
    {
      name: "timeout",
      kind: "duration",
      unit: "seconds",
      default: 120e9,
      usage: "maximum time to wait, or 0 for no limit; a plain number means seconds",
    },
  ],
  load: async () => (await import("./member-prune.ts")).memberPrune,
};
