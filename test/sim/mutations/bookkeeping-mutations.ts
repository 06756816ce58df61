/** An error in the bookkeeping of each hard module. The module's own check must name it. */
import type { Mutation } from "./mutations.ts";

type Row = readonly [
  name: string,
  file: string,
  find: string,
  replace: string,
  symptom: RegExp,
  simulation?: Mutation["simulation"],
];

const ROWS: readonly Row[] = [
  [
    "proposals",
    "member/log/proposals.ts",
    "this.#bytes -= pending.data.length;",
    "",
    /Proposals.bytes/,
  ],
  [
    "apply",
    "member/log/apply-queue.ts",
    "return this.#continueLater();",
    "return;",
    /ApplyQueue: nothing will continue/,
  ],
  [
    "reads",
    "member/log/linearizable-reads.ts",
    "else this.#confirmed.push({ index, batch });",
    "else this.#confirmed.push({ index, batch }, { index, batch });",
    /LinearizableReads: a batch is in two stages/,
  ],
  [
    "write-ids",
    "member/log/duplicate-filter.ts",
    "this.#older = this.#unapplied;",
    "",
    /DuplicateFilter: the unapplied write/,
  ],
  [
    "watch",
    "store/mvcc/watch/watchable-store.ts",
    "this.#watcherCount--;",
    "",
    /WatchableStore.watcherCount/,
  ],
  [
    "compaction",
    "store/mvcc/compaction/compaction-grace.ts",
    "this.#state.pins.unpin(periods.shift()!.previousRevision);",
    "periods.shift();",
    /keeps pinned revisions/,
  ],
  [
    "checkpoints",
    "member/snapshots/checkpointer.ts",
    "|| this.#running !== undefined) return;\n    const { backend, clock }",
    ") return;\n    const { backend, clock }",
    /Checkpointer: a stale timer/,
  ],
  [
    "blob-files",
    "store/storage/blobs/blob-files.ts",
    "file.liveBytes -= length;",
    "file.liveBytes -= length + 1;",
    /BlobState: .* too few live bytes/,
  ],
  [
    "leases",
    "store/lease/lessor.ts",
    "this.#dequeue(lease);\n    this.#backend.delete",
    "this.#backend.delete",
    /Lessor.expiryQueue/,
  ],
  [
    "backup",
    "store/state/backup-store.ts",
    "this.#setOrigin({ lineage, timeline: id });",
    "",
    /BackupStore: the origin/,
    "backup",
  ],
  [
    "space",
    "member/space/quota-queue.ts",
    "this.#bytes -= bytes;",
    "",
    /QuotaQueue.bytes/,
    "bystanders",
  ],
  [
    "memory",
    "transport/rpc/memory/client-account.ts",
    "this.#totals?.add(-this.bytes);",
    "",
    /ClientMemory.used/,
    "bystanders",
  ],
];

export const BOOKKEEPING_MUTATIONS: readonly Mutation[] = ROWS.map(
  ([name, file, find, replace, symptom, simulation = "cluster"]) => ({
    name: `bookkeeping-of-${name}`,
    simulation,
    edits: [{ file, find, replace }],
    symptom,
  }),
);
