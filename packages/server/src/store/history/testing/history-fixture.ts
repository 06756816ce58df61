import {
  CompactionRequest,
  DeleteRangeRequest,
  PurgeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
} from "@kvorum/proto";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { finishedCompactKey, writeCompactRevision } from "../../mvcc/compaction/compact-marks.ts";
import type { RaftRequest } from "../../state/raft-request.ts";
import { Replica, type ReplicaOptions } from "../../state/testing/replica.ts";
import { closeAfterTest } from "../../../testing/close-after-test.ts";

/** A replica and its log, with a manual clock. */
export class Fixture {
  nowMs = 1_800_000_000_000;
  /** The errors of the member's wall clock, and of the clock of the peer that proposes the entries. */
  skewMs = 0;
  peerSkewMs = 0;
  replica!: Replica;
  readonly #log: RaftRequest[] = [];

  static async open(options: Omit<ReplicaOptions, "wallMs"> = {}): Promise<Fixture> {
    const fixture = new Fixture();
    const startMs = fixture.nowMs;
    fixture.replica = await Replica.open({
      ...options,
      wallMs: () => fixture.nowMs + fixture.skewMs,
      elapsedMs: () => fixture.nowMs - startMs,
    });
    closeAfterTest(() => fixture.replica.close());
    return fixture;
  }

  get revision(): number {
    return this.replica.state.store.currentRevision;
  }

  get files(): Promise<string[]> {
    return this.replica.fs.readdir("/history").catch(() => []);
  }

  async put(key: string, value: string): Promise<number> {
    const message = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
    return this.#apply({ kind: "put", message });
  }

  /** Writes all the keys in one revision. */
  putAll(keys: readonly string[], value: string): Promise<number> {
    const success = keys.map((key) => {
      const requestPut = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
      return RequestOp.create({ requestPut });
    });
    return this.#apply({ kind: "txn", message: TxnRequest.create({ success }) });
  }

  /** Deletes all keys from `key` up to `end`. */
  delete(key: string, end: string): Promise<number> {
    const range = { key: Buffer.from(key), rangeEnd: Buffer.from(end) };
    return this.#apply({ kind: "deleteRange", message: DeleteRangeRequest.create(range) });
  }

  /** Compacts everything and waits for completion. */
  async compact(): Promise<void> {
    const message = CompactionRequest.create({ revision: this.revision });
    await this.#apply({ kind: "compaction", message });
    await this.replica.state.store.compacted;
  }

  async purge(key: string, end: string): Promise<void> {
    const message = PurgeRequest.create({ key: Buffer.from(key), rangeEnd: Buffer.from(end) });
    await this.#apply({ kind: "historyPurge", message });
  }

  /** Simulates a power failure and replays the log. */
  async crash(): Promise<void> {
    await this.replica.crash(new Prng(1), "lost");
    await this.replica.catchUp(this.#log);
    await this.replica.state.store.compacted;
  }

  /** Simulates a power failure after the last compaction removed its revisions but before it recorded completion. */
  async crashBeforeEndOfCompaction(previousCompaction: number): Promise<void> {
    const { state } = this.replica;
    writeCompactRevision(state.backend, finishedCompactKey, previousCompaction);
    await state.checkpoint();
    await this.crash();
  }

  async #apply(request: Pick<RaftRequest, "kind" | "message">): Promise<number> {
    const caller = { kind: "client", user: "ann", authRevision: 1 };
    this.#log.push({ ...request, caller, timeMs: this.nowMs + this.peerSkewMs } as RaftRequest);
    await this.replica.catchUp(this.#log);
    return this.revision;
  }
}
