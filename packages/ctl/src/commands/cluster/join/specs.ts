import type { CommandDeclaration } from "../../../grammar/command-spec.ts";

export const invite: CommandDeclaration = {
  use: "invite [options]",
  short: "Create an invitation for a new member to join",
  long: `Create an invitation and print the command that starts a new member on another host. The member is promoted
to voter as soon as it has caught up, unless it is a read replica. Not supported by etcd servers.

Anyone with the invitation can join the cluster, so keep it secret. It can be used once.`,
  example: `  # Invite a third member, which must start within ten minutes
  kvorumctl member invite --name m3 --ttl 10m`,
  extension: true,
  flags: [
    {
      name: "name",
      kind: "string",
      usage: "name of the new member (default: the first unused of m1, m2, …)",
    },
    {
      name: "read-replica",
      kind: "bool",
      usage: "invite a read replica, which serves clients but never votes",
    },
    {
      name: "ttl",
      kind: "duration",
      unit: "seconds",
      default: 3600e9,
      usage: "time until the invitation expires; a plain number means seconds",
    },
  ],
  load: async () => (await import("./member-invite.ts")).memberInvite,
};

export const invitation: CommandDeclaration = {
  use: "invitation <subcommand>",
  short: "List and revoke invitations",
  example: `  # Find the pending invitations
  kvorumctl member invitation list`,
  extension: true,
  commands: [
    {
      use: "list",
      short: "List the invitations and their states",
      long: `List the invitations: ID, name of the new member, state, expiry, and the member that used it. The state is
pending, used, expired or revoked. An invitation is listed until at least a day after it expires.`,
      example: `  # Show which invitations can still be used
  kvorumctl member invitation list -w table`,
      load: async () => (await import("./invitation.ts")).invitationList,
    },
    {
      use: "revoke <invitationID>...",
      short: "Revoke invitations, so that they admit no member",
      long: `Revoke invitations, so that they admit no member. An invitation that has expired or is already revoked is left
as it is. A used invitation cannot be revoked: remove its member instead.`,
      example: `  # Revoke an invitation whose token has leaked
  kvorumctl member invitation revoke 3f2a9c01d4e7`,
      load: async () => (await import("./invitation.ts")).invitationRevoke,
    },
  ],
};
