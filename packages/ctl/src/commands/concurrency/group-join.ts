/** `group join`: holds a group membership while a program runs, or until interrupted. */
import { Group, type Membership } from "@kvorum/client";
import { fromBytes, toBytes } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, CtlError } from "../../ctl-error.ts";
import { runProgram } from "../../io/run-program.ts";
import { type SignalTrap, trapSignals } from "../../io/signals.ts";

interface Arguments {
  readonly group: string;
  readonly member: string;
  readonly value: string;
  readonly program: readonly string[];
}

function parseArguments({ args, dashIndex = args.length }: CommandContext): Arguments {
  const [path = "", value = "", ...extra] = args.slice(0, dashIndex);
  const slash = path.lastIndexOf("/");
  const member = path.slice(slash + 1);
  if (slash < 0 || member === "" || extra.length > 0) {
    throw badArguments(
      "group join takes <group>/<member>, an optional value, and an optional program after --",
    );
  }
  return { group: path.slice(0, slash), member, value, program: args.slice(dashIndex) };
}

async function runAsMember(
  { io }: CommandContext,
  member: Membership,
  program: readonly string[],
): Promise<void> {
  const env = { ...io.env, ETCD_MEMBER_KEY: fromBytes(member.key), ETCD_MEMBER_NAME: member.name };
  const failure = await runProgram(program, { env, input: "inherit" });
  if (failure !== undefined) throw new CtlError(failure.exitCode, failure.message);
}

async function holdUntilSignal(
  context: CommandContext,
  member: Membership,
  interruption: SignalTrap,
): Promise<void> {
  const { client, call } = await context.session();
  const response = await call((options) => client.kv.range({ key: member.key }, options));
  await context.print({ kind: "get", response, valueOnly: false });
  const failure = await Promise.race([interruption.interrupted, member.done]);
  if (failure !== undefined) throw failure;
}

export const groupJoin: Command = async (context) => {
  const { group, member: name, value, program } = parseArguments(context);
  const { client, call } = await context.session();
  // A join waits indefinitely if the name is in use, so first check that the cluster responds within the command
  // timeout.
  await call((options) => client.kv.get(toBytes(`${group}/`), options));
  using interruption = trapSignals();
  const member = await new Group(client, toBytes(group)).join(name, {
    value: toBytes(value),
    sequential: context.flags.bool("sequential"),
    ttlSeconds: context.flags.number("ttl"),
    signal: interruption.signal,
  });
  const unsubscribe = member.onChange((isMember) => {
    if (!isMember) context.io.err("Warning: lost the membership; rejoining\n");
  });
  try {
    if (program.length > 0) await runAsMember(context, member, program);
    else await holdUntilSignal(context, member, interruption);
  } finally {
    unsubscribe();
    await member.leave();
  }
};
