import type { CommandDeclaration } from "../../grammar/command-spec.ts";

export const lease: CommandDeclaration = {
  use: "lease <subcommand>",
  short: "Grant, renew, inspect and revoke leases",
  group: "Key-value commands",
  commands: [
    {
      use: "grant <ttl>",
      short: "Create a lease with a TTL in seconds",
      load: async () => (await import("./lease.ts")).leaseGrant,
    },
    {
      use: "revoke <leaseID>",
      completes: ["lease"],
      short: "Revoke a lease and delete its keys",
      load: async () => (await import("./lease.ts")).leaseRevoke,
    },
    {
      use: "timetolive <leaseID> [options]",
      completes: ["lease"],
      short: "Show the granted and remaining TTL of a lease",
      flags: [{ name: "keys", kind: "bool", usage: "also list the lease's keys" }],
      load: async () => (await import("./lease.ts")).leaseTimeToLive,
    },
    {
      use: "list",
      short: "List the IDs of unexpired leases",
      load: async () => (await import("./lease.ts")).leaseList,
    },
    {
      use: "keep-alive [options] <leaseID>",
      completes: ["lease"],
      short: "Renew a lease until interrupted",
      flags: [{ name: "once", kind: "bool", usage: "renew the lease once and exit" }],
      load: async () => (await import("./lease.ts")).leaseKeepAlive,
    },
  ],
};
