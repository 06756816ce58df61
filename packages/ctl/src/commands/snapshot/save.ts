import { UnreachableError } from "@kvorum/client";
import { EtcdError, GrpcCode, provenanceWarnings } from "@kvorum/proto";
import { MILLISECOND } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command, CommandContext } from "../../command.ts";
import { interruptedError, ioError } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { LINE_BREAK } from "../../io/escape.ts";
import { deriveIo, type Io } from "../../io/io.ts";
import { logWarning } from "../../io/log.ts";
import type { OutputStream } from "../../io/output-stream.ts";
import { openProgress } from "../../io/progress.ts";
import type { Session } from "../../session/session.ts";
import { singleArgument } from "../shared/arguments.ts";
import { elapsedSince, printResult } from "../shared/print-result.ts";
import { reportStoredSnapshot } from "../shared/report-stored-snapshot.ts";
import {
  type DownloadedSnapshot,
  type DownloadOptions,
  downloadSnapshot,
} from "../shared/snapshot/download-snapshot.ts";
import { isSourceFailure } from "../shared/snapshot/source-error.ts";
import { openSpool } from "./open-spool.ts";
import { protectNewer } from "./protect-newer.ts";
import { openTarget, type SaveTarget } from "./save-target.ts";
import {
  acceptsNewFields,
  printSummary,
  provenanceFields,
  provenanceRows,
  type SummaryRow,
  wantsSummary,
} from "./snapshot-summary.ts";
import { withQuiet } from "./with-quiet.ts";

/** A TLS error or a wrong address also ends as a timeout, but says nothing about the member's health. */
function mayBeDown(error: unknown): boolean {
  if (!(error instanceof EtcdError) || error.code !== GrpcCode.DeadlineExceeded) return false;
  const { cause } = error;
  if (!(cause instanceof UnreachableError)) return true;
  return cause.failures.every(
    ({ reason }) => reason === "connectionRefused" || reason === "noAnswer",
  );
}

/** Takes a snapshot from a context's own endpoints, and from the members that it has learned only if those fail. */
async function downloadPreferringOwn(
  session: Session,
  options: Omit<DownloadOptions, "signal">,
): Promise<DownloadedSnapshot> {
  const { own } = session;
  if (own === undefined) return downloadSnapshot(session, options);
  const unreachable = new AbortController();
  const { signal } = unreachable;
  // The probe runs beside the download's first requests, which would wait for a stopped member.
  const probed = own.responds().then((responds) => (responds ? undefined : unreachable.abort()));
  let canRestart = true;
  const open: DownloadOptions["open"] = async (...source) => {
    await probed;
    signal.throwIfAborted();
    ({ canRestart } = options);
    return options.open(...source);
  };
  const { endpoints } = own;
  try {
    return await downloadSnapshot({ ...session, endpoints }, { ...options, open, signal });
  } catch (error) {
    await probed;
    const acceptsOthers = options.requiresQuorum && canRestart && isSourceFailure(error);
    if (!signal.aborted && !acceptsOthers) throw error;
    return downloadSnapshot(session, options);
  }
}

/** The log lines are etcdctl's. */
async function download(session: Session, io: Io, target: SaveTarget): Promise<DownloadedSnapshot> {
  const { flags } = session;
  const { directory, retention } = target;
  const { endpoints } = session.own ?? session;
  using progress = await openProgress(io, `saving snapshot of ${endpoints.join(",")}`);
  const start = process.hrtime.bigint();
  // A large database takes longer than the default timeout, so only an explicit --command-timeout applies.
  const timeout = flags.changed("command-timeout") ? flags.number("command-timeout") : 0;
  try {
    if (target.prepare) progress.log("created temporary db file", { path: await target.prepare() });
    const snapshot = await downloadPreferringOwn(session, {
      open: (provenance, endpoint, totalBytes) => {
        progress.log("opened snapshot stream; downloading", {});
        progress.log("fetching snapshot", { endpoint });
        return target.open(provenance, totalBytes);
      },
      amend: retention && ((provenance, copy) => retention.amend(provenance, copy)),
      openSpool: (bytes) => openSpool(bytes, directory?.localPath, bytes).catch(() => undefined),
      beforeCommit: async ({ endpoint, bytes, version, provenance, index, memberIds }) => {
        progress.log("completed snapshot read; closing", {});
        const [size, took] = [humanizeBytes(bytes), elapsedSince(start)];
        progress.log("fetched snapshot", { endpoint, size, took, "etcd-version": version });
        if (!target.stream)
          await protectNewer(io, target.pathOf(provenance), { ...provenance, index }, memberIds);
      },
      canRestart: target.stream === undefined,
      requiresQuorum: flags.bool("require-quorum"),
      acceptsRehearsal: !flags.changed("require-quorum"),
      acceptsDiskFault: !flags.changed("require-quorum"),
      compresses: flags.bool("compress"),
      skipsCorrupt: flags.bool("skip-corrupt"),
      timeoutMs: timeout / MILLISECOND || undefined,
      onProgress: (bytes, totalBytes) => progress.advance(bytes, totalBytes),
      onWarning: (text) => progress.warn(text),
    });
    progress.log("saved", { path: target.pathOf(snapshot.provenance) });
    return snapshot;
  } catch (error) {
    for (const path of retention?.deleted ?? []) progress.warn(`deleted ${path} to make room`);
    const isCorrupt = error instanceof EtcdError && error.code === GrpcCode.DataLoss;
    if (timeout === 0 && mayBeDown(error)) {
      progress.warn(
        "a member does not respond if it is stopped, or has had no quorum since it started; to save its data, stop it and use --data-dir",
      );
    }
    const hint = isCorrupt
      ? "; use --skip-corrupt to save everything except the corrupt records"
      : "";
    throw interruptedError(`${formatError(error)}${hint}`, { cause: error });
  }
}

/** Resolves to the files that `--keep` neither counted nor deleted. */
async function prune(
  io: Io,
  { retention, pathOf }: SaveTarget,
  { provenance }: DownloadedSnapshot,
): Promise<readonly string[]> {
  if (retention === undefined) return [];
  try {
    const { ahead, unrelated, corrupt } = await retention.prune(provenance);
    for (const path of corrupt)
      logWarning(io, `${path} is truncated or corrupt, and does not count as a backup; delete it`);
    if (unrelated.length > 0) {
      const others = unrelated.length > 1 ? ` and ${unrelated.length - 1} more` : "";
      logWarning(
        io,
        `kept ${unrelated.at(-1)}${others}: the new snapshot is not known to continue that data, so the cluster may have been emptied or restored; move or delete such files yourself`,
      );
    }
    for (const path of ahead) {
      logWarning(
        io,
        `${path} has a higher revision than the new snapshot, and was kept; if the cluster was recreated or reverted, move it elsewhere`,
      );
    }
    return [...ahead, ...unrelated, ...corrupt].toSorted();
  } catch (error) {
    const text = `${pathOf(provenance)} is saved, but older snapshots could not be deleted: ${formatError(error)}`;
    throw ioError(text, { cause: error });
  }
}

async function save(context: CommandContext, target: SaveTarget): Promise<void> {
  const { io } = context;
  const session = await context.session(target.stream && io);
  const snapshot = await download(session, io, target);
  const { endpoint, provenance, bytes, version, skipped } = snapshot;
  const file = target.pathOf(provenance);
  for (const warning of provenanceWarnings(provenance)) logWarning(io, warning);
  if (skipped !== "") io.err(`Skipped corrupt records: ${skipped}\n`);
  await reportStoredSnapshot({ ...session, client: snapshot.client }, io, { endpoint, provenance });
  const kept = await prune(io, target, snapshot);
  const deleted = target.retention?.deleted ?? [];
  if (target.stream?.isStdout === true) return;
  const title = `Snapshot saved at ${file}`;
  if (wantsSummary(context)) {
    const rows: SummaryRow[] = [
      ...provenanceRows(provenance, endpoint),
      ["revision", String(provenance.revision)],
      ["size", humanizeBytes(bytes)],
      ...(provenance.isCompressed
        ? [["compressed", humanizeBytes(snapshot.storedBytes)] as const]
        : []),
      ...deleted.map((path) => ["deleted", path] as const),
    ];
    return printSummary(context, title, rows, [
      ...(/\.gz(\?|$)/.test(file) && !provenance.isCompressed
        ? ["The file is not compressed despite its name; add --compress to compress it."]
        : []),
      "Keep a copy away from the members' hosts, and verify it there:",
      `  ${kvorumctl("snapshot status", [target.stream ? "FILE" : file]).standalone()}`,
    ]);
  }
  const lines = [
    title,
    ...(version === "" ? [] : [`Server version ${version}`]),
    ...deleted.map((path) => `Deleted ${path}`),
  ];
  // An empty array would be taken for the list of results, for which a template prints nothing.
  const details = {
    ...provenanceFields(provenance),
    ...(deleted.length > 0 && { deleted }),
    ...(kept.length > 0 && { kept }),
  };
  const fields = { file, version, ...(acceptsNewFields(context) && details) };
  await printResult(context, lines.join(LINE_BREAK), fields);
}

/** Returns an `Io` whose output, including the password prompt, cannot end up in the snapshot stream. */
function divertOutput(io: Io, stream: OutputStream): Io {
  const err = (text: string): void => (stream.isStderr ? undefined : io.err(text));
  const out: Io["out"] = (data) =>
    stream.isStdout ? err(Buffer.from(data).toString()) : io.out(data);
  return deriveIo(io, { out, err });
}

export const snapshotSave: Command = withQuiet(async (context) => {
  const { args, flags } = context;
  const path = singleArgument(args, "snapshot save expects one argument <filename>");
  const isOffline = flags.changed("data-dir") || flags.changed("wal-dir");
  const offline = isOffline ? await import("./save-data-dir.ts") : undefined;
  offline?.checkDataDirFlags(flags, path);
  const target = await openTarget(context, path);
  const io = target.stream ? divertOutput(context.io, target.stream) : context.io;
  try {
    if (offline) await offline.saveDataDirectory({ ...context, io }, target, path);
    else await save({ ...context, io }, target);
  } finally {
    await target.close();
  }
});
