import type { CommandSpec } from "../../grammar/command-spec.ts";

export const lease: CommandSpec = {
  name: "lease",
  use: "lease <subcommand>",
  short: "Grant, renew, inspect and revoke leases",
  group: "Key-value commands",
  commands: [
    {
      name: "grant",
      use: "grant <ttl>",
      short: "Create a lease with a TTL in seconds",
      load: async () => (await import("./lease.ts")).leaseGrant,
    },
    {
      name: "revoke",
      use: "revoke <leaseID>",
      completes: ["lease"],
      short: "Revoke a lease and delete its keys",
      load: async () => (await import("./lease.ts")).leaseRevoke,
    },
    {
      name: "timetolive",
      use: "timetolive <leaseID> [options]",
      completes: ["lease"],
      short: "Show the granted and remaining TTL of a lease",
      flags: [{ name: "keys", kind: "bool", usage: "also list the lease's keys" }],
      load: async () => (await import("./lease.ts")).leaseTimeToLive,
    },
    {
      name: "list",
      use: "list",
      short: "List the IDs of unexpired leases",
      load: async () => (await import("./lease.ts")).leaseList,
    },
    {
      name: "keep-alive",
      use: "keep-alive [options] <leaseID>",
      completes: ["lease"],
      short: "Renew a lease until interrupted",
      flags: [{ name: "once", kind: "bool", usage: "renew the lease once and exit" }],
      load: async () => (await import("./lease.ts")).leaseKeepAlive,
    },
  ],
};
