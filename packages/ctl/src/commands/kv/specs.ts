import type { CommandDeclaration } from "../../grammar/command-spec.ts";
import {
  BULK_CHANGE_FLAGS,
  CONSISTENCY_FLAG,
  DECODE_FLAGS,
  IDENTITY_FLAG,
} from "../shared/flags.ts";

const group = "Key-value commands";

export const put: CommandDeclaration = {
  use: "put [options] <key> <value> (<value> can also be given from stdin)",
  completes: ["key"],
  short: "Write the value of a key",
  long: `Write the value of a key, creating the key if it does not exist.

Without <value> or --ignore-value, the value is read from stdin. If the key or the value starts with '-',
put '--' before it so that it is not parsed as a flag:

  kvorumctl put -- <key> <value>`,
  group,
  flags: [
    {
      name: "lease",
      kind: "string",
      default: "0",
      usage: "attach the key to the lease with this hexadecimal ID",
      completes: "lease",
    },
    { name: "prev-kv", kind: "bool", usage: "also print the key and value that were overwritten" },
    { name: "ignore-value", kind: "bool", usage: "keep the key's existing value" },
    { name: "ignore-lease", kind: "bool", usage: "keep the key's existing lease" },
    {
      name: "ttl",
      extension: true,
      kind: "int",
      unit: "seconds",
      usage: "attach the key to a new lease that expires after this time, such as 30s or 5m",
    },
  ],
  load: async () => (await import("./put.ts")).put,
};

export const get: CommandDeclaration = {
  use: "get [options] <key> [range_end]",
  completes: ["key", "key"],
  short: "Read a key or a range of keys",
  group,
  flags: [
    CONSISTENCY_FLAG,
    {
      name: "order",
      kind: "string",
      usage: "sort direction: ASCEND (the default) or DESCEND",
      choices: ["ASCEND", "DESCEND"],
    },
    {
      name: "sort-by",
      kind: "string",
      usage: "field to sort by: CREATE, KEY, MODIFY, VALUE or VERSION",
      choices: ["CREATE", "KEY", "MODIFY", "VALUE", "VERSION"],
    },
    { name: "limit", kind: "int", usage: "return at most this many keys (0: no limit)" },
    { name: "prefix", kind: "bool", usage: "read all keys that start with <key>" },
    { name: "from-key", kind: "bool", usage: "read all keys from <key> onward, in byte order" },
    { name: "rev", kind: "int", usage: "read at this revision (0: latest)" },
    {
      name: "glob",
      extension: true,
      kind: "string",
      usage: "read the keys that match this pattern (*, **, ?, [a-z]); the key is then optional",
    },
    {
      name: "at",
      extension: true,
      kind: "string",
      usage: "read from history at this time ('10 min ago') or revision",
    },
    {
      name: "snapshot",
      extension: true,
      kind: "string",
      usage: "read from this snapshot or other backup instead of a cluster",
    },
    { ...IDENTITY_FLAG, extension: true },
    { name: "keys-only", kind: "bool", usage: "omit the values" },
    {
      name: "count-only",
      kind: "bool",
      usage: "print only the number of matching keys (requires -w fields or -o)",
    },
    { name: "print-value-only", kind: "bool", usage: "omit the keys (with -w simple)" },
    { name: "min-create-rev", kind: "int", usage: "skip keys created before this revision" },
    { name: "max-create-rev", kind: "int", usage: "skip keys created after this revision" },
    { name: "min-mod-rev", kind: "int", usage: "skip keys last modified before this revision" },
    { name: "max-mod-rev", kind: "int", usage: "skip keys last modified after this revision" },
    {
      name: "stream",
      kind: "bool",
      usage: "receive the result in chunks, through the RangeStream RPC",
    },
    ...DECODE_FLAGS.map((flag) => ({ ...flag, extension: true })),
  ],
  load: async () => (await import("./get.ts")).get,
};

export const del: CommandDeclaration = {
  use: "del [options] <key> [range_end]",
  completes: ["key", "key"],
  short: "Delete a key or a range of keys",
  group,
  flags: [
    { name: "prefix", kind: "bool", usage: "delete all keys that start with <key>" },
    { name: "prev-kv", kind: "bool", usage: "also print the deleted keys and values" },
    { name: "from-key", kind: "bool", usage: "delete all keys from <key> onward, in byte order" },
    {
      name: "range",
      kind: "bool",
      usage: "delete [key, range_end) without the check for typing errors and the 2-second delay",
    },
    {
      name: "in-batches",
      kind: "bool",
      usage: "delete in many small revisions instead of atomically, and print each key",
      extension: true,
    },
    ...BULK_CHANGE_FLAGS.map((flag) => ({ ...flag, extension: true })),
  ],
  load: async () => (await import("./del.ts")).del,
};

export const txn: CommandDeclaration = {
  use: "txn [options]",
  short: "Run a transaction read from stdin",
  long: `Run an atomic transaction read from stdin.

The input has three sections, each ended by an empty line: the comparisons, the requests to run if every
comparison holds, and the requests to run otherwise. A comparison tests a key's value, version, create
revision, mod revision or lease, which is "0" if it has none. A request is a get, put or del command.
The last empty line is optional if the third section has only get requests.

This input increments a counter only if it is still 41, and reads it otherwise:

  value("counter") = "41"

  put counter 42

  get counter`,
  group,
  flags: [{ name: "interactive", shorthand: "i", kind: "bool", usage: "prompt for each section" }],
  load: async () => (await import("./txn.ts")).txn,
};

export const compaction: CommandDeclaration = {
  use: "compaction [options] <revision>",
  short: "Discard key versions superseded before a revision",
  group,
  flags: [
    {
      name: "physical",
      kind: "bool",
      usage: "wait until the old versions are removed from storage",
    },
  ],
  load: async () => (await import("./compaction.ts")).compaction,
};
