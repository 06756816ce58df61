/** Definition of `lead`. */
import type { CommandSpec } from "../../grammar/command-spec.ts";
import { HOLDER_GRACE, HOLDER_TTL } from "./specs.ts";

export const LEAD: CommandSpec = {
  name: "lead",
  use: "lead [options] <election-name> -- <program> [arg1 arg2 ...]",
  short: "Runs a program on the one machine that leads",
  long: `Waits until this machine leads, runs the program, and ends it as soon as the lead is lost: with SIGTERM, and after
the grace period with SIGKILL. What the program has started ends with it. A signal to kvorumctl ends the program, too.

A machine that is cut off from the cluster ends the program before another machine can lead. Only a leader whose key
is deleted by hand still runs it for a moment when the next one begins.

Everybody who competes by \`elect\`, or by the client library of etcd or Kvorum, takes part. The program finds the
leader's key in $ETCD_LEADER_KEY, and in $ETCD_LEADER_REV the revision at which it was created.`,
  example: `  # One of several machines runs it; another takes over when that one fails
  kvorumctl lead scheduler --again -- ./scheduler

  # Who leads?
  kvorumctl elect --listen scheduler`,
  group: "Concurrency commands",
  own: true,
  flags: [
    HOLDER_TTL,
    HOLDER_GRACE,
    { name: "again", kind: "bool", usage: "compete again after the lead is lost" },
    {
      name: "value",
      kind: "string",
      usage: "what others see of the leader (default: the host name)",
    },
  ],
  load: async () => (await import("./lead.ts")).lead,
};
