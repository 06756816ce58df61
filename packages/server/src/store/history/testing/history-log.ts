/** A log written by a test, and the replicas that apply it. */
import { CompactionRequest, DeleteRangeRequest, PurgeRequest, PutRequest } from "@kvorum/proto";
import { closeAfterTest } from "../../../testing/close-after-test.ts";
import type { RaftRequest } from "../../state/raft-request.ts";
import { Replica, type ReplicaOptions } from "../../state/testing/replica.ts";

export class HistoryLog {
  readonly entries: RaftRequest[] = [];
  /** Replicas that apply new entries immediately. */
  readonly followers = new Set<Replica>();
  nowMs = 1_800_000_000_000;
  revision = 1;

  async open(options: Omit<ReplicaOptions, "wallMs"> = {}): Promise<Replica> {
    const replica = await Replica.open({ ...options, wallMs: () => this.nowMs });
    closeAfterTest(() => replica.close());
    this.followers.add(replica);
    return replica;
  }

  /** Drops a replica's history segments and keeps its store, as a snapshot installation does. */
  async dropHistory(replica: Replica): Promise<void> {
    const { history, backend, store } = replica.state;
    const { compactRevision } = store;
    history!.reset(backend, { finished: compactRevision, scheduled: compactRevision });
    await history!.sweep();
  }

  put(key: string, value: string): Promise<number> {
    const message = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
    return this.#add({ kind: "put", message });
  }

  delete(key: string): Promise<number> {
    const message = DeleteRangeRequest.create({ key: Buffer.from(key) });
    return this.#add({ kind: "deleteRange", message });
  }

  /** Purges a single key if `end` is omitted. */
  async purge(key: string, end = ""): Promise<void> {
    const message = PurgeRequest.create({ key: Buffer.from(key), rangeEnd: Buffer.from(end) });
    await this.#add({ kind: "historyPurge", message });
  }

  /** Compacts, and waits until all followers have finished. */
  async compact(revision = this.revision): Promise<void> {
    await this.#add({ kind: "compaction", message: CompactionRequest.create({ revision }) });
    for (const { state } of this.followers) await state.store.compacted;
  }

  async #add(request: Pick<RaftRequest, "kind" | "message">): Promise<number> {
    const caller = { kind: "client", user: "ann", authRevision: 1 };
    this.entries.push({ ...request, caller, timeMs: ++this.nowMs } as RaftRequest);
    for (const replica of this.followers) {
      await replica.catchUp(this.entries);
      this.revision = replica.state.store.currentRevision;
    }
    return this.revision;
  }
}
