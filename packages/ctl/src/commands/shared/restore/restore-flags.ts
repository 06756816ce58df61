/** The flags and help that `snapshot restore` and `backup restore` share. */
import { STORAGE_ENGINES } from "@kvorum/proto";
import type { FlagSpec } from "../../../grammar/command-spec.ts";
import { BULK_CHANGE_FLAGS, WRITE_BACK_FLAGS } from "../flags.ts";

const DEFAULT_MMAP_BYTES = 10_737_418_240n;

export const DATA_DIR_FLAGS: readonly FlagSpec[] = [
  { name: "data-dir", kind: "string", usage: "data directory to create" },
  {
    name: "wal-dir",
    kind: "string",
    usage: "separate directory for the WAL (default: inside --data-dir)",
  },
  {
    name: "storage-engine",
    kind: "string",
    default: "leveldb",
    usage: "storage engine of the new data directory: leveldb or rocksdb",
    choices: STORAGE_ENGINES,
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
    name: "allow-plaintext",
    kind: "bool",
    usage: "with http:// peer URLs, serve the data of a cluster that required mTLS without it",
  },
  {
    name: "initial-memory-map-size",
    kind: "uint",
    unit: "bytes",
    default: DEFAULT_MMAP_BYTES,
    usage: "no effect: accepted for compatibility with etcdutl",
  },
];

export const LIVE_FLAGS: readonly FlagSpec[] = [
  { name: "live", kind: "bool", usage: "replace the contents of the running cluster" },
  {
    name: "keep-users",
    kind: "bool",
    usage: "with --live, keep the cluster's users and roles instead of restoring them",
  },
  {
    name: "restore-users",
    kind: "bool",
    usage: "with --live, restore the backup's users and roles even if revoked access returns",
  },
  {
    name: "save-previous",
    kind: "string",
    usage:
      "with --live, new file for the replaced state (default: kvorum-before-restore-<UTC time>.db)",
  },
  { name: "no-save-previous", kind: "bool", usage: "with --live, do not save the replaced state" },
  {
    name: "prefix",
    kind: "string",
    usage: "with --live, write back only the keys with this prefix",
    completes: "key",
  },
  ...WRITE_BACK_FLAGS,
  ...BULK_CHANGE_FLAGS,
  {
    name: "allow-other-cluster",
    kind: "bool",
    usage: "with --live, accept a backup of an unrelated cluster",
  },
];

export const LIVE_HELP = `--live replaces all keys and leases of the running cluster atomically. It requires the root role and
confirmation, and first saves the current state to a snapshot file. The cluster keeps its members, settings
and alarms, whether authentication is enabled, and the credentials of root and of the caller. Other users and
roles come from the backup, unless --keep-users is set. If a user, password, role or permission would return,
the command requires --keep-users or --restore-users. The key history is cleared, all tokens are invalidated,
and watches end as compacted. An interruption leaves either the old state or the new one.

--live --prefix writes back one prefix with ordinary transactions, as "undo" does: keys that the backup lacks
are deleted, and keys that are modified concurrently are not overwritten. Keys with a live lease may be locks,
and are skipped unless --include-leased is set. --only-deleted recreates missing keys and changes nothing
else. It requires read and write permission for the prefix, and also works on etcd servers. It prints the
"undo" command that returns to the previous state.`;
