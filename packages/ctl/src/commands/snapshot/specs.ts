/** The snapshot commands. `save` comes from etcdctl. `status` and `restore` come from etcdutl and need no server. */
import type { CommandSpec } from "../../grammar/command-spec.ts";

const DEFAULT_MMAP_BYTES = 10_737_418_240n;

const restore: CommandSpec = {
  name: "restore",
  use: "restore <filename> --data-dir {output dir} [options]",
  short: "Create a member's data directory from a snapshot",
  extension: true,
  flags: [
    { name: "data-dir", kind: "string", usage: "data directory to create" },
    {
      name: "wal-dir",
      kind: "string",
      usage: "separate directory for the WAL (default: inside --data-dir)",
    },
    {
      name: "initial-cluster",
      kind: "string",
      default: "default=http://localhost:2380",
      usage: "members of the restored cluster, as comma-separated name=peer-URL pairs",
    },
    {
      name: "initial-cluster-token",
      kind: "string",
      default: "etcd-cluster",
      usage: "token that distinguishes the restored cluster from others",
    },
    {
      name: "initial-advertise-peer-urls",
      kind: "string",
      default: "http://localhost:2380",
      usage: "URLs at which peers reach this member, comma-separated",
    },
    {
      name: "name",
      kind: "string",
      default: "default",
      usage: "name of this member in --initial-cluster",
    },
    {
      name: "skip-hash-check",
      kind: "bool",
      usage:
        "skip checksum verification; needed for a database file copied from an etcd data directory",
    },
    {
      name: "initial-memory-map-size",
      kind: "uint",
      unit: "bytes",
      default: DEFAULT_MMAP_BYTES,
      usage: "no effect: accepted for compatibility with etcdutl",
    },
    {
      name: "bump-revision",
      kind: "uint",
      usage: "add this amount to the restored revision (requires --mark-compacted)",
    },
    {
      name: "mark-compacted",
      kind: "bool",
      usage: "mark the bumped revision as compacted (requires --bump-revision)",
    },
  ],
  load: async () => (await import("./restore.ts")).snapshotRestore,
};

/** etcdutl's `hashkv`. */
export const hashKv: CommandSpec = {
  name: "hashkv",
  use: "hashkv <filename>",
  short: "Hash the MVCC history in a snapshot file",
  group: "Cluster maintenance commands",
  extension: true,
  argumentRule: (args) =>
    args.length === 1 ? undefined : `accepts 1 arg(s), received ${args.length}`,
  flags: [
    { name: "rev", kind: "int", usage: "hash the history up to this revision (default: latest)" },
  ],
  load: async () => (await import("./status.ts")).hashKv,
};

export const snapshot: CommandSpec = {
  name: "snapshot",
  use: "snapshot <subcommand>",
  short: "Save, inspect and restore snapshots",
  group: "Cluster maintenance commands",
  commands: [
    {
      name: "save",
      use: "save <filename>",
      short: "Download a snapshot from a member to a file",
      flags: [
        {
          name: "skip-corrupt",
          extension: true,
          kind: "bool",
          usage: "omit and report corrupt records instead of failing",
        },
        { name: "skip-damaged", extension: true, kind: "bool", usage: "alias of --skip-corrupt" },
      ],
      load: async () => (await import("./save.ts")).snapshotSave,
    },
    {
      name: "status",
      use: "status <filename>",
      short: "Show the hash, revision, key count and size of a snapshot",
      long: `Show the hash, revision, key count and size of a snapshot.

The default output is one comma-separated line. Use -w table to see the column names.`,
      extension: true,
      load: async () => (await import("./status.ts")).snapshotStatus,
    },
    restore,
  ],
};
