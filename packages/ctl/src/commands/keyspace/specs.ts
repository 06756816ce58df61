import type { CommandDeclaration, FlagSpec } from "../../grammar/command-spec.ts";
import { INPUT_FORMATS } from "../../keyspace/files/formats.ts";
import {
  NOOP_PREFIX_FLAG,
  BULK_CHANGE_FLAGS,
  INCLUDE_LEASED_FLAG,
  WITHOUT_LEASE_FLAG,
  YES_FLAG,
  SEPARATOR_FLAG,
} from "../shared/flags.ts";

const group = "Key-value commands";
const DIRECTORIES_HELP = `A directory is a key prefix that ends with the separator. The prefix is matched byte for byte, so end it
with the separator to select the contents of a directory. If your RBAC permissions cover only part of the
keyspace, pass a prefix within that part.`;

export const ls: CommandDeclaration = {
  use: "ls [prefix]",
  completes: ["key"],
  short: "List the keys and directories under a prefix",
  long: `List the keys and directories directly under a prefix, one per line. Values are not read.

${DIRECTORIES_HELP}`,
  example: `  # List the top level
  kvorumctl ls

  # List a directory with key counts and revisions
  kvorumctl ls --long /registry/

  # Print JSON; binary keys are base64-encoded as "keyBase64"
  kvorumctl ls /registry/ -w json`,
  group,
  extension: true,
  flags: [
    NOOP_PREFIX_FLAG,
    SEPARATOR_FLAG,
    { name: "long", shorthand: "l", kind: "bool", usage: "also show key counts and revisions" },
  ],
  load: async () => (await import("./ls.ts")).ls,
};

export const tree: CommandDeclaration = {
  use: "tree [prefix]",
  completes: ["key"],
  short: "Show the keys under a prefix as a tree",
  long: `Show the keys under a prefix as a tree, with a key count for each directory. Values are not read.

${DIRECTORIES_HELP}`,
  example: `  # Show all keys of an application
  kvorumctl tree /app/

  # Expand two directory levels, and only count deeper keys
  kvorumctl tree --depth 2 /registry/`,
  group,
  extension: true,
  flags: [
    NOOP_PREFIX_FLAG,
    SEPARATOR_FLAG,
    { name: "depth", kind: "int", usage: "expand at most this many directory levels (0: all)" },
  ],
  load: async () => (await import("./tree.ts")).tree,
};

export const count: CommandDeclaration = {
  use: "count [prefix]",
  completes: ["key"],
  short: "Count the keys under a prefix",
  long: "Count the keys under a prefix, or all keys. The server does the counting, so no keys are transferred.",
  example: `  kvorumctl count /registry/pods/`,
  group,
  extension: true,
  flags: [NOOP_PREFIX_FLAG],
  load: async () => (await import("./count.ts")).count,
};

export const du: CommandDeclaration = {
  use: "du [options] [prefix]",
  completes: ["key"],
  short: "Show space usage by directory and key",
  long: `Show the total size of keys and values per directory, with the latest revision in each. Storage overhead is
not included. Old versions count toward the quota until they are compacted; --old-versions includes them.

The member computes the sizes from metadata. With etcd, every value is read instead.

${DIRECTORIES_HELP}`,
  example: `  kvorumctl du /registry/

  # Show the ten largest directories and keys
  kvorumctl du --depth 3 --top 10`,
  group,
  extension: true,
  flags: [
    NOOP_PREFIX_FLAG,
    SEPARATOR_FLAG,
    {
      name: "depth",
      kind: "int",
      default: 1,
      usage: "number of directory levels to report separately",
    },
    { name: "top", kind: "int", usage: "show only this many directories and keys, largest first" },
    {
      name: "old-versions",
      kind: "bool",
      usage: "also count overwritten and deleted versions that are not compacted yet",
    },
  ],
  load: async () => (await import("./du.ts")).du,
};

export const edit: CommandDeclaration = {
  use: "edit <key>",
  completes: ["key"],
  short: "Edit a value in your editor",
  long: `Open the value of a key in $VISUAL, $EDITOR or vi, and write it back if it was modified. The key keeps its
lease. A missing key is created.

If the key is modified concurrently, nothing is written, and the error names a file that holds your edits.
A trailing newline added by the editor is removed. To end a value with a newline, add an empty last line.
Replacing a JSON object or array with invalid JSON needs confirmation.`,
  flags: [YES_FLAG],
  example: `  kvorumctl edit /app/config
  EDITOR='code --wait' kvorumctl edit /app/config`,
  group,
  extension: true,
  load: async () => (await import("./edit.ts")).edit,
};

const COPY_FLAGS: readonly FlagSpec[] = [
  { name: "prefix", kind: "bool", usage: "treat <source> and <destination> as prefixes" },
  { name: "force", kind: "bool", usage: "overwrite existing keys that have a different value" },
  INCLUDE_LEASED_FLAG,
  ...BULK_CHANGE_FLAGS,
];

export const cp: CommandDeclaration = {
  use: "cp [options] <source> <destination>",
  completes: ["key", "key"],
  short: "Copy a key or a prefix",
  long: `Copy a key, or all keys under a prefix. With --prefix, <destination> replaces <source> at the start of each
key, and keys with a lease are skipped unless --include-leased is set. A copy has the lease of its source.

Overwriting a different value requires --force. An interrupted copy is safe to rerun.`,
  example: `  kvorumctl cp /app/config /app/config.old

  # Copy /staging/db/host to /production/db/host, and so on
  kvorumctl cp --prefix /staging/ /production/`,
  group,
  extension: true,
  flags: COPY_FLAGS,
  load: async () => (await import("./copy.ts")).cp,
};

export const mv: CommandDeclaration = {
  use: "mv [options] <source> <destination>",
  completes: ["key", "key"],
  short: "Move or rename a key or a prefix",
  long: `Move a key, or all keys under a prefix. With --prefix, <destination> replaces <source> at the start of each
key, and keys with a lease are skipped unless --include-leased is set. Leases are preserved.

Each key moves atomically, so readers always find it under one of the two names. Overwriting requires
--force. Rerun an interrupted move to move the remaining keys.`,
  example: `  kvorumctl mv /app/config /app/settings

  # Move /app/db/host to /shop/db/host, and so on
  kvorumctl mv --prefix /app/ /shop/ --dry-run
  kvorumctl mv --prefix /app/ /shop/`,
  group,
  extension: true,
  flags: COPY_FLAGS,
  load: async () => (await import("./copy.ts")).mv,
};

export const exportKeys: CommandDeclaration = {
  use: "export [options] [prefix]",
  completes: ["key"],
  short: "Export keys as JSON Lines or YAML",
  long: `Export the keys under a prefix, or all keys, at a single revision. The output is sorted and deterministic,
so two exports differ only where the keys differ.

Keys and values that are not valid UTF-8 are base64-encoded as "keyBase64" and "valueBase64". Leases are
recorded by ID. The first and the last entry record the prefix, and mark the beginning and the end, so that
"import" and "apply" refuse an export that was cut short.`,
  example: `  # Export a configuration for version control
  kvorumctl export /app/ --format yaml --output app.yaml

  # Export the keys as of an hour ago
  kvorumctl export /app/ --at 1h

  # Extract a single value
  kvorumctl export /app/ | jq -r 'select(.key == "/app/name").value'`,
  group,
  extension: true,
  flags: [
    NOOP_PREFIX_FLAG,
    { name: "at", kind: "string", usage: "export from history at this time or revision" },
    {
      name: "format",
      kind: "string",
      default: "jsonl",
      usage: "file format: jsonl (JSON Lines) or yaml",
      choices: ["jsonl", "yaml"],
    },
    {
      name: "output",
      shorthand: "o",
      kind: "string",
      usage: "write to this file instead of stdout, replacing it when the export is complete",
    },
  ],
  load: async () => (await import("./export.ts")).exportKeys,
};

const LEASE_FLAGS: readonly FlagSpec[] = [
  INCLUDE_LEASED_FLAG,
  WITHOUT_LEASE_FLAG,
  {
    name: "ignore-leases",
    kind: "bool",
    usage: "attach and detach no lease; a new key that has one in the file is skipped",
  },
];

const INPUT_FORMAT_FLAG: FlagSpec = {
  name: "format",
  kind: "string",
  usage: `input format, if auto-detection fails: ${INPUT_FORMATS.join(", ")}`,
  choices: INPUT_FORMATS,
};

const INPUT_FILES_HELP = `The file may be a pipe, or "-" for stdin. The whole input is validated before the first write.
The format is detected automatically, or set with --format:

  jsonl, json, yaml   any file in that syntax, such as the output of "export"; its layout is detected
  get                 the output of "get -o json" or "get -o yaml"
  etcdctl             the output of "etcdctl get -w json"
  etcdctl-keys        like etcdctl, but accepts a file without values (--keys-only) and writes empty values
  consul              the output of "consul kv export"
  map                 a nested JSON or YAML map (requires --prefix)
  env                 a .env file (requires --prefix)

Keys that have a lease, in the file or in the cluster, may be locks. They are skipped and reported.`;

export const importKeys: CommandDeclaration = {
  use: "import [options] <file>",
  short: "Import keys from a file",
  long: `Import keys from a file.

${INPUT_FILES_HELP}

Overwriting a different value requires --force. An interrupted import is safe to rerun.`,
  example: `  # Preview the import, then run it
  kvorumctl import app.yaml --dry-run
  kvorumctl import app.yaml

  # Import DB_HOST=db1 as the key /app/DB_HOST
  kvorumctl import .env --prefix /app/

  # Copy a prefix to another cluster
  kvorumctl export /app/ | kvorumctl import - --endpoints=10.0.0.9:2379`,
  group,
  extension: true,
  flags: [
    ...BULK_CHANGE_FLAGS,
    INPUT_FORMAT_FLAG,
    {
      name: "prefix",
      kind: "string",
      usage: "prefix for the keys of a nested map or .env file",
      completes: "key",
    },
    { name: "force", kind: "bool", usage: "overwrite existing keys that have a different value" },
    ...LEASE_FLAGS,
  ],
  load: async () => (await import("./import.ts")).importKeys,
};

export const apply: CommandDeclaration = {
  use: "apply [options] <file>",
  short: "Sync keys to match a file",
  long: `Sync keys to match a file, and print each change: + created, ~ updated, - deleted.

${INPUT_FILES_HELP}

With --prune, keys missing from the file are deleted, but only under --prefix or the exported prefix, which
"export" writes in the file's first entry. --prefix can narrow the exported prefix, but not widen it.`,
  example: `  # Preview the changes, then apply them
  kvorumctl apply app.yaml --prune --dry-run --diff
  kvorumctl apply app.yaml --prune`,
  group,
  extension: true,
  flags: [
    ...BULK_CHANGE_FLAGS,
    INPUT_FORMAT_FLAG,
    {
      name: "prune",
      kind: "bool",
      usage: "delete keys under the prefix that are missing from the file",
    },
    {
      name: "prefix",
      kind: "string",
      usage: "prefix for the keys of a nested map or .env file; also the scope of --prune",
      completes: "key",
    },
    {
      name: "force",
      kind: "bool",
      usage: "with --prune, allow a --prefix that is empty or has none of the file's keys",
    },
    ...LEASE_FLAGS,
  ],
  load: async () => (await import("./import.ts")).apply,
};
