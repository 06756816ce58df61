/** The command that installs the names of etcd's programs, and the commands that only those programs have. */
import type { ArgumentRule, CommandDeclaration } from "../../grammar/command-spec.ts";

const oneDirectory: ArgumentRule = (args) =>
  args.length === 1 ? undefined : `accepts 1 arg(s), received ${args.length}`;

export const dropIn: CommandDeclaration = {
  use: "drop-in <subcommand>",
  short: "Provide Kvorum under the names etcd, etcdctl and etcdutl",
  example: "  kvorumctl drop-in install /usr/local/bin",
  group: "Utility commands",
  extension: true,
  commands: [
    {
      use: "install <directory>",
      short: "Create etcd, etcdctl and etcdutl in a directory",
      long: `Create etcd, etcdctl and etcdutl in a directory, as scripts that run this installation of Kvorum.
If another program there has one of these names, nothing is created.`,
      example: "  kvorumctl drop-in install /usr/local/bin",
      argumentRule: oneDirectory,
      load: async () => (await import("./scripts.ts")).install,
    },
    {
      use: "remove <directory>",
      short: "Remove the scripts that install created, and no other files",
      example: "  kvorumctl drop-in remove /usr/local/bin",
      argumentRule: oneDirectory,
      load: async () => (await import("./scripts.ts")).remove,
    },
  ],
};

/** `version` of etcdctl and etcdutl. */
export const etcdVersion: CommandDeclaration = {
  use: "version",
  short: "Show the etcd and API versions that this program is compatible with",
  load: async () => (await import("./etcd-commands.ts")).etcdVersion,
};

/** etcdutl's `migrate`. It has its flags so that a script gets the reason for the failure, not a usage error. */
export const migrate: CommandDeclaration = {
  use: "migrate",
  short: "Not supported: Kvorum's data directory has no etcd schema version",
  flags: [
    { name: "data-dir", kind: "string", usage: "no effect" },
    { name: "target-version", kind: "string", usage: "no effect" },
    { name: "force", kind: "bool", usage: "no effect" },
  ],
  load: async () => (await import("./etcd-commands.ts")).migrate,
};
