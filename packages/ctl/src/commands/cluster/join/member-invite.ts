/** `member invite`: prints the command that starts a new member. */
import type { Command } from "../../../command.ts";
import { badArguments } from "../../../ctl-error.ts";
import { refuseOldEndpoint } from "../../../diagnosis/old-release.ts";
import { textListing } from "../../../report.ts";
import { withUnsupportedMessage } from "../../shared/with-unsupported-message.ts";
import { REPLICAS_UNSUPPORTED_MESSAGE } from "../change-member.ts";
import { explainingRefusal } from "../explain-refusal.ts";

const UNSUPPORTED_MESSAGE = "etcd does not support invitations: use member add";
const CERTIFICATES_HINT =
  "The cluster cannot sign certificates (see the --ca-key-file flag), so the new host needs its own: " +
  "replace each FILE with the path of the corresponding file.\n";
/** The flags other than TLS files whose values belong to one host. */
const HOST_FLAGS: Readonly<Record<string, { placeholder: string; hint: string }>> = {
  "auth-token": {
    placeholder: "JWT_OPTIONS",
    hint: "The cluster uses JWTs: copy its key files to the new host, and replace JWT_OPTIONS with the members' --auth-token value.\n",
  },
  "listen-client-http-urls": {
    placeholder: "URLS",
    hint: "The cluster serves HTTP on separate ports: replace URLS with the new host's.\n",
  },
};

/** Formats a flag that the operator must add to the join line, with a placeholder for its value. */
export function formatNeededFlag(flag: string): string {
  return `--${flag}=${HOST_FLAGS[flag]?.placeholder ?? "FILE"}`;
}

export const memberInvite: Command = explainingRefusal(
  "invite",
  async ({ args, flags, io, session }) => {
    if (args.length > 0) throw badArguments("member invite takes no arguments");
    const ttlSeconds = Math.ceil(flags.number("ttl") / 1e9);
    if (ttlSeconds < 1) throw badArguments("--ttl must be at least one second");
    const { client, call } = await session();
    const readReplica = flags.bool("read-replica");
    if (readReplica) await refuseOldEndpoint({ client, call });
    const invitation = { name: flags.string("name"), ttlSeconds, readReplica };
    const { id, token, name, expires, neededFlags } = await withUnsupportedMessage(
      call((options) => client.cluster.memberInvite(invitation, options)),
      readReplica ? REPLICAS_UNSUPPORTED_MESSAGE : UNSUPPORTED_MESSAGE,
    );
    const command = ["kvorum --join", token, ...neededFlags.map(formatNeededFlag)].join(" ");
    const hints = neededFlags.map((flag) => HOST_FLAGS[flag]?.hint ?? CERTIFICATES_HINT);
    for (const hint of new Set(hints)) io.err(hint);
    return textListing([command], {
      id,
      command,
      token,
      name,
      expires: new Date(expires).toISOString(),
      isReadReplica: readReplica || undefined,
      changed: true,
    });
  },
);
