/** `member invite`: prints the one line that starts a new member. */
import type { Command } from "../../command.ts";
import { badArguments } from "../shared/arguments.ts";
import { answerOfKvorum } from "../shared/kvorum-rpc.ts";

const NOT_HERE = "etcd knows no invitations: use member add; Kvorum does from 0.2.0 on";
const NEEDS_FILES =
  "The member that answers cannot sign certificates (its flag --authority-key-file), so the new machine needs its own: " +
  "put their names in place of FILE.\n";

export const memberInvite: Command = async ({ args, flags, host, session }) => {
  if (args.length > 0) throw badArguments("member invite takes no arguments");
  const ttlSeconds = Math.ceil(flags.number("ttl") / 1e9);
  if (ttlSeconds < 1) throw badArguments("--ttl must be a second or more");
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
