/** `member invite`: prints the command that starts a new member. */
import type { Command } from "../../command.ts";
import { badArguments } from "../shared/arguments.ts";
import { answerOfKvorum } from "../shared/kvorum-rpc.ts";

const NOT_HERE =
  "etcd does not support invitations: use member add; Kvorum supports them since 0.2.0";
const NEEDS_FILES =
  "The responding member cannot sign certificates (see its --authority-key-file flag), so the new host needs its own: " +
  "replace each FILE with the path of the corresponding file.\n";

export const memberInvite: Command = async ({ args, flags, host, session }) => {
  if (args.length > 0) throw badArguments("member invite takes no arguments");
  const ttlSeconds = Math.ceil(flags.number("ttl") / 1e9);
  if (ttlSeconds < 1) throw badArguments("--ttl must be at least one second");
  const { client, call } = await session();
  const invitation = { name: flags.string("name"), ttlSeconds };
  const { token, name, expires, neededFlags } = await answerOfKvorum(
    call((options) => client.cluster.memberInvite(invitation, options)),
    NOT_HERE,
  );
  const command = ["kvorum --join", token, ...neededFlags.map((flag) => `--${flag}=FILE`)].join(
    " ",
  );
  if (neededFlags.length > 0) host.err(NEEDS_FILES);
  return {
    kind: "listing",
    lines: () => [command],
    json: () => ({ command, token, name, expires: new Date(expires).toISOString() }),
  };
};
