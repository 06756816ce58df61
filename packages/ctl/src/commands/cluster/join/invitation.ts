/** `member invitation list` and `member invitation revoke`. */
import type { InvitationInfo } from "@kvorum/proto";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import type { Command } from "../../../command.ts";
import { badArguments, commandError } from "../../../ctl-error.ts";
import { unsupportedFormatError } from "../../../printers/printer.ts";
import type { Session } from "../../../session/session.ts";
import { withUnsupportedMessage } from "../../shared/with-unsupported-message.ts";

const UNSUPPORTED_MESSAGE = "etcd does not support invitations";

function toJson({ id, name, state, expires, memberId, readReplica }: InvitationInfo) {
  const member = memberId === 0n ? undefined : memberId.toString(16);
  return {
    id,
    name,
    state,
    expires: new Date(expires).toISOString(),
    member,
    isReadReplica: readReplica || undefined,
  };
}

async function listInvitations({ client, call }: Session): Promise<readonly InvitationInfo[]> {
  const listing = call((options) => client.cluster.invitationList(options));
  return (await withUnsupportedMessage(listing, UNSUPPORTED_MESSAGE)).invitations;
}

export const invitationList: Command = async ({ args, session }) => {
  if (args.length > 0) throw badArguments("member invitation list takes no arguments");
  const invitations = (await listInvitations(await session())).map(toJson);
  const rows = invitations.map(({ id, name, state, expires, member = "" }) => {
    return [id, name, state, expires, member];
  });
  return {
    kind: "listing",
    lines: () => rows.map((row) => row.join(", ")),
    table: () => ({ header: ["ID", "NAME", "STATE", "EXPIRES", "MEMBER"], rows }),
    json: () => ({ invitations }),
  };
};

export const invitationRevoke: Command = async ({ args, session }) => {
  if (args.length === 0) throw badArguments("member invitation revoke requires an invitation ID");
  if (args.some((id) => id.startsWith("kvorum1_"))) {
    throw badArguments(
      `expected an ID, not a token: find it with ${kvorumctl("member invitation list")}`,
    );
  }
  const { client, call, printer } = await session();
  // The result could not be printed, so fail before anything changes.
  if (printer.format === "fields" || printer.format === "protobuf") {
    throw unsupportedFormatError(printer.format);
  }
  const list = async (): Promise<InvitationInfo[]> =>
    (await listInvitations(await session())).filter(({ id }) => args.includes(id));
  checkUnused(await list());
  const { revoked } = await call((options) => client.cluster.invitationRevoke(args, options));
  // A member may have joined in the meantime.
  const invitations = await list();
  checkUnused(invitations);
  const rows = invitations.map(({ id, state }) => {
    return [id, revoked.includes(id) ? "revoked" : `already ${state}`];
  });
  return {
    kind: "listing",
    lines: () => rows.map((row) => `Invitation ${row.join(" ")}`),
    table: () => ({ header: ["ID", "RESULT"], rows }),
    json: () => ({ changed: revoked.length > 0, revoked }),
  };
};

function checkUnused(invitations: readonly InvitationInfo[]): void {
  const used = invitations.find(({ state }) => state === "used");
  if (used === undefined) return;
  throw commandError(
    `invitation ${used.id} has already been used and admits nobody else: ` +
      `to undo the join, run ${kvorumctl("member remove", [used.memberId.toString(16)])}`,
  );
}
