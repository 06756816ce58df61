/** Connects a command's backup argument to the server's resolver, which `kvorum init --restore` uses too. */
import type { FoundBackup, FoundSnapshot } from "@kvorum/server/offline";
import { badArguments, commandError } from "../ctl-error.ts";
import { logWarning } from "../io/log.ts";
import { formatOsError } from "../io/os-error.ts";
import { withWorkDirectory } from "../io/work-directory.ts";
import { withOffline } from "../offline.ts";
import { checkIdentityFlag, type IdentitySource, readIdentities } from "./identities.ts";
import { createSpoolFile } from "./spool-file.ts";

export interface SnapshotArgument extends IdentitySource {
  readonly path: string;
  /** The result of `findBackup`, if the command has called it. */
  readonly found?: FoundBackup | undefined;
  /** For a command of etcdutl, this is the verb that it prints when the file cannot be read. */
  readonly operation?: "open" | "stat" | undefined;
  /** Fallback directories for the temporary copy if the system temporary directory is not writable. */
  readonly spoolFallbacks?: readonly string[];
  /** A restore sets this. If it is undefined, the command decides about a file without a digest. */
  readonly skipsHashCheck?: boolean | undefined;
}

/** `archiveFlags` are the command's flags that only an archive can satisfy. */
export async function findBackup(
  argument: SnapshotArgument,
  archiveFlags: readonly string[] = [],
): Promise<FoundBackup> {
  const { io, flags, path } = argument;
  checkIdentityFlag(argument, path);
  const offline = await import("@kvorum/server/offline");
  const options = {
    environment: io.env,
    getStdin: () => (io.stdinIsTerminal ? undefined : io.stdin),
    archiveFlags: archiveFlags.filter((name) => flags?.changed(name)),
    warn: (message: string) => logWarning(io, message),
  };
  return offline.findBackup(path, options).catch((error: Error) => {
    throw error.name === "ArgumentError" ? badArguments(error.message) : error;
  });
}

/** Calls `work` with the path of a plain, regular file. An archive yields its latest state. */
export async function withSnapshotFile<T>(
  argument: SnapshotArgument,
  work: (file: string, snapshot: FoundSnapshot) => Promise<T>,
): Promise<T> {
  const { io, path, operation, spoolFallbacks = [], skipsHashCheck } = argument;
  await using files = new AsyncDisposableStack();
  const spool = async (chunks: AsyncIterable<Uint8Array>): Promise<string> => {
    const file = files.use(await createSpoolFile(spoolFallbacks));
    for await (const chunk of chunks) await file.append(chunk);
    return file.path;
  };
  try {
    const backup = argument.found ?? (await findBackup(argument));
    if (backup.kind === "archive") {
      const file = await replayArchive(argument, backup.url, spool);
      return await work(file, { kind: "snapshot", name: path, location: path, isChosen: true });
    }
    if (backup.isChosen === true) io.err(`Using the newest snapshot, ${backup.name}\n`);
    const { withPlainSnapshot } = await import("@kvorum/server/offline");
    const getIdentities = () => readIdentities(argument);
    const warn = (message: string): void => logWarning(io, message, { path });
    const options = { getIdentities, spool, skipsHashCheck, warn };
    return await withPlainSnapshot(backup, options, (file) => work(file, backup));
  } catch (error) {
    const { name, cause } = error as Error;
    const isUnreadable = name === "ValueError" && (cause as NodeJS.ErrnoException)?.path === path;
    if (operation === undefined || !isUnreadable) throw error;
    throw commandError(formatOsError(operation, cause, path), { cause });
  }
}

async function replayArchive(
  argument: SnapshotArgument,
  url: string,
  spool: (chunks: AsyncIterable<Uint8Array>) => Promise<string>,
): Promise<string> {
  const { io, spoolFallbacks = [] } = argument;
  const warn = (message: string): void => logWarning(io, message);
  const options = { identities: await readIdentities(argument), environment: io.env };
  return withWorkDirectory(spoolFallbacks, async (workDirectory) => {
    using opened = new DisposableStack();
    const archive = await withOffline((offline) => offline.openArchive(url, options));
    opened.defer(() => archive.close());
    const plan = await archive.plan({});
    if (plan.isSuspect) warn(`the last "backup verify" of timeline ${plan.timeline} failed`);
    await using state = await archive.load(plan, { workDirectory, warn, advance: () => undefined });
    const { revision, timeline } = state.point;
    io.err(
      `Using the latest state of ${archive.url}, revision ${revision} of timeline ${timeline}\n`,
    );
    return await spool((await state.snapshot(0)).chunks);
  });
}
