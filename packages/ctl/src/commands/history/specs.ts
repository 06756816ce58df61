/** Definitions of the commands of our own for the past of keys. */
import type { CommandSpec, FlagSpec } from "../../grammar/command-spec.ts";
import { HISTORY_PURGE } from "./purge-spec.ts";
import { ALWAYS_PREFIX, changeFlags } from "../shared/flags.ts";

const group = "Key-value commands";
const ABOUT_TIMES = `A time is '10 min ago', 2h, 'yesterday 14:00', or ISO 8601 such as 2026-12-31T14:00; a plain number is a
revision. etcd knows no times, and forgets what was before a compaction.`;

const PREFIX: FlagSpec = {
  name: "prefix",
  kind: "bool",
  usage: "all keys that begin with the given one",
};

const history: CommandSpec = {
  name: "history",
  use: "history [options] <key or prefix>",
  completes: ["key"],
  short: "Shows when, how and by whom keys were changed",
  long: `Shows the changes of a key, or of all keys with a prefix, the newest first. Deletions are changes, too.

${ABOUT_TIMES}`,
  example: `  # Who changed this key, and when?
  kvorumctl history /app/name

  # The last 20 changes below a prefix, line by line
  kvorumctl history --prefix /app/ --limit 20 --diff

  # What happened that afternoon?
  kvorumctl history --prefix /app/ --since 'yesterday 14:00' --until 'yesterday 18:00'

  # For programs: one JSON object for each change
  kvorumctl history --prefix /app/ -w json`,
  group,
  own: true,
  flags: [
    PREFIX,
    {
      name: "since",
      kind: "string",
      usage: "only changes after this time, or from this revision on",
    },
    { name: "until", kind: "string", usage: "only changes up to this time or revision" },
    { name: "limit", kind: "int", usage: "show only so many changes, the newest (0: all)" },
    { name: "diff", kind: "bool", usage: "show what changed in the values, line by line" },
  ],
  commands: [HISTORY_PURGE],
  load: async () => (await import("./history.ts")).history,
};

const diff: CommandSpec = {
  name: "diff",
  use: "diff [options] <prefix> | <snapshot file> <snapshot file>",
  completes: ["key"],
  short: "Shows what differs between two times, clusters or snapshots",
  long: `Shows the keys that were added, removed and changed, with their values line by line: between two times, between this
cluster and another one, or between two snapshot files. JSON on one long line is compared member by member.

With --exit-code, the exit status is 0 without differences, 1 with differences, and 2 or more after an error.

${ABOUT_TIMES}`,
  example: `  # What has changed since this morning?
  kvorumctl diff /app/ --from 08:00

  # Is the other cluster a true copy? It is asked with the same user and certificates.
  kvorumctl diff /app/ --against 10.0.0.9:2379

  # The same for a script, with the endpoints, user and certificates of the context prod
  kvorumctl diff /app/ --against prod --exit-code

  # What was written between two backups?
  kvorumctl diff monday.db tuesday.db`,
  group,
  own: true,
  flags: [
    { name: "from", kind: "string", usage: "the earlier time or revision" },
    { name: "to", kind: "string", usage: "the later time or revision (default: now)" },
    {
      name: "against",
      kind: "strings",
      usage: "another cluster: the name of a context, or endpoints",
      completes: "context",
    },
    { name: "exit-code", kind: "bool", usage: "exit with status 1 if there are differences" },
    ALWAYS_PREFIX,
  ],
  load: async () => (await import("./diff.ts")).diff,
};

const undo: CommandSpec = {
  name: "undo",
  use: "undo [options] <key or prefix>",
  completes: ["key"],
  short: "Makes keys what they were before",
  long: `Takes back the last change of a key. With --to, makes a key, or all keys with a prefix, what they were then: keys
that were deleted since come back, and keys that were created since are deleted.

A key that somebody else changes meanwhile is not overwritten. Up to 128 keys are restored in one transaction, more in
several. After an interruption, run it again with the same revision.

${ABOUT_TIMES}`,
  example: `  # Take back the last change, or the deletion, of a key
  kvorumctl undo /app/name

  # See what would change, then do it
  kvorumctl undo --prefix /app/ --to '10 min ago' --dry-run
  kvorumctl undo --prefix /app/ --to '10 min ago'`,
  group,
  own: true,
  flags: [
    PREFIX,
    { name: "to", kind: "string", usage: "the time or the revision to go back to" },
    ...changeFlags("only show what would change"),
    {
      name: "without-lease",
      kind: "bool",
      usage: "also restore keys whose lease has ended, without a lease",
    },
  ],
  load: async () => (await import("./undo.ts")).undo,
};

export const PAST_COMMANDS: readonly CommandSpec[] = [history, diff, undo];
