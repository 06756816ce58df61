/** Definitions of `status` and `doctor`, which say what is wrong with a cluster. */
import type { CommandSpec } from "../../grammar/command-spec.ts";

const group = "Cluster maintenance commands";

const status: CommandSpec = {
  name: "status",
  use: "status [options]",
  short: "Shows how all members are, and what needs attention",
  long: `Shows a line for each member of the cluster, whether it answers or not, and below them what needs attention, with
the commands that mend it. One endpoint that works is enough to find the members.

The exit status is 0 if all is well, and 7 if something needs attention.`,
  example: `  kvorumctl status

  # Stay, and follow what changes; q quits
  kvorumctl status --watch

  # For scripts
  kvorumctl status -w json`,
  group,
  own: true,
  flags: [{ name: "watch", kind: "bool", usage: "stay, and show the state every 2 seconds" }],
  load: async () => (await import("./status.ts")).status,
};

const doctor: CommandSpec = {
  name: "doctor",
  use: "doctor [options]",
  short: "Looks for the causes of trouble, present and coming",
  long: `Asks all members for more than status does, and says what is wrong, where, how bad it is, and what to do. It changes
nothing. To compare the members' data, each of them reads all of it once.

Checks that cannot be made are named, with the reason. With users, give it one with the role root.

The exit status is 0 if all is well, and 7 if something needs attention.`,
  example: `  kvorumctl doctor

  # Every night, from cron, which sends a mail if something is found
  kvorumctl doctor >/tmp/doctor || cat /tmp/doctor

  # Without the check for open ports, on a network that is trusted
  kvorumctl doctor --skip access

  # For scripts
  kvorumctl doctor -w json | jq -r '.findings[].problem'`,
  group,
  own: true,
  flags: [
    { name: "skip", kind: "strings", usage: "names of checks to leave out, as -w json shows them" },
  ],
  load: async () => (await import("./doctor.ts")).doctor,
};

export const HEALTH_COMMANDS: readonly CommandSpec[] = [status, doctor];
