/** `backup restore --data-dir` and `--output`, which need only the archive. */
import { access, constants, readdir } from "node:fs/promises";
import { dirname, relative, resolve, sep } from "node:path";
import { chooseRestoreRevision, provisionalRestoreRevision } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { shellQuote } from "@kvorum/proto/text";
import type { RestoredPoint } from "@kvorum/server/offline";
import { offlineResumeLines } from "../../advice/resume-backup.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import { followLinks, tryStat } from "../../io/file-identity.ts";
import { deriveIo } from "../../io/io.ts";
import { logWarning } from "../../io/log.ts";
import { withOsError } from "../../io/os-error.ts";
import { type Destination, openOutputStream, type OutputStream } from "../../io/output-stream.ts";
import { withProgressBar } from "../../io/progress.ts";
import { withWorkDirectory } from "../../io/work-directory.ts";
import type { Listing } from "../../report.ts";
import { describeInvocation } from "../shared/restore/restore-advice.ts";
import { type DataDirTarget, memberNames, readBump } from "../shared/restore/restore-options.ts";
import { type ResultFields, resultListing } from "../shared/result-listing.ts";
import {
  formatDownload,
  formatPlanned,
  formatRestored,
  type PlannedSource,
  sourceFields,
  withRestoredState,
} from "./planned-source.ts";
import { withReplayProgress } from "./with-archive.ts";

/** A backup from before 0.7.0 does not show who issued the certificates, so its restore cannot warn of their loss. */
const KEEP_CA_HINT =
  'If the cluster issued its own certificates, use "kvorum init --restore" with --ca-backup instead.';

interface NewRevision {
  /** 0 keeps the restored revision. */
  readonly newRevision: number;
  /** If true, `newRevision` is a lower bound, and the members agree on the revision when they start. */
  readonly autoBump: boolean;
}

function chooseNewRevision(
  { flags, io }: Pick<CommandContext, "flags" | "io">,
  { revisionMin, highestRevision }: PlannedSource["plan"],
  target?: DataDirTarget,
): NewRevision {
  const bump = readBump(flags);
  if (bump !== undefined) return { newRevision: bump && highestRevision + bump, autoBump: false };
  if (target !== undefined && memberNames(target).length > 1) {
    return {
      newRevision: provisionalRestoreRevision(revisionMin, highestRevision),
      autoBump: true,
    };
  }
  const warn = (message: string): void => logWarning(io, message);
  return { newRevision: chooseRestoreRevision(highestRevision, Date.now(), warn), autoBump: false };
}

function formatNewRevision({ newRevision, autoBump }: NewRevision): string {
  if (newRevision === 0) {
    return "Without a revision bump, clients that saw a later revision must be restarted.";
  }
  const text = `New revision: ${newRevision}, marked compacted so that watchers list again.`;
  return autoBump ? `${text} The members raise it above earlier restores when they start.` : text;
}

type Target = { readonly dataDir: string } | { readonly file: string };

function restoreFields(
  source: PlannedSource,
  { newRevision, autoBump }: NewRevision,
  target: Target,
  point?: RestoredPoint,
): ResultFields {
  const bump = { newRevision: newRevision || null, ...(autoBump && { autoBump }) };
  return { ...sourceFields(source, point), ...bump, ...target };
}

function dryRunReport(source: PlannedSource, bump: NewRevision, target: Target): Listing {
  const path = "file" in target ? target.file : target.dataDir;
  const lines = [
    `Would restore ${formatPlanned(source)} to ${path}`,
    formatDownload(source),
    formatNewRevision(bump),
  ];
  return resultListing(lines, restoreFields(source, bump, target));
}

function nextSteps({ name, dataDir, walDir, initialCluster }: DataDirTarget): string[] {
  const wal = walDir === "" ? "" : ` --wal-dir ${shellQuote(walDir)}`;
  // The invocation's context and the current one belong to the cluster that wrote the archive.
  const restored = { endpoints: "RESTORED_MEMBER_URL" };
  return [
    "Next, start the member with its usual flags, but a copy without --backup-to:",
    `  kvorum --name ${shellQuote(name)} --data-dir ${shellQuote(dataDir)}${wal}`,
    ...(memberNames({ initialCluster }).length > 1
      ? [
          "Restore the other members of --initial-cluster with the same --timeline and --to revision.",
        ]
      : [
          "Then add each of the other members:",
          `  ${kvorumctl("member invite", [], { name: "NAME", ...restored }).standalone()}`,
        ]),
  ];
}

/** A new ext4 volume has `lost+found`, and an interrupted restore leaves the others. */
const IGNORED_ENTRY = /^(?:lost\+found|restore\.tmp|restore\.lock)$/;

function checkWritable(directory: string): Promise<void> {
  return withOsError("write to", directory, () => access(`${directory}${sep}.`, constants.W_OK));
}

async function checkOutputFile(path: string): Promise<void> {
  const stats = await tryStat(path);
  if (stats?.isDirectory() === true || path.endsWith(sep)) {
    throw badArguments(`--output: ${path} is a directory; name a file, or use --data-dir`);
  }
  if (path === "-" || stats?.isFile() === false) return;
  await checkWritable(dirname(await withOsError("open", path, () => followLinks(path))));
}

/** `other`, the restore's other directory, may be nested inside this one. */
async function checkDirectory(flag: string, directory: string, other: string): Promise<void> {
  let existing = resolve(directory);
  while ((await tryStat(existing)) === undefined && dirname(existing) !== existing) {
    existing = dirname(existing);
  }
  await checkWritable(existing);
  if (existing !== resolve(directory)) return;
  const [nested] = relative(directory, other).split(sep);
  const names = await withOsError("read", directory, () => readdir(directory));
  if (names.every((name) => name === nested || IGNORED_ENTRY.test(name))) return;
  const text = `${flag} ${quote(directory)} is not empty; move its contents away, or choose another directory`;
  throw commandError(text);
}

/** Modifies nothing, so that it can run in a dry run and before a long download. */
async function checkDataDir(target: DataDirTarget): Promise<void> {
  const { name, initialCluster, dataDir, walDir } = target;
  if (!initialCluster.split(",").some((member) => member.trim().startsWith(`${name}=`))) {
    throw badArguments(
      `--initial-cluster has no member named ${quote(name)}; add it, or change --name`,
    );
  }
  await checkDirectory("data-dir", dataDir, walDir || dataDir);
  if (walDir !== "") await checkDirectory("wal-dir", walDir, dataDir);
}

export async function restoreToDataDir(
  { flags, io }: CommandContext,
  source: PlannedSource,
  target: DataDirTarget,
): Promise<Listing> {
  const { archive, plan } = source;
  const { dataDir } = target;
  const bump = chooseNewRevision({ flags, io }, plan, target);
  if (flags.bool("dry-run")) {
    await checkDataDir(target);
    return dryRunReport(source, bump, { dataDir });
  }
  const from = flags.string("from");
  const { revision, timeMs } = plan.target;
  // A relative time would select another point when the advice is followed.
  const to = timeMs === undefined ? revision?.toString() : new Date(timeMs).toISOString();
  const selection = { timeline: plan.timeline, to: flags.changed("to") && to };
  const command = kvorumctl("backup restore", [], {
    from,
    ...selection,
    "bump-revision": readBump(flags),
  });
  const invocation = describeInvocation({ flags, io }, target, command, {
    restore: from,
    ...selection,
  });
  let hasRemedy = false;
  const point = await withWorkDirectory([dirname(dataDir)], (workDirectory) =>
    withReplayProgress(io, `restoring from ${archive.url}`, ({ warnNow, ...progress }) =>
      archive.restoreDataDir(plan, {
        ...target,
        ...progress,
        workDirectory,
        ...bump,
        advice: {
          ...invocation,
          warn: (text) => {
            hasRemedy = true;
            warnNow(text);
          },
        },
      }),
    ),
  );
  const lines = [
    `Restored ${formatRestored(point)}, to ${dataDir}`,
    formatNewRevision(bump),
    ...(hasRemedy ? [] : [KEEP_CA_HINT]),
    ...nextSteps(target),
    ...offlineResumeLines(point.backupSettings),
  ];
  return resultListing(lines, restoreFields(source, bump, { dataDir }, point));
}

/** Opens a pipe before anything else can fail, so that its reader sees EOF. A regular file has no stream. */
export async function withOutput<T>(
  { flags }: CommandContext,
  work: (stream: OutputStream | undefined) => Promise<T>,
): Promise<T> {
  const path = flags.string("output");
  if (/^[a-z0-9]+:\/\//i.test(path)) throw badArguments("--output takes a local file, not a URL");
  const stream = flags.bool("dry-run") ? undefined : await openOutputStream(path);
  try {
    if (stream === undefined) await checkOutputFile(path);
    if (stream?.isTerminal === true) {
      throw badArguments(
        "cannot write a snapshot to a terminal; redirect the output or specify a file",
      );
    }
    if (stream?.isStdout === true && flags.isGiven("write-out")) {
      throw badArguments("-w cannot be combined with writing the snapshot to stdout");
    }
    return await work(stream);
  } finally {
    await stream?.close();
  }
}

export async function restoreToFile(
  context: CommandContext,
  source: PlannedSource,
  stream: OutputStream | undefined,
): Promise<Listing | undefined> {
  const { flags } = context;
  const file = flags.string("output");
  const bump = chooseNewRevision(context, source.plan);
  if (flags.bool("dry-run")) return dryRunReport(source, bump, { file });
  // Messages must not end up in the snapshot if stderr is redirected to it.
  const silenced = { err: () => undefined, stderrIsTTY: false };
  const io = stream?.isStderr === true ? deriveIo(context.io, silenced) : context.io;
  const point = await withRestoredState(io, source, async (state) => {
    const { totalBytes, chunks } = await state.snapshot(bump.newRevision);
    const write = (destination: Destination): Promise<void> =>
      withProgressBar(io, { title: "Writing", unit: "bytes" }, async (bar) => {
        await destination.reserve?.(totalBytes);
        let written = 0;
        for await (const chunk of chunks) {
          await destination.append(chunk);
          written += chunk.length;
          bar.advance(written, totalBytes);
        }
      });
    if (stream === undefined) await AtomicFile.write(file, write);
    else await write(stream).then(() => stream.commit());
    return state.point;
  });
  const lines = [
    `Restored ${formatRestored(point)}, to ${stream?.isStdout === true ? "stdout" : file}`,
    formatNewRevision(bump),
  ];
  if (stream?.isStdout !== true) {
    return resultListing(lines, restoreFields(source, bump, { file }, point));
  }
  for (const line of lines) io.err(`${line}\n`);
  return undefined;
}
