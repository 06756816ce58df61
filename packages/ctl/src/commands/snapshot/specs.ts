/** The snapshot commands. `save` comes from etcdctl. `status` and `restore` come from etcdutl and need no server. */
import type { CommandDeclaration, FlagSpec } from "../../grammar/command-spec.ts";
import { IDENTITY_FLAG } from "../shared/flags.ts";
import { DATA_DIR_FLAGS, LIVE_FLAGS, LIVE_HELP } from "../shared/restore/restore-flags.ts";

const SOURCE_HELP = `The source is a snapshot, a directory of them or an archive: a path, a URL, or - for stdin.`;

const IDENTITY: FlagSpec = { ...IDENTITY_FLAG, extension: true };

const QUIET: FlagSpec = {
  name: "quiet",
  shorthand: "q",
  extension: true,
  kind: "bool",
  usage: "print only errors and warnings",
};

export const status: CommandDeclaration = {
  use: "status <filename>",
  short: "Verify a snapshot, and show its origin and contents",
  long: `Verify a snapshot, and show when and where it was taken and what it holds.
${SOURCE_HELP}

In a pipe, the output is one comma-separated line: hash, revision, keys, size and storage version.`,
  flags: [IDENTITY, QUIET],
  extension: true,
  load: async () => (await import("./status.ts")).snapshotStatus,
};

export const restore: CommandDeclaration = {
  use: "restore <filename> --data-dir {output dir} [options]",
  short: "Restore a snapshot into a data directory or a running cluster",
  long: `Create a member's data directory from a snapshot or, with --live, restore it into a running cluster.
${SOURCE_HELP}

${LIVE_HELP}`,
  extension: true,
  flags: [
    ...DATA_DIR_FLAGS,
    {
      name: "skip-hash-check",
      kind: "bool",
      usage:
        "skip checksum verification; needed for a database file copied from an etcd data directory",
    },
    {
      name: "bump-revision",
      kind: "uint",
      usage:
        "add this amount to the restored revision instead of raising it above all earlier ones; 0 keeps it",
    },
    {
      name: "mark-compacted",
      kind: "bool",
      usage:
        "mark the bumped revision as compacted; a data directory needs it with a positive --bump-revision",
    },
    {
      name: "auto-bump",
      kind: "bool",
      usage: "no effect: the revision is raised unless --bump-revision is set",
    },
    IDENTITY,
    QUIET,
    ...LIVE_FLAGS,
  ],
  load: async () => (await import("./restore.ts")).snapshotRestore,
};

/** etcdutl's `hashkv`. */
export const hashKv: CommandDeclaration = {
  use: "hashkv <filename>",
  short: "Hash the MVCC history in a snapshot file",
  group: "Cluster maintenance commands",
  extension: true,
  argumentRule: (args) =>
    args.length === 1 ? undefined : `accepts 1 arg(s), received ${args.length}`,
  flags: [
    { name: "rev", kind: "int", usage: "hash the history up to this revision (default: latest)" },
    IDENTITY,
  ],
  load: async () => (await import("./status.ts")).hashKv,
};

export const snapshot: CommandDeclaration = {
  use: "snapshot <subcommand>",
  short: "Save, inspect and restore snapshots",
  group: "Cluster maintenance commands",
  commands: [
    {
      use: "save <filename>",
      short: "Download a snapshot from a member to a file",
      long: `Download a snapshot to a file, to an s3://BUCKET/KEY URL, or to stdout (-). In a directory or
an S3 prefix, which ends with /, the file is named by its cluster and time.

The snapshot holds every write that was acknowledged before the command began. It comes from a
healthy member, preferably a follower, or from another if that one fails. If no endpoint has a
quorum, the command fails. --require-quorum=false then saves the newest data that it finds, marked
as unconfirmed. Such a file never replaces a newer snapshot of the same cluster.

The command fails rather than take the disk space that a member on this host needs.
KVORUM_MIN_FREE_BYTES=0 turns that check off.`,
      flags: [
        {
          name: "keep",
          extension: true,
          kind: "uint",
          usage:
            "keep this many of the cluster's snapshots in the directory, and delete older ones",
        },
        {
          name: "directory",
          extension: true,
          kind: "bool",
          usage: "treat the destination as a directory or an S3 prefix, even without a final /",
        },
        {
          name: "compress",
          extension: true,
          kind: "bool",
          usage: "compress the snapshot with gzip; etcdutl reads it only after gunzip",
        },
        {
          name: "require-quorum",
          extension: true,
          kind: "bool",
          default: true,
          usage: "fail unless a quorum confirms the snapshot; set to false after a loss of quorum",
        },
        QUIET,
        {
          name: "skip-corrupt",
          extension: true,
          kind: "bool",
          usage:
            "omit and report corrupt records, and with --data-dir a damaged log, instead of failing",
        },
        {
          name: "data-dir",
          extension: true,
          kind: "string",
          usage: "read the data directory of a stopped member instead, without changing it",
        },
        {
          name: "wal-dir",
          extension: true,
          kind: "string",
          usage: "with --data-dir: the member's WAL directory, if it is elsewhere",
        },
      ],
      load: async () => (await import("./save.ts")).snapshotSave,
    },
    status,
    restore,
  ],
};
