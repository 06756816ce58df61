/** The commands of continuous backup. */
import type { CommandDeclaration, FlagSpec } from "../../grammar/command-spec.ts";
import { DATA_DIR_FLAGS, LIVE_FLAGS, LIVE_HELP } from "../shared/restore/restore-flags.ts";
import { IDENTITY_FLAG, YES_FLAG } from "../shared/flags.ts";

const FROM: FlagSpec = {
  name: "from",
  kind: "string",
  usage: "archive to use: s3://BUCKET/PATH, file:///PATH or a directory (default: the cluster's)",
};
const ANY_FROM: FlagSpec = {
  ...FROM,
  usage:
    "archive, snapshot or directory of snapshots: a path, a URL, or - (default: the cluster's archive)",
};
const FROM_HELP =
  "With --from, no cluster is contacted. S3 credentials come from the usual AWS variables and profiles.";

const status: CommandDeclaration = {
  use: "status",
  short: "Show the state of the cluster's continuous backup",
  long: `Show the archiver, the newest restorable point, the lag, and the last snapshot and verification. Requires the
root role. The exit status is 7 if continuous backup is not enabled or needs attention.`,
  example: `  kvorumctl backup status
  kvorumctl backup status -o json`,
  load: async () => (await import("./status.ts")).backupStatus,
};

const now: CommandDeclaration = {
  use: "now",
  short: "Archive a full snapshot now",
  long: `Ask the archiver for a full snapshot, and wait until it is in the archive. Requires the root role. Fails if
the archiver keeps failing. Only an explicit --command-timeout limits the wait.`,
  example: `  kvorumctl backup now`,
  load: async () => (await import("./now.ts")).backupNow,
};

const list: CommandDeclaration = {
  use: "list [options]",
  short: "List the time spans that can be restored",
  long: `List the restorable time spans and the gaps of each timeline. Every restore starts a new timeline.

${FROM_HELP}`,
  example: `  kvorumctl backup list
  kvorumctl backup list --from s3://backups/prod`,
  flags: [FROM],
  load: async () => (await import("./list.ts")).backupList,
};

const verify: CommandDeclaration = {
  use: "verify [options]",
  short: "Replay the archive and compare hashes",
  long: `Restore the archive into temporary files, replay its log, and compare the result with later snapshots and with
hashes from the running cluster. Fails if an object is missing or corrupt, or if a hash differs. Recorded gaps
are warnings. The outcome is recorded in the archive. $TMPDIR needs room for twice the database; if it is not
writable, /var/tmp or the current directory is used.

${FROM_HELP}`,
  example: `  kvorumctl backup verify

  # Verify only what a restore of the latest state needs
  kvorumctl backup verify --from s3://backups/prod --identity key.txt --latest`,
  flags: [
    ANY_FROM,
    IDENTITY_FLAG,
    { name: "timeline", kind: "string", usage: "verify only this timeline (an ID or its prefix)" },
    { name: "latest", kind: "bool", usage: "verify only the newest snapshot and the log after it" },
  ],
  load: async () => (await import("./verify.ts")).backupVerify,
};

const prune: CommandDeclaration = {
  use: "prune [options]",
  short: "Delete old backups from the archive",
  long: `Delete what is beyond a retention limit, or a whole timeline. The last verified chain is always kept. Requires
confirmation. The archiver prunes by itself, according to --backup-retention and --backup-retention-count.

A limit applies to one cluster's timelines. If the archive has several current ones, choose with --timeline.
Ages count back from the end of the backup, and only while the cluster was running.

${FROM_HELP}`,
  example: `  # Show what would stay restorable with a retention of two days
  kvorumctl backup prune --retention 2d --dry-run

  # Delete the timeline of a trial restore
  kvorumctl backup prune --from s3://backups/prod --drop-timeline 3f9a61c2 --yes`,
  flags: [
    FROM,
    { name: "retention", kind: "duration", usage: "keep every point of this period restorable" },
    { name: "retention-count", kind: "int", usage: "keep this many full snapshots per timeline" },
    {
      name: "timeline",
      kind: "string",
      usage: "apply the limit to the cluster of this timeline (an ID or its prefix)",
    },
    { name: "drop-timeline", kind: "string", usage: "delete this timeline (an ID or its prefix)" },
    { name: "dry-run", kind: "bool", usage: "show what would be deleted without deleting it" },
    YES_FLAG,
  ],
  load: async () => (await import("./prune.ts")).backupPrune,
};

const restore: CommandDeclaration = {
  use: "restore [options] --data-dir <dir> | --output <file> | --live",
  short: "Restore the state at any time or revision",
  long: `Restore the latest state, or the state at --to, into a member's data directory, a snapshot file or the running
cluster. --data-dir and --output need only the archive. $TMPDIR needs room for twice the database.

Times can be written as '10 min ago', 2h, 'yesterday 14:00' or ISO 8601 (2026-12-31T14:00). A plain number
is a revision.

The revision is raised above any that clients may have seen and is marked compacted, so that watchers list
again. A new cluster derives it from the clock, so that it also exceeds those of earlier restores.

${LIVE_HELP}`,
  example: `  # Rebuild a lost cluster: restore one member, start it, and invite the others
  kvorumctl backup restore --from s3://backups/prod --data-dir /var/lib/kvorum/data

  # Write the state of yesterday afternoon to a snapshot file
  kvorumctl backup restore --from /mnt/backups --to 'yesterday 14:00' --output yesterday.db

  # Roll the running cluster back
  kvorumctl backup restore --live --to '10 min ago'

  # Preview writing back one prefix
  kvorumctl backup restore --live --prefix /app/ --to 2h --dry-run --diff`,
  flags: [
    { ...FROM, usage: ANY_FROM.usage.replace("default:", "default with --live:") },
    { name: "to", kind: "string", usage: "time or revision to restore (default: the latest)" },
    { name: "timeline", kind: "string", usage: "timeline to restore from (an ID or its prefix)" },
    IDENTITY_FLAG,
    {
      name: "output",
      shorthand: "o",
      kind: "string",
      usage: "write a snapshot to this file, or - for stdout; select the output format with -w",
    },
    ...DATA_DIR_FLAGS,
    {
      name: "bump-revision",
      kind: "uint",
      usage: "add this amount to the highest revision instead; 0 keeps the restored revision",
    },
    {
      name: "mark-compacted",
      kind: "bool",
      usage: "no effect: a bumped revision is always marked compacted",
    },
    ...LIVE_FLAGS,
  ],
  load: async () => (await import("./restore.ts")).backupRestore,
};

export const backup: CommandDeclaration = {
  use: "backup <subcommand>",
  short: "Inspect, verify and restore continuous backups",
  long: `Inspect, verify and restore continuous backups, which members write when they are started with --backup-to.
Not supported by etcd servers.`,
  example: `  kvorumctl backup status
  kvorumctl backup list --from s3://backups/prod
  kvorumctl backup restore --live --to '10 min ago'`,
  group: "Cluster maintenance commands",
  extension: true,
  commands: [status, list, verify, now, prune, restore],
};
