/** Builds the `member` directory for `kvorum init --restore`. The caller's journal covers the removal of what it writes. */
import { join } from "node:path";
import { chooseRestoreRevision } from "@kvorum/proto";
import { formatTime } from "../backup/format/branches.ts";
import type { Decryptor } from "../backup/format/cipher.ts";
import type { RestoredPoint } from "../backup/restore/api.ts";
import { ArchiveReader } from "../backup/restore/archive-reader.ts";
import { ReplayedStore } from "../backup/restore/replayed-store.ts";
import { openObjectStore } from "../backup/store/open-store.ts";
import { parseStoreUrl } from "../backup/store/store-url.ts";
import { pathWithin } from "../env/path-within.ts";
import { createPrivateDirectory } from "../env/private-directory.ts";
import { toError } from "../lib/error-code.ts";
import { ValueError } from "../lib/value-error.ts";
import { readTrustRecords, type TrustRecord } from "../pki/trust-record.ts";
import { readDescription } from "../snapshot-file/offline/describe-snapshot.ts";
import {
  createDataDir,
  importFile,
  type MemberOptions,
  type RestoreDeps,
} from "../snapshot-restore/restore.ts";
import { type DataLocation, withDirectory } from "../lifecycle/rescue/offline/opened-directory.ts";
import type { RestoreRequest } from "./init-options.ts";
import { openRestoreSource } from "./restore-source.ts";

/** This subdirectory of the data directory holds the temporary files. */
export const RESTORE_WORK_DIR = "init.tmp";

export interface RestoreTarget extends DataLocation {
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** A random token keeps the new IDs from matching those of any earlier cluster. */
  readonly token: string;
}

export interface RestoredRevision extends Pick<RestoredPoint, "revision" | "keys"> {
  readonly newRevision: number;
  /** The time of the restored state, if the backup records it. */
  readonly time?: string | undefined;
  readonly timeline?: string;
}

export interface RestoredData {
  readonly point: RestoredRevision;
  readonly records: readonly TrustRecord[];
  readonly warnings: readonly string[];
}

interface Job {
  readonly deps: RestoreDeps;
  readonly request: RestoreRequest;
  readonly decryptor: Decryptor | undefined;
  readonly member: MemberOptions;
  readonly workDirectory: string;
  readonly warn: (message: string) => void;
}

export async function restoreData(
  input: Pick<Job, "deps" | "request" | "decryptor">,
  target: RestoreTarget,
): Promise<RestoredData> {
  const { deps, request, decryptor } = input;
  const { fs } = deps.env;
  const workDirectory = join(target.dataDir, RESTORE_WORK_DIR);
  await createPrivateDirectory(fs, workDirectory);
  const warnings = new Set<string>();
  const member = stageMember(target, join(workDirectory, "data"));
  const job = { ...input, member, workDirectory, warn: (text: string) => void warnings.add(text) };
  const spoolPath = join(workDirectory, "snapshot.db");
  const source = await openRestoreSource(request.location, { ...request, decryptor, spoolPath });
  const point =
    source.kind === "archive" ? await replayArchive(job, source.url) : await loadFile(job, source);
  await fs.rename(join(member.dataDir, "member"), join(target.dataDir, "member"));
  await fs.remove(workDirectory);
  await fs.syncDirectory(target.dataDir);
  const records = await withDirectory(deps, target, ({ state }) => {
    if (!state.auth.isEnabled) {
      job.warn(
        "auth was disabled in the restored data, and is now enabled: give each client a user and a role",
      );
    }
    return Promise.resolve(readTrustRecords(state.settings.rawValues));
  });
  return { point, records, warnings: [...warnings] };
}

/** A restore needs an empty directory, and the data directory already holds the journal. */
function stageMember(target: RestoreTarget, staging: string): MemberOptions {
  const { name, dataDir, walDir, peerUrls, token } = target;
  const inMember = pathWithin(join(dataDir, "member"), walDir);
  return {
    name,
    dataDir: staging,
    walDir: inMember === undefined ? walDir : join(staging, "member", ...inMember),
    initialCluster: peerUrls.map((url) => `${name}=${url}`).join(","),
    initialClusterToken: token,
    initialAdvertisePeerUrls: peerUrls,
    log: () => undefined,
  };
}

function chooseRevision({ deps, request: { bump }, warn }: Job, highest: number): number {
  if (bump !== undefined) return highest + bump;
  return chooseRestoreRevision(highest, deps.env.clock.wallMs(), warn);
}

async function replayArchive(job: Job, url: string): Promise<RestoredRevision> {
  const { deps, request, decryptor, member, workDirectory, warn } = job;
  const store = await openObjectStore(parseStoreUrl(url), deps.env, request.environment);
  const archive = new ArchiveReader({ deps, store, decryptor });
  try {
    const plan = await archive.plan({ timeline: request.timeline });
    if (plan.isSuspect) warn(`the last "backup verify" of timeline ${plan.timeline} failed`);
    const newRevision = chooseRevision(job, plan.highestRevision);
    const options = { ...member, workDirectory, newRevision, warn, advance: () => undefined };
    const { revision, keys, timeMs, timeline } = await archive.restoreDataDir(plan, options);
    return { revision, keys, newRevision, time: formatTime(timeMs), timeline };
  } finally {
    archive.close();
  }
}

async function loadFile(
  job: Job,
  { name, path }: { readonly name: string; readonly path: string },
): Promise<RestoredRevision> {
  const { deps, request, member, warn } = job;
  if (request.timeline !== undefined) {
    throw new ValueError(`${name} is a snapshot file, which has no timelines: omit --timeline`);
  }
  let point!: RestoredRevision;
  await createDataDir(deps, member, name, async (directory) => {
    await importFile(deps, path, directory, request.skipsHashCheck).catch((cause: unknown) => {
      const { message } = toError(cause);
      const reason = message.startsWith("snapshot missing hash")
        ? "it has no digest, so it is truncated: use another backup; only a copy of etcd's database file needs --skip-hash-check"
        : message.replaceAll(path, name);
      throw new Error(`cannot restore ${name}: ${reason}`, { cause });
    });
    // This clears the old members' alarms, as the replay of an archive does.
    const store = await ReplayedStore.open(deps, directory);
    const { revision, keys } = store;
    try {
      await store.finish();
    } finally {
      await store.close();
    }
    point = { revision, keys, newRevision: chooseRevision(job, revision) };
    // The random token already makes the cluster ID unique.
    return { digest: new Uint8Array(), revision, bump: BigInt(point.newRevision - revision) };
  });
  const { provenance } = await readDescription(deps.env.fs, path);
  if (provenance?.isConfirmed === false) {
    warn(`${name} was taken without a quorum, and may lack acknowledged writes and revocations`);
  }
  if (provenance?.isPartial === true) {
    warn(`${name} was saved with --skip-corrupt, and omits records`);
  }
  return { ...point, time: provenance && formatTime(provenance.timeMs) };
}
