/** The flow of a live restore: check, confirm, stage on the members, save the previous state, commit. */
import {
  chooseRestoreRevision,
  EtcdError,
  GrpcCode,
  isClockRevision,
  RESTORE_BUMP_DEFAULT,
  RESTORE_BUMP_MIN,
  RestoreCommit,
  type RestoreContents,
  type RestorePurge,
} from "@kvorum/proto";
import type { SnapshotContents } from "@kvorum/server/offline";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import type { CommandContext } from "../../../command.ts";
import {
  badArguments,
  commandError,
  CtlError,
  exitCodeOf,
  interruptedError,
} from "../../../ctl-error.ts";
import { refuseOldEndpoint } from "../../../diagnosis/old-release.ts";
import { formatError } from "../../../format-error.ts";
import { humanizeBytes } from "../../../go/humanize.ts";
import { confirmOrAbort, requireInteractive } from "../../../io/confirm.ts";
import type { Io } from "../../../io/io.ts";
import { logLine, logWarning } from "../../../io/log.ts";
import { openSpinner } from "../../../io/progress.ts";
import { trapSignals } from "../../../io/signals.ts";
import { withOffline } from "../../../offline.ts";
import { pluralize } from "../../../printers/format-key.ts";
import type { Listing } from "../../../report.ts";
import type { Session } from "../../../session/session.ts";
import { withUnsupportedMessage } from "../with-unsupported-message.ts";
import { readBackupStatus } from "../read-backup-status.ts";
import { readBump } from "./restore-options.ts";
import { checkFormat, type ResultFields, resultListing } from "../result-listing.ts";
import {
  changesAccounts,
  effectFields,
  findEffects,
  formatEffects,
  requestPreview,
  type RestoreEffects,
} from "./restore-effects.ts";
import { RestoreSteps, UnknownOutcomeError, type Upload } from "./restore-steps.ts";
import { choosePreviousFile, savePrevious } from "./save-previous.ts";

/** A cluster that has passed the checks, and the options for restoring into it. */
export interface LiveRestore {
  readonly session: Session;
  readonly lineage: string;
  readonly timeline: string;
  readonly memberNames: ReadonlyMap<bigint, string>;
  readonly previousFile: string | undefined;
  readonly keepUsers: boolean;
  readonly restoreUsers: boolean;
  /** Undefined without `--bump-revision`. */
  readonly bump: number | undefined;
}

export interface LiveSource {
  /** Describes the restored state, such as "revision 7 of backup.db, 3 keys". */
  readonly description: string;
  /** Facts about the source that the preview, the prompt and the result repeat. */
  readonly warnings?: readonly string[];
  /** The highest revision that clients of the backed-up cluster may have seen. */
  readonly revisionMin: number;
  /** True if the backup is known to come from this cluster, so that its clients have seen no other cluster's revisions. */
  readonly isOwn: boolean;
  readonly upload: Upload;
  readonly readContents: (
    purges: readonly RestorePurge[],
  ) => SnapshotContents | Promise<SnapshotContents>;
}

/** Describes the effects of a restore before it runs. */
interface LivePreview {
  readonly description: string;
  readonly warnings?: readonly string[];
  /** Absent if the backup was not read. */
  readonly upload?: Upload;
  /** Undefined if they are unknown. */
  readonly effects: RestoreEffects | undefined;
  /** Why the restore cannot run until the command says whose users it wants. */
  readonly refusal?: string | undefined;
  /** The names of the members whose free disk space is unknown. */
  readonly uncheckedMembers: readonly string[];
}

/** A restore that fits on the members' disks. */
export type LivePlan = LiveSource & LivePreview;

export interface LiveOutcome {
  readonly previousRevision: number;
  readonly revision: number;
  /** Undefined if the previous state was not saved. */
  readonly savedRevision: number | undefined;
}

const UNSUPPORTED = "--live requires Kvorum on all members";
const LOCKS_WARNING =
  "Locks and elections are replaced too. Their holders may not notice before they next renew their leases.";
/** The WAL, the staged file and the second store, with the storage engine's overhead. */
const DISK_FACTOR = 3.5;

/** Makes the checks that need no backup data, so that they fail before a long download. */
export async function checkLiveRestore(context: CommandContext): Promise<LiveRestore> {
  const { flags, io } = context;
  const isDryRun = flags.bool("dry-run");
  const [keepUsers, restoreUsers] = [flags.bool("keep-users"), flags.bool("restore-users")];
  if (keepUsers && restoreUsers) {
    throw badArguments("--keep-users cannot be combined with --restore-users");
  }
  const session = await context.session();
  await checkFormat(context, session.printer);
  if (!isDryRun) await session.checkWritable();
  const alternative = "--prefix writes keys back without it";
  const { lineage, timeline } = await readBackupStatus(session, "--live", alternative);
  if (!isDryRun && !flags.bool("yes")) requireInteractive(io);
  await refuseOldEndpoint(session);
  // Asking for the state of an unknown restore changes nothing, but fails during a migration from etcd.
  const probe = { id: "0".repeat(16) };
  if (!isDryRun) {
    await withUnsupportedMessage(
      session.call((options) => session.client.backup.restore(probe, options)),
      UNSUPPORTED,
    );
  }
  const { members } = await session.call((options) => session.client.cluster.memberList(options));
  return {
    session,
    lineage,
    timeline,
    memberNames: new Map(members.map(({ ID, name }) => [ID, name || ID.toString(16)])),
    previousFile: await choosePreviousFile(flags),
    keepUsers,
    restoreUsers,
    bump: readBump(flags),
  };
}

function nameOf({ memberNames }: LiveRestore, id: bigint): string {
  return memberNames.get(id) ?? id.toString(16);
}

/** The members check this at the commit, but only after the upload, and not before release 0.10.0. */
async function findRefusal(
  cluster: RestoreContents,
  restored: SnapshotContents,
): Promise<string | undefined> {
  const reason = await withOffline((offline) => offline.describeRevivedAccess(cluster, restored));
  return (
    reason &&
    `${reason}; add --keep-users to keep the cluster's users and roles, or --restore-users to take the backup's`
  );
}

/** Changes nothing. */
export async function planLiveRestore(live: LiveRestore, source: LiveSource): Promise<LivePlan> {
  const { session, keepUsers } = live;
  const preview = await withUnsupportedMessage(
    requestPreview(session, source.upload.totalBytes),
    UNSUPPORTED,
  );
  const [contents, space] = [preview.contents!, preview.space!];
  const restored = await source.readContents(contents.purges);
  const effects = await findEffects(session, contents, restored, keepUsers);
  const refusal =
    keepUsers || live.restoreUsers ? undefined : await findRefusal(contents, restored);
  const unchecked = [...space.unmeasuredMemberIds, ...space.unreachableMemberIds];
  return { ...source, effects, refusal, uncheckedMembers: unchecked.map((id) => nameOf(live, id)) };
}

/** The dry run of an encrypted backup whose key is not at hand. */
export function unreadPlan({ memberNames }: LiveRestore, description: string): LivePreview {
  return { description, effects: undefined, uncheckedMembers: [...memberNames.values()] };
}

function describeChecks({
  effects,
  uncheckedMembers: names,
  upload,
  warnings = [],
}: LivePreview): string[] {
  if (upload === undefined || effects === undefined) {
    return [
      "Not checked without --identity: which users, roles and purged values come back, and the members' free disk space.",
    ];
  }
  const lines = [...formatEffects(effects), ...warnings.map((text) => `Warning: ${text}`)];
  if (names.length === 0) return lines;
  return [
    ...lines,
    `Warning: the free disk space of ${names.join(", ")} is unknown; ` +
      `every member needs about ${humanizeBytes(DISK_FACTOR * upload.totalBytes)} for the restore`,
  ];
}

function describeEffects(live: LiveRestore, plan: LivePreview): string[] {
  const { description } = plan;
  const { memberNames, keepUsers, previousFile } = live;
  return [
    `all keys and leases of the cluster (${[...memberNames.values()].join(", ")}) with ${description}.`,
    keepUsers
      ? "Members, settings, users and roles are kept."
      : "Members, settings and the credentials of root and the caller are kept. Other users and roles come from the backup.",
    "The key history is cleared, all tokens are invalidated, and watches end as compacted.",
    LOCKS_WARNING,
    previousFile === undefined
      ? "The current state is NOT saved."
      : `The current state is first saved to ${previousFile}.`,
    ...describeChecks(plan),
  ];
}

async function confirm(io: Io, live: LiveRestore, plan: LivePlan): Promise<void> {
  const [first, ...rest] = describeEffects(live, plan);
  for (const line of [`This replaces ${first}`, ...rest]) io.err(`${line}\n`);
  await confirmOrAbort(io, "Continue?");
}

interface Run {
  readonly steps: RestoreSteps;
  readonly signal: AbortSignal;
  /** Names the current stage. Only a terminal shows `detail`. */
  readonly show: (stage: string, detail: string) => void;
  readonly warn: (message: string) => void;
}

const formatTransfer = (bytes: number, total: number): string =>
  `${humanizeBytes(bytes)} of ${humanizeBytes(total)}`;

/** Does everything before the commit, and resolves to the revision of the saved state. */
async function stage(live: LiveRestore, source: LiveSource, run: Run): Promise<number | undefined> {
  const { session, previousFile: path } = live;
  const { steps, signal, show } = run;
  const { upload } = source;
  await steps.upload(upload, (bytes) =>
    show("uploading", formatTransfer(bytes, upload.totalBytes)),
  );
  return steps.renewDuring(async () => {
    await steps.prepare(
      (id) => nameOf(live, id),
      (names) => show("preparing the members", `waiting for ${names.join(", ")}`),
    );
    if (path === undefined) return undefined;
    const onProgress = (bytes: number, total: number): void =>
      show("saving the previous state", formatTransfer(bytes, total));
    return savePrevious(session, { path, signal, onProgress });
  });
}

function planCommit(
  { bump, keepUsers, restoreUsers }: LiveRestore,
  { revisionMin, isOwn }: LiveSource,
  { steps, warn }: Run,
): RestoreCommit {
  const users = { keepUsers, restoreUsers };
  if (bump !== undefined) return RestoreCommit.create({ revisionMin, bump, ...users });
  const highest = Math.max(revisionMin, steps.clusterRevision);
  if (isOwn && !isClockRevision(highest)) {
    return RestoreCommit.create({ revisionMin, bump: RESTORE_BUMP_DEFAULT, ...users });
  }
  const revision = chooseRestoreRevision(highest, Date.now(), warn);
  return RestoreCommit.create({
    revisionMin: revision - RESTORE_BUMP_MIN,
    bump: RESTORE_BUMP_MIN,
    ...users,
  });
}

async function stageAndCommit(
  live: LiveRestore,
  source: LiveSource,
  run: Run,
): Promise<LiveOutcome> {
  const { steps, signal, show } = run;
  let savedRevision: number | undefined;
  try {
    savedRevision = await stage(live, source, run);
    signal.throwIfAborted();
  } catch (error) {
    // Nothing can commit the restore now, so a failed abort only delays freeing its space.
    await steps.abort().catch(() => undefined);
    throw error;
  }
  show("committing", "waiting for the cluster");
  const { previousRevision, revision } = await steps.commit(planCommit(live, source, run));
  return { previousRevision, revision, savedRevision };
}

function explainFailure(
  error: unknown,
  { previousFile }: LiveRestore,
  signal: AbortSignal,
): CtlError {
  if (error instanceof UnknownOutcomeError) {
    const saved = previousFile === undefined ? "" : `; the previous state is in ${previousFile}`;
    return new CtlError(error.exitCode, `${error.message}${saved}`, { cause: error.cause });
  }
  if (signal.aborted) return interruptedError("interrupted; nothing was changed");
  const code = exitCodeOf(error);
  // A refusal by a member is a complete sentence, without gRPC's prefix.
  const isRefusal =
    error instanceof EtcdError &&
    error.status === undefined &&
    error.code === GrpcCode.FailedPrecondition;
  return new CtlError(
    code,
    `${isRefusal ? error.message : formatError(error)}; nothing was changed`,
    { cause: error },
  );
}

export async function replaceContents(
  { flags, io }: CommandContext,
  live: LiveRestore,
  plan: LivePlan,
): Promise<LiveOutcome> {
  if (plan.refusal !== undefined) throw commandError(`${plan.refusal}; nothing was changed`);
  if (!flags.bool("yes")) await confirm(io, live, plan);
  if (io.isQuiet === true) {
    for (const line of describeChecks(plan)) if (line.startsWith("Warning")) io.err(`${line}\n`);
  }
  // A closed pipe or terminal must not end the process between the steps.
  io.ignoreClosedPipes?.();
  const spinner = await openSpinner(io, "restoring");
  const trap = trapSignals(["SIGHUP", "SIGINT", "SIGTERM"]);
  const { signal } = trap;
  const { client, call } = live.session;
  const steps = new RestoreSteps(
    (request, options) =>
      call((timeout) => client.backup.restore(request, { ...timeout, ...options })),
    signal,
  );
  let lastStage = "";
  const show = (name: string, detail: string): void => {
    spinner.show(`${name}, ${detail}`);
    if (!io.stderrIsTTY && name !== lastStage) logLine(io, "info", name);
    lastStage = name;
  };
  const warnings: string[] = [];
  const warn = (message: string): void => void warnings.push(message);
  try {
    return await stageAndCommit(live, plan, { steps, signal, show, warn });
  } catch (error) {
    throw explainFailure(error, live, signal);
  } finally {
    trap.release();
    spinner[Symbol.dispose]();
    for (const message of warnings) logWarning(io, message);
  }
}

/** A dry run has no `outcome`. */
export function liveReport(
  live: LiveRestore,
  plan: LivePreview,
  sourceFields: ResultFields,
  outcome?: LiveOutcome,
): Listing {
  const { previousFile } = live;
  const { description, effects, uncheckedMembers } = plan;
  const savedRevision = outcome?.savedRevision;
  const unsaved =
    savedRevision === undefined ? null : Math.max(0, outcome!.previousRevision - savedRevision);
  const fields = {
    ...sourceFields,
    newRevision: outcome?.revision ?? null,
    previousRevision: outcome?.previousRevision ?? null,
    previousFile: previousFile ?? null,
    unsavedRevisions: unsaved,
    ...effectFields(effects),
    uncheckedMembers,
  };
  if (outcome === undefined) {
    const [first, ...rest] = describeEffects(live, plan);
    if (plan.refusal !== undefined) rest.push(`The restore would be refused: ${plan.refusal}`);
    return resultListing([`Would replace ${first}`, ...rest], fields);
  }
  const lines = [
    `Restored ${description}, into the running cluster`,
    `Its revision went from ${outcome.previousRevision} to ${outcome.revision}, marked compacted so that watchers list again.`,
    LOCKS_WARNING,
    ...describeChecks(plan),
  ];
  if (previousFile !== undefined) {
    lines.push(
      `To return to the previous state: ${kvorumctl("snapshot restore", [previousFile], { live: true, "restore-users": changesAccounts(effects) })}`,
    );
  }
  if (unsaved) {
    lines.push(
      `That file lacks the last ${pluralize(unsaved, "revision")}, written after it was saved.`,
    );
  }
  return resultListing(lines, fields);
}
