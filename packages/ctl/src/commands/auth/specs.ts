import type { CommandDeclaration, FlagSpec } from "../../grammar/command-spec.ts";

const group = "Authentication commands";

const INTERACTIVE_FLAG: FlagSpec = {
  name: "interactive",
  kind: "bool",
  default: true,
  usage: "prompt for the password; if false, read it from stdin",
};

export const auth: CommandDeclaration = {
  use: "auth <enable or disable>",
  short: "Enable or disable authentication",
  group,
  commands: [
    {
      use: "enable",
      short: "Require clients to authenticate, and enforce RBAC",
      load: async () => (await import("./auth.ts")).authEnable,
    },
    {
      use: "disable",
      short: "Allow all clients full access without credentials",
      load: async () => (await import("./auth.ts")).authDisable,
    },
    {
      use: "status",
      short: "Show whether authentication is enabled",
      load: async () => (await import("./auth.ts")).authStatus,
    },
    {
      use: "reset-root --data-dir <directory>",
      short: "Replace a lost root password, on a member's host",
      long: `Give the root user a new random password, and print it. The command needs no credentials. Instead, run it on the
host of a running member, as root or as the user that runs the member. The cluster must have a quorum, and keeps
serving clients. The member logs the reset.`,
      example: "  kvorumctl auth reset-root --data-dir /var/lib/kvorum/data",
      extension: true,
      flags: [
        { name: "data-dir", kind: "string", usage: "the data directory of a running member" },
      ],
      load: async () => (await import("./reset-root.ts")).authResetRoot,
    },
  ],
};

export const user: CommandDeclaration = {
  use: "user <subcommand>",
  short: "Manage users and their roles",
  group,
  commands: [
    {
      use: "add <user name or user:password> [options]",
      short: "Create a user",
      flags: [
        INTERACTIVE_FLAG,
        {
          name: "new-user-password",
          kind: "string",
          usage: "password of the new user, instead of a prompt",
        },
        {
          name: "no-password",
          kind: "bool",
          usage: "set no password; the user authenticates by mTLS certificate common name",
        },
      ],
      load: async () => (await import("./user.ts")).userAdd,
    },
    {
      use: "delete <user name>",
      completes: ["user"],
      short: "Remove a user account",
      load: async () => (await import("./user.ts")).userDelete,
    },
    {
      use: "get <user name> [options]",
      completes: ["user"],
      short: "Show the roles of a user",
      flags: [{ name: "detail", kind: "bool", usage: "also show the permissions of each role" }],
      load: async () => (await import("./user.ts")).userGet,
    },
    {
      use: "list",
      short: "List user names",
      load: async () => (await import("./user.ts")).userList,
    },
    {
      use: "passwd <user name> [options]",
      completes: ["user"],
      short: "Set a new password for a user",
      flags: [INTERACTIVE_FLAG],
      load: async () => (await import("./user.ts")).userPasswd,
    },
    {
      use: "grant-role <user name> <role name>",
      completes: ["user", "role"],
      short: "Assign a role to a user",
      load: async () => (await import("./user.ts")).userGrantRole,
    },
    {
      use: "revoke-role <user name> <role name>",
      completes: ["user", "role"],
      short: "Remove a role from a user",
      load: async () => (await import("./user.ts")).userRevokeRole,
    },
  ],
};

const rangeFlags = (verb: string): FlagSpec[] => [
  {
    name: "prefix",
    kind: "bool",
    usage: `${verb} the permission for all keys that start with <key>`,
  },
  {
    name: "from-key",
    kind: "bool",
    usage: `${verb} the permission for all keys from <key> onward, in byte order`,
  },
];

export const role: CommandDeclaration = {
  use: "role <subcommand>",
  short: "Manage RBAC roles and their permissions",
  group,
  commands: [
    {
      use: "add <role name>",
      short: "Create a role with no permissions",
      load: async () => (await import("./role.ts")).roleAdd,
    },
    {
      use: "delete <role name>",
      completes: ["role"],
      short: "Remove a role and revoke it from all users",
      load: async () => (await import("./role.ts")).roleDelete,
    },
    {
      use: "get <role name>",
      completes: ["role"],
      short: "Show the permissions of a role",
      load: async () => (await import("./role.ts")).roleGet,
    },
    {
      use: "list",
      short: "List role names",
      load: async () => (await import("./role.ts")).roleList,
    },
    {
      use: "grant-permission [options] <role name> <permission type> <key> [endkey]",
      completes: ["role", "key", "key"],
      short: "Give a role read, write or readwrite access to a key or range",
      flags: [
        ...rangeFlags("grant"),
        {
          name: "range",
          kind: "bool",
          usage: "accept an endkey that looks like a mistyped flag, an operator or a comment",
          extension: true,
        },
      ],
      load: async () => (await import("./role.ts")).roleGrantPermission,
    },
    {
      use: "revoke-permission <role name> <key> [endkey]",
      completes: ["role", "key", "key"],
      short: "Remove a role's access to a key or range",
      flags: rangeFlags("revoke"),
      load: async () => (await import("./role.ts")).roleRevokePermission,
    },
  ],
};
