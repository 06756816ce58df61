/** Saves the state that a live restore is about to replace, as a verified snapshot file. */
import { lstat } from "node:fs/promises";
import { retryTransient } from "@kvorum/client";
import { isTransient } from "@kvorum/proto";
import { CtlError } from "../../../ctl-error.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { formatError } from "../../../format-error.ts";
import type { FlagValues } from "../../../grammar/flag-values.ts";
import { AtomicFile } from "../../../io/atomic-file.ts";
import { withOffline } from "../../../offline.ts";
import type { Session } from "../../../session/session.ts";
import { badArguments } from "../arguments.ts";
import { DigestVerifier } from "../snapshot-digest.ts";
import { STEP_LIMIT_MS } from "./restore-steps.ts";

const REMEDY = "name another file with --save-previous, or pass --no-save-previous";

const exists = (path: string): Promise<boolean> =>
  lstat(path).then(
    () => true,
    () => false,
  );

async function requireNew(path: string): Promise<void> {
  if (await exists(path)) throw new CtlError(ExitCode.io, `${path} already exists`);
}

function saveError(error: unknown): CtlError {
  const code = error instanceof CtlError ? error.exitCode : ExitCode.error;
  return new CtlError(code, `cannot save the previous state: ${formatError(error)}; ${REMEDY}`);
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
    await (await AtomicFile.create(path)).close();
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

/** Returns the first endpoint that serves a linearizable read, which also makes a lagging member catch up. */
async function findCurrentEndpoint(
  { client, call, endpoints }: Session,
  signal: AbortSignal,
): Promise<{ readonly endpoint: string; readonly revision: number }> {
  const request = { key: Buffer.of(0), countOnly: true };
  const reads = endpoints.map(async (endpoint) => {
    const { header } = await call((options) =>
      client.kv.range(request, { ...options, endpoint, signal }),
    );
    return { endpoint, revision: header?.revision ?? 0 };
  });
  try {
    return await Promise.any(reads);
  } catch (error) {
    const errors = (error as AggregateError).errors as unknown[];
    throw errors.find((error) => isTransient(error, "overloaded")) ?? errors[0];
  }
}

async function download(session: Session, { path, signal, onProgress }: Download): Promise<number> {
  const { client } = session;
  const { endpoint, revision: storeRevision } = await findCurrentEndpoint(session, signal);
  return AtomicFile.write(path, async (file) => {
    const digest = new DigestVerifier();
    for await (const part of client.maintenance.snapshot(endpoint, { timeoutMs: 0, signal })) {
      digest.add(part.blob);
      await file.append(part.blob);
      onProgress(digest.size, digest.size + part.remainingBytes);
    }
    digest.verify();
    const { revision } = await withOffline((offline) => offline.snapshotStatus(file.partPath));
    await requireNew(path);
    // The file's revision is that of its newest key, which is lower than the store's after a bump.
    return Math.max(revision, storeRevision);
  });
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
