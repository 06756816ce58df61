/** `member invite`: prints the command that starts a new member. */
import type { Command } from "../../command.ts";
import { badArguments } from "../shared/arguments.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";

const UNSUPPORTED_MESSAGE =
  "etcd does not support invitations: use member add; Kvorum supports them since 0.2.0";
const CERTIFICATES_HINT =
  "The responding member cannot sign certificates (see its --ca-key-file flag), so the new host needs its own: " +
  "replace each FILE with the path of the corresponding file.\n";

export const memberInvite: Command = async ({ args, flags, io, session }) => {
  if (args.length > 0) throw badArguments("member invite takes no arguments");
  const ttlSeconds = Math.ceil(flags.number("ttl") / 1e9);
  if (ttlSeconds < 1) throw badArguments("--ttl must be at least one second");
  const { client, call } = await session();
  const invitation = { name: flags.string("name"), ttlSeconds };
  const { id, token, name, expires, neededFlags } = await withUnsupportedMessage(
    call((options) => client.cluster.memberInvite(invitation, options)),
    UNSUPPORTED_MESSAGE,
  );
  const command = ["kvorum --join", token, ...neededFlags.map((flag) => `--${flag}=FILE`)].join(
    " ",
  );
  if (neededFlags.length > 0) io.err(CERTIFICATES_HINT);
  return {
    kind: "listing",
    lines: () => [command],
    json: () => ({ id, command, token, name, expires: new Date(expires).toISOString() }),
  };
};
