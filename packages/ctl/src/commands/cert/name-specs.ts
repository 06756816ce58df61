import type { CommandSpec, FlagSpec } from "../../grammar/command-spec.ts";

const TIMEOUT_FLAG: FlagSpec = {
  name: "timeout",
  kind: "duration",
  unit: "seconds",
  default: 30e9,
  usage: "how long to wait for the members' certificates; 0 waits indefinitely",
};

export const sharedName: CommandSpec = {
  name: "name",
  use: "name <subcommand>",
  short: "Manage the names that all members serve, such as a load balancer's",
  long: `Manage the cluster's shared names: host names and addresses that every member has in its certificate for the
client port. "kvorum init --san" sets the first ones. A change requires a signer of Kvorum 0.7.0 or newer.`,
  example: `  kvorumctl cert name list`,
  extension: true,
  commands: [
    {
      name: "add",
      use: "add <name>... [options]",
      short: "Add names to every member's certificate",
      long: `Add host names or addresses to every member's certificate for the client port, and wait until all members serve
them. If one does not in time, the command exits with status 1. The change stays, and reaches that member later.`,
      example: `  kvorumctl cert name add store.example.com 10.0.0.100`,
      extension: true,
      flags: [TIMEOUT_FLAG],
      load: async () => (await import("./shared-names.ts")).certNameAdd,
    },
    {
      name: "remove",
      use: "remove <name>... [options]",
      short: "Remove names from every member's certificate",
      long: `Remove shared names, and wait until no member serves them. A member keeps the hosts of its own advertised URLs.`,
      example: `  kvorumctl cert name remove 10.0.0.100`,
      extension: true,
      flags: [TIMEOUT_FLAG],
      load: async () => (await import("./shared-names.ts")).certNameRemove,
    },
    {
      name: "list",
      use: "list",
      short: "List the shared names",
      long: `List the shared names. Exits with status 7 if a member's certificate differs from them, or could not be checked.`,
      example: `  kvorumctl cert name list`,
      extension: true,
      load: async () => (await import("./shared-names.ts")).certNameList,
    },
  ],
};
