/** Definition of `cluster rescue`, for a cluster that has lost its quorum. */
import type { CommandSpec } from "../../grammar/command-spec.ts";

const group = "Cluster maintenance commands";

const rescue: CommandSpec = {
  name: "rescue",
  use: "rescue [options] <data directory>... | <endpoint>...",
  short: "Goes on with the newest data after most members are lost",
  long: `For a cluster that has lost most of its members for good, and therefore accepts no writes. Compares what is left, and
makes a cluster of one of the member with the newest data. That member keeps all its data, and then takes new members.

Name the data directories of all members that are left; none of them may run. Nothing is written before you agree. If
members still run, name their endpoints: the command then shows which one is the newest, and what to run on its
machine.

An interrupted rescue can be run again.`,
  example: `  # Compare the directories, then go on with the newest
  kvorumctl cluster rescue --dry-run /var/lib/kvorum/m1 /mnt/old-disk/m2
  kvorumctl cluster rescue /var/lib/kvorum/m1 /mnt/old-disk/m2

  # Which of the members that still run is the newest?
  kvorumctl cluster rescue 10.0.0.1:2379 10.0.0.2:2379`,
  own: true,
  flags: [
    { name: "yes", kind: "bool", usage: "do not ask, for scripts" },
    { name: "dry-run", kind: "bool", usage: "only show what is left" },
    {
      name: "wal-dir",
      kind: "string",
      usage: "the member's --wal-dir, if it had one; for a single data directory",
    },
  ],
  load: async () => (await import("./rescue/rescue.ts")).clusterRescue,
};

export const RESCUE_COMMANDS: readonly CommandSpec[] = [
  {
    name: "cluster",
    use: "cluster <subcommand>",
    short: "Goes on after most members are lost. Use `kvorumctl cluster --help` to see subcommands",
    long: "Commands for the cluster as a whole",
    example: "  kvorumctl cluster rescue --dry-run /var/lib/kvorum/m1 /mnt/old-disk/m2",
    group,
    own: true,
    commands: [rescue],
  },
];
