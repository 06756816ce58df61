/** Reads and validates the flags that `snapshot restore` and `backup restore` share. */
import { STORAGE_ENGINES, type StorageEngine, RESTORE_BUMP_MIN } from "@kvorum/proto";
import type { RestoreOptions } from "@kvorum/server/offline";
import { badArguments } from "../../../ctl-error.ts";
import type { FlagValues } from "../../../grammar/flag-values.ts";
import { rejectEmptyFlags } from "../arguments.ts";
import { WRITE_BACK_FLAGS } from "../flags.ts";
import { DATA_DIR_FLAGS } from "./restore-flags.ts";

export type DataDirTarget = Omit<
  RestoreOptions,
  "snapshotPath" | "skipHashCheck" | "bumpRevision" | "markCompacted" | "log"
>;

export const DATA_DIR_FLAG_NAMES: readonly string[] = DATA_DIR_FLAGS.map(({ name }) => name);
const WHOLE_STORE_FLAG_NAMES = ["keep-users", "restore-users", "save-previous", "no-save-previous"];
const PREFIX_FLAG_NAMES = ["diff", ...WRITE_BACK_FLAGS.map(({ name }) => name)];

/** Keeps revisions well within the safe integers. */
const BUMP_MAX = 2 ** 50;

export function readDataDirFlags(flags: FlagValues): DataDirTarget {
  const name = flags.string("name");
  return {
    name,
    dataDir: flags.string("data-dir") || `${name}.etcd`,
    walDir: flags.string("wal-dir"),
    storageEngine: readStorageEngine(flags),
    initialCluster: flags.string("initial-cluster"),
    initialClusterToken: flags.string("initial-cluster-token"),
    initialAdvertisePeerUrls: flags.string("initial-advertise-peer-urls").split(","),
    allowsPlaintext: flags.bool("allow-plaintext"),
  };
}

export function memberNames({ initialCluster }: Pick<DataDirTarget, "initialCluster">): string[] {
  return [...new Set(initialCluster.split(",").map((member) => member.split("=")[0]!))];
}

export function readStorageEngine(flags: FlagValues): StorageEngine {
  const given = flags.string("storage-engine");
  const engine = STORAGE_ENGINES.find((name) => name === given);
  if (engine !== undefined) return engine;
  throw badArguments(
    `--storage-engine must be ${STORAGE_ENGINES.join(" or ")}, not ${JSON.stringify(given)}`,
  );
}

/** Throws if any of the flags is set. `reason` follows the flag's name in the message. */
export function rejectFlags(flags: FlagValues, names: readonly string[], reason: string): void {
  const given = names.find((name) => flags.isGiven(name));
  if (given !== undefined) throw badArguments(`--${given} ${reason}`);
}

/** Returns undefined if `--bump-revision` is not set. */
export function readBump(flags: FlagValues): number | undefined {
  const bump = flags.changed("bump-revision") ? flags.number("bump-revision") : undefined;
  if (bump !== undefined && bump > BUMP_MAX) {
    throw badArguments(`--bump-revision must be at most ${BUMP_MAX}`);
  }
  if (flags.changed("mark-compacted") && flags.bool("mark-compacted") === (bump === 0)) {
    throw badArguments(
      "a revision is marked compacted exactly if it is bumped; omit --mark-compacted",
    );
  }
  return bump;
}

/** `liveOnly` names the command's own flags that require `--live`. */
export function checkLiveFlags(flags: FlagValues, liveOnly: readonly string[] = []): void {
  if (!flags.bool("live")) {
    const names = [
      ...WHOLE_STORE_FLAG_NAMES,
      "prefix",
      ...PREFIX_FLAG_NAMES,
      "allow-other-cluster",
      ...liveOnly,
    ];
    return rejectFlags(flags, names, "requires --live");
  }
  rejectFlags(flags, DATA_DIR_FLAG_NAMES, "cannot be combined with --live");
  if (flags.changed("prefix")) {
    const names = [...WHOLE_STORE_FLAG_NAMES, "bump-revision", "mark-compacted"];
    return rejectFlags(flags, names, "cannot be combined with --prefix");
  }
  rejectFlags(flags, PREFIX_FLAG_NAMES, "requires --prefix");
  rejectEmptyFlags(flags, ["save-previous"]);
  if (flags.bool("no-save-previous")) {
    rejectFlags(flags, ["save-previous"], "cannot be combined with --no-save-previous");
  }
  if ((readBump(flags) ?? RESTORE_BUMP_MIN) < RESTORE_BUMP_MIN) {
    throw badArguments(
      `with --live, --bump-revision must be at least ${RESTORE_BUMP_MIN}, or watchers would miss the restore`,
    );
  }
}
