/** Turns an archive's objects into a `ReplayedStore`. */
import { type BackupHash, DecodeError } from "@kvorum/proto";
import {
  ArchiveError,
  BadObjectError,
  DisagreementError,
  IdentityError,
} from "../../../store/archive/archive-error.ts";
import { DecryptionError, type Decryptor } from "../../../base/age/cipher.ts";
import {
  logDirectory,
  type LogObject,
  type SnapshotObject,
} from "../../../store/archive/layout.ts";
import { type DecodedFrame, FrameDecoder } from "../../../store/archive/log-frame.ts";
import { LogObjects } from "../../../store/archive/log-objects.ts";
import { type LogRange, readLog } from "../../../store/archive/log-reader.ts";
import { checkIdentity, readStoredSnapshot } from "../../../store/archive/snapshot-objects.ts";
import { SnapshotDigestError } from "../../../store/snapshot-file/digest.ts";
import { CREATE_NEW, withFile, writeFully } from "../../../base/env/file-io.ts";
import { CorruptionError } from "../../../base/lib/corruption-error.ts";
import { errorCode, toError } from "../../../base/lib/error-code.ts";
import { isHostFault } from "../../../store/state/cannot-apply-error.ts";
import {
  decodeRaftRequest,
  type RaftRequest,
  tryDecodeRaftRequest,
} from "../../../store/state/raft-request.ts";
import type { ObjectStore } from "../../../base/object-store/object-store.ts";
import type { RestoreDeps } from "../../../member/snapshot-restore/restore.ts";
import { importFile } from "../../../member/snapshot-restore/snapshot-source.ts";
import type { ClockCheck } from "./clock-check.ts";
import { ReplayedStore } from "./replayed-store.ts";

export interface ArchiveSource {
  readonly deps: RestoreDeps;
  readonly store: ObjectStore;
  readonly decryptor: Decryptor | undefined;
}

export interface SnapshotPlacement {
  /** An empty directory for the engine's files. */
  readonly directory: string;
  /** A directory for the download. */
  readonly workDirectory: string;
  readonly onRead: (bytes: number) => void;
}

/** Rejects with `BadObjectError` if the snapshot is missing or corrupt. */
export async function openArchivedSnapshot(
  source: ArchiveSource,
  snapshot: SnapshotObject,
  { directory, workDirectory, onRead }: SnapshotPlacement,
): Promise<ReplayedStore> {
  const { deps, store, decryptor } = source;
  const { name, recipients, bytes, revision } = snapshot;
  checkIdentity(snapshot, decryptor);
  const local = recipients.length === 0 ? store.localPath?.(name) : undefined;
  const download = `${workDirectory}/snapshot.db`;
  let storageVersion: string;
  try {
    if (local === undefined) await downloadSnapshot(source, snapshot, download, onRead);
    ({ storageVersion } = await importFile(deps, local ?? download, directory));
    if (local !== undefined) onRead(bytes);
  } catch (error) {
    if (errorCode(error) === "ENOENT" && local !== undefined) {
      throw new BadObjectError(name, "is missing", { cause: error });
    }
    const types = [CorruptionError, SnapshotDigestError, DecodeError, DecryptionError];
    if (!types.some((type) => error instanceof type)) throw error;
    throw new BadObjectError(name, "is corrupt (checksum mismatch)", { cause: error });
  } finally {
    await deps.env.fs.remove(download);
  }
  const replayed = await ReplayedStore.open(deps, directory);
  replayed.storageVersion = storageVersion;
  if (replayed.revision === revision) return replayed;
  await replayed.close();
  throw new BadObjectError(name, `holds revision ${replayed.revision}, not ${revision}`);
}

async function downloadSnapshot(
  { deps, store, decryptor }: ArchiveSource,
  snapshot: SnapshotObject,
  path: string,
  onRead: (bytes: number) => void,
): Promise<void> {
  const stored = readStoredSnapshot(store, snapshot);
  const chunks = snapshot.recipients.length === 0 ? stored : decryptor!.decryptStream(stored);
  await withFile(deps.env.fs, path, CREATE_NEW, async (file) => {
    let offset = 0;
    for await (const chunk of chunks) {
      await writeFully(file, chunk, offset);
      offset += chunk.length;
      onRead(chunk.length);
    }
  });
}

export interface ReplayRange extends Omit<LogRange, "objects" | "decoder" | "isNeeded"> {
  /** Replay stops at this revision, or before the first request that was received after this time. */
  readonly revision?: number | undefined;
  readonly timeMs?: number | undefined;
  /** Sees the frames up to the target, and a few after it. */
  readonly clocks?: ClockCheck | undefined;

  /** True to compare the running cluster's hashes, each of which costs a scan of the store. */
  readonly comparesHashes?: boolean;
}

export interface ReplayResult {
  /** The last entry that was applied, or `afterIndex`. */
  index: number;
  /** The time of the last request that created a revision; 0 if there was none. */
  timeMs: number;
  entries: number;
  comparedHashes: number;
}

/** Rejects with `BadObjectError`, or with `ArchiveError` if the result differs from the cluster's. */
export async function replayLog(
  { deps, store, decryptor }: ArchiveSource,
  replayed: ReplayedStore,
  range: ReplayRange,
): Promise<ReplayResult> {
  const objects = new LogObjects(store, logDirectory(range.timeline), deps.env.clock);
  const replay = new Replay(replayed, range);
  // The read goes on past the target, because a later object may disagree with the entries or times before it.
  let stopFrame: DecodedFrame | undefined;
  const isNeeded = ({ first }: LogObject): boolean => first <= (stopFrame?.index ?? Infinity) + 1;
  const decoder = new FrameDecoder(decryptor);
  try {
    for await (const frame of readLog({ ...range, objects, decoder, isNeeded })) {
      if (stopFrame !== undefined) range.clocks?.afterTarget(frame);
      else if (!(await replay.applyFrame(frame))) stopFrame = frame;
    }
  } catch (error) {
    const isLater = error instanceof DisagreementError && error.index > replay.result.index;
    const isUnreadable = error instanceof BadObjectError || error instanceof IdentityError;
    if (stopFrame === undefined || !(isLater || isUnreadable)) throw error;
  }
  await replay.compareHash();
  return replay.result;
}

class Replay {
  readonly result: ReplayResult;
  readonly #store: ReplayedStore;
  readonly #range: ReplayRange;
  /** A hash covers all earlier revisions, so only the last one before each compaction is compared. */
  #hash: BackupHash | undefined;

  constructor(store: ReplayedStore, range: ReplayRange) {
    this.#store = store;
    this.#range = range;
    this.result = { index: range.afterIndex, timeMs: 0, entries: 0, comparedHashes: 0 };
  }

  /** Resolves to false once the target is reached. */
  async applyFrame(frame: DecodedFrame): Promise<boolean> {
    const [store, result] = [this.#store, this.result];
    const { revision: revisionMax = Infinity, timeMs: timeMsMax = Infinity, clocks } = this.#range;
    clocks?.onFrame(frame);
    for (const { index, data } of frame.entries) {
      const request =
        store.revision < revisionMax
          ? this.#decode(frame, index, data)
          : tryDecodeRaftRequest(data)?.request;
      // The archiver's clock is an upper bound, which limits the effect of a member whose clock is ahead.
      const timeMs = Math.min(request?.timeMs ?? 0, frame.timeMs);
      clocks?.onRequest(index, request?.timeMs ?? 0, frame);
      if (request === undefined || store.revision >= revisionMax || timeMs > timeMsMax) {
        clocks?.afterTarget(frame, index);
        return false;
      }
      if (request.kind === "backup") {
        this.#hash = request.message.hash ?? this.#hash;
        continue;
      }
      if (request.kind === "compaction") await this.compareHash();
      const before = store.revision;
      try {
        const pending = store.apply(request);
        if (pending !== undefined) await pending;
      } catch (error) {
        throw isHostFault(error) ? error : this.#badEntry(index, before, error);
      }
      if (store.revision !== before) result.timeMs = timeMs;
      result.index = index;
      result.entries++;
    }
    if (frame.index <= this.#range.lastIndex && store.revision !== frame.revision) {
      throw this.#mismatch(`reaches revision ${store.revision} instead of ${frame.revision}`);
    }
    return store.revision < revisionMax;
  }

  async compareHash(): Promise<void> {
    const hash = this.#hash;
    this.#hash = undefined;
    if (hash === undefined || this.#range.comparesHashes !== true) return;
    const matches = await this.#store.matches(hash);
    if (matches === false) throw this.#mismatch(`has another hash at revision ${hash.revision}`);
    if (matches === true) this.result.comparedHashes++;
  }

  #decode({ release }: DecodedFrame, index: number, data: Uint8Array): RaftRequest {
    let request: RaftRequest | undefined;
    try {
      ({ request } = decodeRaftRequest(data));
    } catch (error) {
      throw this.#badEntry(index, this.#store.revision, error);
    }
    if (request !== undefined) return request;
    throw new ArchiveError(
      `log entry ${index} was written by Kvorum ${release}; upgrade kvorumctl`,
    );
  }

  #badEntry(index: number, revision: number, error: unknown): ArchiveError {
    return new ArchiveError(
      `log entry ${index} of timeline ${this.#range.timeline} cannot be applied: ${toError(error).message}; ` +
        `restore revision ${revision}, which precedes it, or a point after a later full snapshot`,
    );
  }

  #mismatch(difference: string): ArchiveError {
    return new ArchiveError(
      `replaying timeline ${this.#range.timeline} ${difference}, unlike the cluster; ` +
        "use the kvorumctl of the cluster's release, or restore the revision of a full snapshot",
    );
  }
}
