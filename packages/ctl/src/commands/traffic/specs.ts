import { SECOND } from "@kvorum/proto/go";
import type { CommandDeclaration } from "../../grammar/command-spec.ts";
import { YES_FLAG } from "../shared/flags.ts";

const group = "Cluster maintenance commands";

export const top: CommandDeclaration = {
  use: "top",
  short: "Show the heaviest clients, prefixes and keys",
  long: `Show the heaviest clients, prefixes and keys of the last few seconds, summed over all members.

On a terminal the view is live: s changes the order, and q quits. Otherwise, or with --once, --limit, -o or -w,
one sample is printed. TIME is the time that the members work for a row, where 100% is all of one member's.

A member that cannot be asked is named, and the exit code is then 7. Without the root role, only your own
clients and the keys that you may read are listed. Not supported by etcd servers.`,
  example: `  kvorumctl top

  # Print the three clients, prefixes and keys with the most watchers
  kvorumctl top --sort watchers --limit 3
  kvorumctl top -o json`,
  group,
  extension: true,
  flags: [
    {
      name: "sort",
      kind: "string",
      default: "time",
      usage: "rank by time, requests, bytes, watchers or leases",
      choices: ["time", "requests", "bytes", "watchers", "leases"],
    },
    { name: "limit", kind: "int", default: 10, usage: "print this many rows of each list" },
    { name: "once", kind: "bool", usage: "print one sample, also on a terminal" },
  ],
  load: async () => (await import("./top.ts")).top,
};

const CLIENT_SELECTORS = { user: "user", address: undefined, connection: undefined } as const;

const blockUnset: CommandDeclaration = {
  use: "unset [user <name>] [address <ip>]",
  short: "End a block before it expires",
  example: `  kvorumctl block unset user batch`,
  selectors: { user: "user", address: undefined },
  load: async () => (await import("./client-kill.ts")).blockUnset,
};

export const block: CommandDeclaration = {
  use: "block <subcommand>",
  short: "Keep a client out for a while",
  long: "Keep a client out for a while. Changes need the root role. Not supported by etcd servers.",
  example: `  kvorumctl block set user batch --for 10m
  kvorumctl block list`,
  group,
  extension: true,
  commands: [
    {
      use: "set [user <name>] [address <ip[:port]>] [connection <member/id>]",
      short: "Close a client's connections and reject its requests",
      long: `Close a client's connections on all members, and reject its requests, including lease renewals. A connection
stands for all connections of its user at its address. A member forgets its blocks when it restarts.

Fails if a member could not be asked. On a terminal, asks for confirmation if more than one client matches.`,
      example: `  # Keep one host of a user out for half an hour
  kvorumctl block set user batch address 10.0.0.7 --for 30m`,
      selectors: CLIENT_SELECTORS,
      flags: [
        {
          name: "for",
          kind: "duration",
          default: 600 * SECOND,
          usage: "how long the block lasts, at most 1h",
        },
        YES_FLAG,
      ],
      load: async () => (await import("./client-kill.ts")).blockSet,
    },
    blockUnset,
    {
      use: "list",
      short: "List the blocked clients",
      long: "List the blocked clients. If a member cannot be asked, the exit code is 7.",
      example: `  kvorumctl block list`,
      load: async () => (await import("./block-list.ts")).blockList,
    },
  ],
};

export const client: CommandDeclaration = {
  use: "client <subcommand>",
  short: "List and close client connections",
  long: `List and close the client connections of all members. Not supported by etcd servers.

Connections are selected by "user NAME", "address IP[:PORT]" or "connection MEMBER/ID". If several are given,
all must match. The --user flag is the user that you log in as, and selects nothing.`,
  example: `  kvorumctl client list
  kvorumctl client kill user batch`,
  group,
  extension: true,
  commands: [
    {
      use: "list [user <name>] [address <ip[:port]>] [connection <member/id>]",
      short: "List the connections of all members, and the blocked clients",
      long: `List the connections of all members, those with the most requests first, and the blocked clients.

A member that cannot be asked is named, and the exit code is then 7. Without the root role, only your own
connections are listed.`,
      example: `  kvorumctl client list
  kvorumctl client list user batch --watches`,
      selectors: CLIENT_SELECTORS,
      flags: [
        {
          name: "watches",
          kind: "bool",
          usage: "show up to ten watched ranges of each connection",
        },
        { name: "limit", kind: "int", default: 1000, usage: "list at most this many connections" },
      ],
      load: async () => (await import("./client-list.ts")).clientList,
    },
    {
      use: "kill [user <name>] [address <ip[:port]>] [connection <member/id>]",
      short: "Close connections, with their watches and open calls",
      long: `Close the matching connections on all members, with their watches and open calls. Needs the root role.
Works without a quorum with a client certificate, but a password login needs one.

Most clients reconnect at once. To keep one out, use "block set".

Fails if nothing was closed or blocked, or if a member could not be asked. On a terminal, asks for confirmation
if more than one client matches.`,
      example: `  kvorumctl client kill connection m1/42
  kvorumctl client kill user batch address 10.0.0.7`,
      selectors: CLIENT_SELECTORS,
      flags: [
        {
          name: "block",
          kind: "duration",
          usage: 'also block the client for this long, like "block set --for"',
        },
        YES_FLAG,
      ],
      load: async () => (await import("./client-kill.ts")).clientKill,
    },
  ],
};

const LIMIT_SELECTORS = { user: "user", prefix: "key" } as const;

export const limit: CommandDeclaration = {
  use: "limit <subcommand>",
  short: "Manage rate limits for users and prefixes",
  long: "Manage rate limits for users and prefixes. Needs the root role. Not supported by etcd servers.",
  example: `  kvorumctl limit set user batch --requests 100
  kvorumctl limit list`,
  group,
  extension: true,
  commands: [
    {
      use: "set (user <name> | prefix <prefix>)",
      short: "Limit the requests and bytes per second of a user or a prefix",
      long: `Limit the requests and bytes per second of a user or a prefix, replacing its previous limit. Limits are
replicated, and each member applies the full rate to the requests that it receives.

A request over the limit is delayed briefly, and then rejected with "too many requests". Lease renewals, top,
client, block, limit and protect are never limited.`,
      example: `  kvorumctl limit set user batch --requests 100 --bytes 10MB

  # Only count the requests that a limit would affect
  kvorumctl limit set prefix /registry/events/ --requests 2k --report-only

  # Never limit leader election
  kvorumctl limit set prefix /registry/leases/ --exempt`,
      selectors: LIMIT_SELECTORS,
      flags: [
        { name: "requests", kind: "string", usage: "requests per second, such as 500 or 2k" },
        {
          name: "bytes",
          kind: "string",
          usage: "bytes per second of requests and responses, such as 10MB or 512KiB",
        },
        {
          name: "report-only",
          kind: "bool",
          usage: "count and log the requests over the limit, but serve them",
        },
        { name: "exempt", kind: "bool", usage: "exempt the prefix from all limits" },
      ],
      load: async () => (await import("./limit.ts")).limitSet,
    },
    {
      use: "unset (user <name> | prefix <prefix>)",
      short: "Remove a limit or an exemption",
      example: `  kvorumctl limit unset user batch`,
      selectors: LIMIT_SELECTORS,
      load: async () => (await import("./limit.ts")).limitUnset,
    },
    {
      use: "list",
      short: "List the limits, and the requests that each has affected",
      long: `List the limits, and the requests that each has delayed, rejected or reported on all members. A member
counts from its start or the limit's last change. If a member cannot be asked, the exit code is 7.`,
      example: `  kvorumctl limit list`,
      load: async () => (await import("./limit-list.ts")).limitList,
    },
  ],
};

const protectSet: CommandDeclaration = {
  use: "set <prefix>",
  short: "Protect a prefix from mass deletion",
  long: `Make the members reject any request that would delete more than --max-deletes keys under a prefix, whoever
sends it. Smaller deletions and lease expiry continue. Needs the root role. Not supported by etcd servers.

kvorumctl's bulk commands count all their deletions together, and refuse before they change anything.`,
  example: `  kvorumctl protect set /registry/

  # Allow only single deletions
  kvorumctl protect set /config/ --max-deletes 1`,
  extension: true,
  completes: ["key"],
  flags: [
    {
      name: "max-deletes",
      kind: "int",
      default: 100,
      usage: "the most keys under the prefix that one request may delete",
    },
  ],
  load: async () => (await import("./protect.ts")).protectSet,
};

const protectUnset: CommandDeclaration = {
  use: "unset <prefix>",
  short: "Remove the protection of a prefix",
  example: `  kvorumctl protect unset /registry/`,
  extension: true,
  completes: ["key"],
  load: async () => (await import("./protect.ts")).protectUnset,
};

export const protect: CommandDeclaration = {
  use: "protect <subcommand>",
  short: "Protect prefixes from mass deletion",
  long: "Protect prefixes from mass deletion. Changes need the root role. Not supported by etcd servers.",
  example: `  kvorumctl protect set /registry/
  kvorumctl protect list`,
  group,
  extension: true,
  commands: [
    protectSet,
    protectUnset,
    {
      use: "list",
      short: "List the protected prefixes",
      example: `  kvorumctl protect list`,
      extension: true,
      load: async () => (await import("./protect.ts")).protectList,
    },
  ],
};
