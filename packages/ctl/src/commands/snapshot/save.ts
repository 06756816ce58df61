import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { OpenedObject } from "@kvorum/server/offline";
import { MILLISECOND } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { isObjectUrl, openObjectUrl } from "../../input/object-url.ts";
import { LINE_BREAK } from "../../io/escape.ts";
import type { Io } from "../../io/io.ts";
import { openOutputStream, type OutputStream } from "../../io/output-stream.ts";
import { openProgress, type Progress } from "../../io/progress.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import { DigestVerifier } from "../shared/snapshot-digest.ts";
import { ObjectUpload } from "./object-upload.ts";
import { openSession, type Session } from "../../session/session.ts";
import { badArguments } from "../shared/arguments.ts";
import { elapsedSince, printResult } from "../shared/print-result.ts";

interface Download {
  readonly session: Session;
  readonly endpoint: string;
  readonly path: string;
  readonly progress: Progress;
}

/** Metadata that the server sent with the snapshot. */
interface SnapshotInfo {
  version: string;
  /** The corrupt records omitted from the snapshot; empty if it is complete. */
  skipped: string;
}

/** Copies the server's snapshot to the destination, verifies it and commits it. */
async function receive(
  { session, endpoint, path, progress }: Download,
  destination: Pick<ObjectUpload, "append" | "commit">,
): Promise<SnapshotInfo> {
  const { client, flags } = session;
  // A large database takes longer than the default timeout, so only an explicit --command-timeout applies.
  const hasTimeout = flags.changed("command-timeout");
  const timeoutMs = hasTimeout ? flags.number("command-timeout") / MILLISECOND : 0;
  const received: SnapshotInfo = { version: "", skipped: "" };
  const onSkipped = (names: string): void => void (received.skipped = names);
  const skipsCorrupt = flags.bool("skip-corrupt") || flags.bool("skip-damaged");
  const skipOptions = skipsCorrupt ? { onSkipped } : {};
  const start = process.hrtime.bigint();
  const digest = new DigestVerifier();
  for await (const part of client.maintenance.snapshot(endpoint, { timeoutMs, ...skipOptions })) {
    if (digest.size === 0) {
      received.version = part.version;
      progress.log("opened snapshot stream; downloading", {});
      progress.log("fetching snapshot", { endpoint });
    }
    digest.add(part.blob);
    const totalBytes = digest.size + part.remainingBytes;
    await destination.append(part.blob, totalBytes);
    progress.advance(digest.size, totalBytes);
  }
  progress.log("completed snapshot read; closing", {});
  digest.verify();
  progress.log("fetched snapshot", {
    endpoint,
    size: humanizeBytes(digest.size),
    took: elapsedSince(start),
    "etcd-version": received.version,
  });
  await destination.commit();
  progress.log("saved", { path });
  return received;
}

async function receiveFile(download: Download): Promise<SnapshotInfo> {
  const { path, progress } = download;
  const file = await AtomicFile.create(path).catch((error: unknown) => {
    throw new Error(`could not open ${path}.part (${formatError(error)})`, { cause: error });
  });
  progress.log("created temporary db file", { path: file.partPath });
  try {
    return await receive(download, file);
  } finally {
    await file.close();
  }
}

async function receiveObject(download: Download, object: OpenedObject): Promise<SnapshotInfo> {
  const upload = new ObjectUpload(object);
  try {
    return await receive(download, upload);
  } finally {
    await upload.close();
  }
}

async function save(
  context: CommandContext,
  path: string,
  receiveSnapshot: (download: Download) => Promise<SnapshotInfo>,
  isStdout = false,
): Promise<void> {
  const { io, session } = context;
  const openedSession = await session();
  const [endpoint, ...others] = openedSession.endpoints;
  if (endpoint === undefined || others.length > 0) {
    const all = openedSession.endpoints.join(" ");
    throw new CtlError(
      ExitCode.interrupted,
      `snapshot must be requested to one selected node, not multiple [${all}]`,
    );
  }
  const progress = await openProgress(io, `saving snapshot of ${endpoint}`);
  let received: SnapshotInfo;
  try {
    received = await receiveSnapshot({ session: openedSession, endpoint, path, progress });
  } catch (error) {
    const isCorrupt = error instanceof EtcdError && error.code === GrpcCode.DataLoss;
    const hint = isCorrupt
      ? "; use --skip-corrupt to save everything except the corrupt records"
      : "";
    throw new CtlError(ExitCode.interrupted, `${formatError(error)}${hint}`, { cause: error });
  } finally {
    progress.end();
  }
  const { version, skipped } = received;
  const versionLine = version === "" ? "" : `${LINE_BREAK}Server version ${version}`;
  if (!isStdout) {
    await printResult(context, `Snapshot saved at ${path}${versionLine}`, { file: path, version });
  }
  if (skipped !== "") io.err(`Skipped corrupt records: ${skipped}\n`);
}

/** Returns an `Io` whose output, including the password prompt, cannot end up in the snapshot stream. */
function divertOutput(io: Io, stream: OutputStream): Io {
  const err = (text: string): void => (stream.isStderr ? undefined : io.err(text));
  const out: Io["out"] = (data) =>
    stream.isStdout ? err(Buffer.from(data).toString()) : io.out(data);
  // Prototype inheritance keeps the stdin getter lazy; a spread would invoke it and open stdin.
  return Object.assign(Object.create(io) as Io, { out, err });
}

async function saveToStream(
  context: CommandContext,
  path: string,
  stream: OutputStream,
): Promise<void> {
  if (stream.isTerminal) {
    throw badArguments(
      "cannot write a snapshot to a terminal; redirect the output or specify a file",
    );
  }
  const io = divertOutput(context.io, stream);
  const session = await openSession(context.path, context.flags, io);
  try {
    const diverted = { ...context, io, session: () => Promise.resolve(session) };
    await save(diverted, path, (download) => receive(download, stream), stream.isStdout);
  } finally {
    session.close();
  }
}

async function saveToObject(context: CommandContext, url: string): Promise<void> {
  const object = await openObjectUrl(url, context.io.env);
  try {
    await save(context, url, (download) => receiveObject(download, object));
  } finally {
    object.store.close();
  }
}

export const snapshotSave: Command = async (context) => {
  const [path] = context.args;
  if (path === undefined || context.args.length !== 1) {
    throw badArguments("snapshot save expects one argument <filename>");
  }
  if (context.flags.changed("data-dir") || context.flags.changed("wal-dir")) {
    await (await import("./save-data-dir.ts")).saveDataDirectory(context, path);
    return undefined;
  }
  if (isObjectUrl(path)) {
    await saveToObject(context, path);
    return undefined;
  }
  // Open a FIFO before connecting, so that its reader sees EOF after any failure.
  const stream = await openOutputStream(path);
  try {
    await (stream === undefined
      ? save(context, path, receiveFile)
      : saveToStream(context, path, stream));
  } finally {
    await stream?.close();
  }
  return undefined;
};
