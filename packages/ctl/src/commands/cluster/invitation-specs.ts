import type { CommandSpec } from "../../grammar/command-spec.ts";

export const invitation: CommandSpec = {
  name: "invitation",
  use: "invitation <subcommand>",
  short: "List and revoke invitations",
  example: `  # Find the pending invitations
  kvorumctl member invitation list`,
  extension: true,
  commands: [
    {
      name: "list",
      use: "list",
      short: "List the invitations and their states",
      long: `List the invitations: ID, name of the new member, state, expiry, and the member that used it. The state is
pending, used, expired or revoked. An invitation is listed until at least a day after it expires.`,
      example: `  # Show which invitations can still be used
  kvorumctl member invitation list -w table`,
      extension: true,
      load: async () => (await import("./invitation.ts")).invitationList,
    },
    {
      name: "revoke",
      use: "revoke <invitationID>...",
      short: "Revoke invitations, so that they admit no member",
      long: `Revoke invitations, so that they admit no member. An invitation that has expired or is already revoked is left
as it is. A used invitation cannot be revoked: remove its member instead.`,
      example: `  # Revoke an invitation whose token has leaked
  kvorumctl member invitation revoke 3f2a9c01d4e7`,
      extension: true,
      load: async () => (await import("./invitation.ts")).invitationRevoke,
    },
  ],
};
