/** Saves the state that a live restore is about to replace, as a verified snapshot file. */
import { lstat } from "node:fs/promises";
import { retryTransient } from "@kvorum/client";
import { EtcdError, GrpcCode } from "@kvorum/proto";
import { badArguments, CtlError, exitCodeOf, ioError } from "../../../ctl-error.ts";
import { formatError } from "../../../format-error.ts";
import type { FlagValues } from "../../../grammar/flag-values.ts";
import { AtomicFile } from "../../../io/atomic-file.ts";
import { withOffline } from "../../../offline.ts";
import type { Session } from "../../../session/session.ts";
import { downloadSnapshot } from "../snapshot/download-snapshot.ts";
import { SourceError } from "../snapshot/source-error.ts";
import { STEP_LIMIT_MS } from "./restore-steps.ts";

const REMEDY = "name another file with --save-previous, or pass --no-save-previous";

const exists = (path: string): Promise<boolean> =>
  lstat(path).then(
    () => true,
    () => false,
  );

async function requireNew(path: string): Promise<void> {
  if (await exists(path)) throw ioError(`${path} already exists`);
}

function saveError(error: unknown): CtlError {
  return new CtlError(
    exitCodeOf(error),
    `cannot save the previous state: ${formatError(error)}; ${REMEDY}`,
  );
}

async function defaultPath(): Promise<string> {
  const stem = `kvorum-before-restore-${new Date().toISOString().replaceAll(/[-:]|\.\d+/g, "")}`;
  let path = `${stem}.db`;
  for (let number = 2; await exists(path); number++) path = `${stem}-${number}.db`;
  return path;
}

/** Returns the file for the previous state, if it is to be saved. Throws unless that file can be created. */
export async function choosePreviousFile(flags: FlagValues): Promise<string | undefined> {
  if (flags.bool("no-save-previous")) return undefined;
  const path = flags.string("save-previous") || (await defaultPath());
  if (path === "-" || /^[a-z0-9]+:\/\//i.test(path)) {
    throw badArguments("--save-previous takes the name of a local file");
  }
  try {
    await requireNew(path);
    await (await AtomicFile.create(path, { isTemporary: true })).close();
  } catch (error) {
    throw saveError(error);
  }
  return path;
}

interface Download {
  readonly path: string;
  readonly signal: AbortSignal;
  readonly onProgress: (bytes: number, total: number) => void;
}

async function download(session: Session, { path, signal, onProgress }: Download): Promise<number> {
  let fileRevision = 0;
  const { provenance } = await downloadSnapshot(session, {
    open: () => AtomicFile.create(path, { isTemporary: true }),
    beforeCommit: async () => {
      const status = await withOffline((offline) => offline.snapshotStatus(`${path}.part`));
      fileRevision = status.revision;
      await requireNew(path);
    },
    canRestart: true,
    requiresQuorum: true,
    acceptsRehearsal: true,
    signal,
    onProgress,
    onWarning: () => undefined,
  }).catch((error: unknown) => {
    // The restore is already staged, so it is worth waiting for the members to return.
    throw error instanceof SourceError ? new EtcdError(GrpcCode.Unavailable, error.message) : error;
  });
  // The file's revision is that of its newest key, which is lower than the store's after a bump.
  return Math.max(fileRevision, provenance.revision);
}

/** Resolves to the saved revision. */
export async function savePrevious(session: Session, target: Download): Promise<number> {
  try {
    return await retryTransient(
      { timeoutMs: STEP_LIMIT_MS, signal: target.signal },
      () => download(session, target),
      "overloaded",
    );
  } catch (error) {
    throw saveError(error);
  }
}
