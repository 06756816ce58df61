import type { CommandDeclaration, FlagSpec } from "../../../grammar/command-spec.ts";

const TIMEOUT_FLAG: FlagSpec = {
  name: "timeout",
  kind: "duration",
  unit: "seconds",
  default: 300e9,
  usage: "maximum time for each wait, or 0 for no limit; a plain number means seconds",
};

const SKIP_FLAG: FlagSpec = {
  name: "skip",
  kind: "strings",
  usage: "checks of status to ignore, comma-separated; the quorum is always checked",
};

const PLACEHOLDERS = `{name}, {host} and {id} are replaced within the arguments, and are set as KVORUM_MEMBER_NAME, KVORUM_MEMBER_HOST and
KVORUM_MEMBER_ID. {host} is the host of the member's first peer URL, or of its endpoint if only that is not loopback.
An IPv6 address has no brackets. A value that could be read as an option or as shell syntax is refused. The command runs
on this host, without a shell and without stdin.`;

export const okToStop: CommandDeclaration = {
  use: "ok-to-stop <member>... [options]",
  completes: ["member"],
  short: "Check that the cluster keeps its quorum without these members",
  long: `Exit with 0 only if the other voters are a quorum that is healthy, caught up and mutually connected. Otherwise name
what is in the way, and exit with 7. The command uses the checks of status, and also works on etcd.

Problems of the given members do not count, so one that is down may be stopped if the rest is a quorum. The answer
reserves nothing: to keep two operators from stopping members at once, use "cluster roll". During a roll, the command
agrees only for the member whose turn it is.

--quorum-only suits a hook that delays a stop, such as a pod's preStop. It ignores alarms and the other checks, and also
agrees if the cluster has fewer than three voters or, with --wait, once the given members have served no read for 10s
or every running voter waits to stop.`,
  example: `  # Wait until m3 can be spared, then reboot its host
  kvorumctl member ok-to-stop m3 --wait && ssh m3 sudo reboot`,
  extension: true,
  flags: [
    { name: "wait", kind: "bool", usage: "wait until the members can be stopped" },
    { name: "quorum-only", kind: "bool", usage: "object only while waiting preserves a quorum" },
    { ...TIMEOUT_FLAG, usage: "limit for --wait, or 0 for none; a plain number means seconds" },
    SKIP_FLAG,
  ],
  load: async () => (await import("../member-ok-to-stop.ts")).memberOkToStop,
};

export const roll: CommandDeclaration = {
  use: "roll [options] -- <command> [args...]",
  short: "Restart the members one at a time with your command",
  long: `Run a command that restarts a member, once for each member of a Kvorum or etcd cluster. Members that are down come
first, and the leader last, after it has handed over its leadership. Before each member, the roll waits until
"member ok-to-stop" agrees. Afterward it waits until the member runs a new process, has caught up and stays healthy.

The roll stops at the first failure, which includes a command that restarts nothing within 30s, or within an explicit
--timeout. Run the same command on the same host within an hour to resume. Two rolls cannot overlap.

${PLACEHOLDERS}`,
  example: `  # Restart every member
  kvorumctl cluster roll -- ssh {host} sudo systemctl restart kvorum

  # Show the order and the commands
  kvorumctl cluster roll --dry-run -- docker restart {name}`,
  extension: true,
  flags: [
    { name: "dry-run", kind: "bool", usage: "show the commands in order without running them" },
    {
      name: "all-at-once",
      kind: "bool",
      usage: "run the command for all members concurrently, which interrupts the service",
    },
    {
      name: "allow-downtime",
      kind: "bool",
      usage: "skip the confirmation prompt for --all-at-once, or for fewer than three voters",
    },
    {
      name: "start-over",
      kind: "bool",
      usage: "also repeat the members that an interrupted roll has done",
    },
    {
      name: "settle",
      kind: "duration",
      unit: "seconds",
      default: 5e9,
      usage: "how long a restarted member must stay healthy",
    },
    TIMEOUT_FLAG,
    SKIP_FLAG,
  ],
  load: async () => (await import("./cluster-roll.ts")).clusterRoll,
};

export const exec: CommandDeclaration = {
  use: "exec [options] -- <command> [args...]",
  short: "Run your command once for each member",
  long: `Run a command once for each member, one after another, and continue after a failure. Exit with 0 only if it succeeded
for all. Nothing protects the quorum, so use "cluster roll" for a command that stops a member.

${PLACEHOLDERS}`,
  example: `  # Install a release on every host
  kvorumctl cluster exec -- ssh {host} sudo npm install -g ./kvorum.tgz`,
  extension: true,
  flags: [{ name: "dry-run", kind: "bool", usage: "show the commands without running them" }],
  load: async () => (await import("./cluster-exec.ts")).clusterExec,
};
