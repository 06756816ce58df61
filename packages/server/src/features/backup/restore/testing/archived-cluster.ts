/** A state machine that archives its own log, with clocks that a test controls. */
import { type MessageType, BackupChange, EtcdError, PutRequest } from "@kvorum/proto";
import { MEMBER } from "../../../../store/auth/caller.ts";
import type { Decryptor } from "../../../../base/age/cipher.ts";
import type { LogObject, SnapshotObject } from "../../../../store/archive/layout.ts";
import type { Position } from "../../../../store/state/checkpoint-position.ts";
import type { ArchivedEntry, LogBatch } from "../../../../store/archive/log-frame.ts";
import type { RestoreTarget } from "../../../../store/archive/restore-plan.ts";
import {
  TestArchive,
  type TestKey,
  type TimelineWriter,
} from "../../../../store/archive/testing/test-archive.ts";
import { openSnapshotStream } from "../../../../store/snapshot-file/snapshot-stream.ts";
import { collect } from "../../../../store/snapshot-file/testing/images.ts";
import { createPrivateDirectory } from "../../../../base/env/private-directory.ts";
import { applyRequest } from "../../../../store/state/entry-kinds.ts";
import { StateMachine } from "../../../../store/state/state-machine.ts";
import {
  encodeRaftRequest,
  type RaftRequest,
  type RaftRequestKind,
} from "../../../../store/state/raft-request.ts";
import { etcdBuckets } from "../../../../store/snapshot-file/etcd-buckets.ts";
import { MemoryEngines } from "../../../../store/storage/testing/memory-engine.ts";
import { openBackend } from "../../../../store/storage/open-backend.ts";
import { closeAfterTest } from "../../../../testing/close-after-test.ts";
import { createRestoreDeps } from "../../../../member/snapshot-restore/testing/restore-host.ts";
import type { ReplayOptions, RestoredPoint, VerifyOptions } from "../api.ts";
import { ArchiveReader } from "../archive-reader.ts";

export interface Restored extends RestoredPoint {
  /** `key=value`, followed by `@lease` if there is one. */
  readonly pairs: readonly string[];
  readonly warnings: readonly string[];
}

const ALL_KEYS = Uint8Array.of(0);

/** Reads a `TestArchive` as kvorumctl does. */
export class TestReader {
  readonly reader: ArchiveReader;
  readonly #archive: TestArchive;

  constructor(archive: TestArchive, decryptor?: Decryptor) {
    const { env, store } = archive;
    const deps = createRestoreDeps(env, new MemoryEngines(env.fs));
    this.#archive = archive;
    this.reader = new ArchiveReader({ deps, store, decryptor });
    closeAfterTest(() => this.reader.close());
  }

  async options(warnings: string[] = []): Promise<ReplayOptions> {
    const { fs, random } = this.#archive.env;
    const workDirectory = `/scratch/${random.nextUint64()}`;
    await createPrivateDirectory(fs, workDirectory);
    return { workDirectory, advance: () => undefined, warn: (text) => warnings.push(text) };
  }

  async restore(target: RestoreTarget = {}): Promise<Restored> {
    const warnings: string[] = [];
    const plan = await this.reader.plan(target);
    const state = await this.reader.load(plan, await this.options(warnings));
    try {
      const pairs: string[] = [];
      for await (const page of state.range(ALL_KEYS, ALL_KEYS)) {
        for (const { key, value, lease } of page) {
          const pair = [key, value].map((bytes) => Buffer.from(bytes).toString()).join("=");
          pairs.push(lease === 0n ? pair : `${pair}@${lease}`);
        }
      }
      return { ...state.point, pairs, warnings };
    } finally {
      await state[Symbol.asyncDispose]();
    }
  }

  /** Resolves to the problems. */
  async verify(options: Partial<VerifyOptions> = {}): Promise<string[]> {
    const defaults = { ...(await this.options()), isLatestOnly: false };
    const results = await this.reader.verify({ ...defaults, ...options });
    return results.flatMap(({ problems }) => problems);
  }
}

export class ArchivedCluster {
  readonly archive: TestArchive;
  readonly writer: TimelineWriter;
  readonly state: StateMachine;
  /** How far the archiver's clock is ahead of `archive.nowMs`. */
  archiverSkewMs = 0;
  #index = 1;
  #pending: ArchivedEntry[] = [];

  private constructor(archive: TestArchive, writer: TimelineWriter, state: StateMachine) {
    this.archive = archive;
    this.writer = writer;
    this.state = state;
  }

  /** The archive starts with a snapshot of the empty store, at revision 1. */
  static async start(key?: TestKey): Promise<ArchivedCluster> {
    const archive = new TestArchive();
    const { fs, clock } = archive.env;
    await createPrivateDirectory(fs, "/source");
    const backend = await openBackend(await new MemoryEngines(fs).open("/source"));
    const onFatal = (error: unknown): never => {
      throw error;
    };
    const state = await StateMachine.load({ backend, clock, leaseTtlSecondsMin: 1, onFatal });
    closeAfterTest(() => state.store.close());
    const writer = await archive.addTimeline({}, key?.encryptor);
    const cluster = new ArchivedCluster(archive, writer, state);
    await cluster.snapshot();
    return cluster;
  }

  get position(): Position {
    const timeMs = this.archive.nowMs + this.archiverSkewMs;
    return { index: this.#index, revision: this.state.store.currentRevision, timeMs };
  }

  /** Advances the time by a second and applies a request. `skewMs` is how far the proposer's clock is ahead. */
  apply<T>(kind: RaftRequestKind, type: MessageType<T>, fields: Partial<T>, skewMs = 0): void {
    const timeMs = (this.archive.nowMs += 1000) + skewMs;
    const request = { kind, message: type.create(fields), caller: MEMBER, timeMs } as RaftRequest;
    this.#pending.push({ index: ++this.#index, data: encodeRaftRequest(1n, request) });
    try {
      if (kind !== "backup") void applyRequest(this.state, request, false);
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
    }
  }

  put(key: string, value: string, { lease = 0n, skewMs = 0 } = {}): void {
    const fields = { key: Buffer.from(key), value: Buffer.from(value), lease };
    this.apply("put", PutRequest, fields, skewMs);
  }

  report(fields: Partial<BackupChange> = {}): void {
    this.apply("backup", BackupChange, fields, this.archiverSkewMs);
  }

  /** Returns the entries since the last batch, without archiving them. */
  takeBatch(): LogBatch {
    const entries = this.#pending.splice(0);
    return { ...this.position, first: entries[0]!.index, entries };
  }

  upload(): Promise<LogObject> {
    return this.writer.log(this.takeBatch());
  }

  async snapshot(position: Position = this.position): Promise<SnapshotObject> {
    await this.state.store.compacted;
    const view = await this.state.freeze();
    const { chunks } = await openSnapshotStream(await etcdBuckets(view), 16_384);
    const data = await collect(chunks);
    await view.close();
    return this.writer.snapshot(position, data);
  }

  /** Writes `count` log objects with two puts each. A put sets `k` to the revision that it creates. */
  async fill(count: number): Promise<LogObject[]> {
    const objects: LogObject[] = [];
    while (objects.length < count) {
      for (let put = 0; put < 2; put++) this.put("k", String(this.position.revision + 1));
      objects.push(await this.upload());
    }
    return objects;
  }
}
