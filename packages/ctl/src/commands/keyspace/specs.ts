/** Definitions of the commands of our own for everyday work on keys. */
import type { CommandSpec, FlagSpec } from "../../grammar/command-spec.ts";
import { INPUT_FORMATS } from "../../keyspace/files/formats.ts";
import { ALWAYS_PREFIX, changeFlags } from "../shared/flags.ts";

const group = "Key-value commands";
const ABOUT_FOLDERS = `A folder is a name that ends with the separator, and holds the keys that begin with it. The prefix is
compared byte for byte: end it with the separator to look into a folder. Users whose roles cover a part
of the keys give a prefix within that part.`;

const SEPARATOR: FlagSpec = {
  name: "separator",
  kind: "string",
  default: "/",
  usage: "text that ends the name of a folder",
};

const ls: CommandSpec = {
  name: "ls",
  use: "ls [prefix]",
  completes: ["key"],
  short: "Lists the keys and folders below a prefix",
  long: `Lists the keys and folders directly below a prefix, one a line. No value is read.

${ABOUT_FOLDERS}`,
  example: `  # Folders and keys at the top
  kvorumctl ls

  # A folder, with the number of keys and revisions
  kvorumctl ls --long /registry/

  # For programs: text is text, other bytes are in base64 under "keyBase64"
  kvorumctl ls /registry/ -w json`,
  group,
  own: true,
  flags: [
    ALWAYS_PREFIX,
    SEPARATOR,
    {
      name: "long",
      shorthand: "l",
      kind: "bool",
      usage: "also show the number of keys, and revisions",
    },
  ],
  load: async () => (await import("./ls.ts")).ls,
};

const tree: CommandSpec = {
  name: "tree",
  use: "tree [prefix]",
  completes: ["key"],
  short: "Shows the keys below a prefix as a tree",
  long: `Shows the keys below a prefix as a tree, with the number of keys in each folder. No value is read.

${ABOUT_FOLDERS}`,
  example: `  # All keys of an application
  kvorumctl tree /app/

  # Two levels of folders; what is deeper is only counted
  kvorumctl tree --depth 2 /registry/`,
  group,
  own: true,
  flags: [
    ALWAYS_PREFIX,
    SEPARATOR,
    { name: "depth", kind: "int", usage: "open no more levels of folders than this (0: all)" },
  ],
  load: async () => (await import("./tree.ts")).tree,
};

const count: CommandSpec = {
  name: "count",
  use: "count [prefix]",
  completes: ["key"],
  short: "Counts the keys with a prefix",
  long: "Counts the keys with a prefix, or all keys. The server counts; no key is sent.",
  example: `  kvorumctl count /registry/pods/`,
  group,
  own: true,
  flags: [ALWAYS_PREFIX],
  load: async () => (await import("./count.ts")).count,
};

const du: CommandSpec = {
  name: "du",
  use: "du [options] [prefix]",
  completes: ["key"],
  short: "Shows which folders and keys take the most space",
  long: `Adds up the sizes of keys and values, folder by folder, with the newest revision in each. Earlier versions
and what the server adds do not count.

Sizes need the values, so all of them are read from the server. Only sums are kept in memory.

${ABOUT_FOLDERS}`,
  example: `  kvorumctl du /registry/

  # The ten largest folders and keys
  kvorumctl du --depth 3 --top 10`,
  group,
  own: true,
  flags: [
    ALWAYS_PREFIX,
    SEPARATOR,
    { name: "depth", kind: "int", default: 1, usage: "levels of folders that are told apart" },
    { name: "top", kind: "int", usage: "show only so many folders and keys, the largest first" },
  ],
  load: async () => (await import("./du.ts")).du,
};

const edit: CommandSpec = {
  name: "edit",
  use: "edit <key>",
  completes: ["key"],
  short: "Changes a value in your editor",
  long: `Opens the value of a key in $VISUAL, $EDITOR or vi, and writes it back if it has changed. The key keeps its
lease. A key that does not exist is created.

If somebody else changes the key meanwhile, nothing is written, and your text stays in a file that is named.
A newline that the editor adds at the end is taken away: to end a value with one, leave an empty line there.`,
  example: `  kvorumctl edit /app/config
  EDITOR='code --wait' kvorumctl edit /app/config`,
  group,
  own: true,
  load: async () => (await import("./edit.ts")).edit,
};

const COPY_FLAGS: readonly FlagSpec[] = [
  { name: "prefix", kind: "bool", usage: "all keys that begin with the source" },
  { name: "force", kind: "bool", usage: "overwrite keys that exist and have another value" },
  ...changeFlags("print the changes and make none"),
];

const cp: CommandSpec = {
  name: "cp",
  use: "cp [options] <source> <destination>",
  completes: ["key", "key"],
  short: "Copies a key, or all keys with a prefix",
  long: `Copies a key, or all keys with a prefix, which the destination replaces. Leases go along.

Nothing is overwritten without --force, except by the same value. So a copy that was cut off can be run again.`,
  example: `  kvorumctl cp /app/config /app/config.old

  # /staging/db/host becomes /production/db/host
  kvorumctl cp --prefix /staging/ /production/`,
  group,
  own: true,
  flags: COPY_FLAGS,
  load: async () => (await import("./copy.ts")).cp,
};

const mv: CommandSpec = {
  name: "mv",
  use: "mv [options] <source> <destination>",
  completes: ["key", "key"],
  short: "Moves a key, or all keys with a prefix",
  long: `Moves a key, or all keys with a prefix, which the destination replaces. Leases go along.

Each key is written and deleted in one transaction, so readers find it in one of the two places. Nothing is
overwritten without --force. A move that was cut off can be run again: it moves the rest.`,
  example: `  kvorumctl mv /app/config /app/settings

  # /app/db/host becomes /shop/db/host
  kvorumctl mv --prefix /app/ /shop/ --dry-run
  kvorumctl mv --prefix /app/ /shop/`,
  group,
  own: true,
  flags: COPY_FLAGS,
  load: async () => (await import("./copy.ts")).mv,
};

const exportKeys: CommandSpec = {
  name: "export",
  use: "export [options] [prefix]",
  completes: ["key"],
  short: "Writes keys as text that people can read and compare",
  long: `Writes the keys with a prefix, or all keys, as of one revision: JSON Lines, or YAML for people. They are
sorted and hold nothing that changes by itself, so two exports differ only where the keys do.

Text is text. Keys and values that are none are in base64, as "keyBase64" and "valueBase64". A lease is
noted by its id. The first entry says which prefix was exported.`,
  example: `  # Keep a configuration in git
  kvorumctl export /app/ --format yaml --output app.yaml

  # The keys as they were an hour ago
  kvorumctl export /app/ --at 1h

  # A single value
  kvorumctl export /app/ | jq -r 'select(.key == "/app/name").value'`,
  group,
  own: true,
  flags: [
    ALWAYS_PREFIX,
    { name: "at", kind: "string", usage: "the keys as they were at this time or revision" },
    {
      name: "format",
      kind: "string",
      default: "jsonl",
      usage: "jsonl (JSON Lines) or yaml",
      choices: ["jsonl", "yaml"],
    },
    {
      name: "output",
      shorthand: "o",
      kind: "string",
      usage: "file to write instead of stdout; it is replaced when the export is complete",
    },
  ],
  load: async () => (await import("./export.ts")).exportKeys,
};

const IGNORE_LEASES: FlagSpec = {
  name: "ignore-leases",
  kind: "bool",
  usage: "write values only: keys keep their leases, and new keys have none",
};

const INPUT_FORMAT: FlagSpec = {
  name: "format",
  kind: "string",
  usage: `only if it is not detected: ${INPUT_FORMATS.join(", ")}`,
  choices: INPUT_FORMATS,
};

const ABOUT_FILES = `The file is an export, the output of "get -o json", "get -o yaml", "etcdctl get -w json" or "consul kv export",
or, with --prefix, a nested JSON or YAML map or a .env file. It may be a pipe, or "-" for stdin. All of it is
checked first: a mistake in any line changes nothing.`;

const importKeys: CommandSpec = {
  name: "import",
  use: "import [options] <file>",
  short: "Writes the keys of an exported file",
  long: `Writes the keys of a file.

${ABOUT_FILES}

Nothing is overwritten without --force, except by the same value. An import that was cut off can be run again.`,
  example: `  # See what would be written, then write it
  kvorumctl import app.yaml --dry-run
  kvorumctl import app.yaml

  # DB_HOST=db1 becomes the key /app/DB_HOST
  kvorumctl import .env --prefix /app/

  # Copy a part of one cluster to another
  kvorumctl export /app/ | kvorumctl import - --endpoints=10.0.0.9:2379`,
  group,
  own: true,
  flags: [
    ...changeFlags("print the keys that would be written, and write none"),
    INPUT_FORMAT,
    {
      name: "prefix",
      kind: "string",
      usage: "where the keys of a nested map or a .env file go",
      completes: "key",
    },
    { name: "force", kind: "bool", usage: "overwrite keys that exist and have another value" },
    IGNORE_LEASES,
  ],
  load: async () => (await import("./import.ts")).importKeys,
};

const apply: CommandSpec = {
  name: "apply",
  use: "apply [options] <file>",
  short: "Makes keys as a file has them",
  long: `Changes what differs between the store and a file, and prints it: + for new keys, ~ for changed ones,
- for deleted ones.

${ABOUT_FILES}

With --prune, keys are deleted that the file does not have, but only below the prefix that it names.`,
  example: `  # See what would happen, then do it
  kvorumctl apply app.yaml --prune --dry-run --diff
  kvorumctl apply app.yaml --prune`,
  group,
  own: true,
  flags: [
    ...changeFlags("print the changes and make none"),
    INPUT_FORMAT,
    {
      name: "prune",
      kind: "bool",
      usage: "delete keys below the file's prefix that it does not have",
    },
    {
      name: "prefix",
      kind: "string",
      usage:
        "where the keys of a nested map or a .env file go; with --prune, where keys are deleted",
      completes: "key",
    },
    {
      name: "force",
      kind: "bool",
      usage: "trust --prefix for --prune, if the file names no prefix of its own",
    },
    IGNORE_LEASES,
  ],
  load: async () => (await import("./import.ts")).apply,
};

export const KEYSPACE_COMMANDS: readonly CommandSpec[] = [
  ls,
  tree,
  du,
  count,
  edit,
  cp,
  mv,
  exportKeys,
  importKeys,
  apply,
];
