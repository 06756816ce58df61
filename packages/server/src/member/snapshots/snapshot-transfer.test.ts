import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeClock } from "../../base/env/node-env.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import { TestStore } from "../../store/mvcc/testing/test-store.ts";
import { createConfState, type Message } from "../../consensus/raft/messages.ts";
import { encodeApplied } from "../../store/state/applied.ts";
import type { Backend } from "../../store/storage/backend.ts";
import { SnapshotTransfer, type SnapshotTransferOptions } from "./snapshot-transfer.ts";

const APPLIED = encodeApplied({ index: 9, term: 1, confState: createConfState() });

async function transfer(from: TestStore, backend: Backend): Promise<void> {
  const create = (options: object): SnapshotTransfer =>
    new SnapshotTransfer({
      clock: nodeClock,
      log: silentLog,
      ...options,
    } as SnapshotTransferOptions);
  const receiver = create({ stageStore: async () => ({ backend, discard: async () => {} }) });
  const sendSnapshot = (message: Message, chunks: AsyncIterable<Uint8Array>): Promise<void> =>
    receiver.receive(message, copy(chunks));
  const freeze = () => from.backend.frozenView(() => APPLIED);
  const state = { freeze, store: from.store, backend: from.backend };
  await create({ state, transport: { sendSnapshot } }).send({ to: 2n } as Message);
}

async function* copy(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) yield Buffer.from(chunk);
}

test("a checkpoint that fails while more data arrives fails the transfer", async () => {
  const from = await TestStore.open();
  for (let key = 0; key < 24; key++) from.put(`${key}`, "v".repeat(512 * 1024));
  let [pendingBytes, checkpoints] = [0, 0];
  const backend = {
    isCheckpointing: false,
    get pendingBytes() {
      return pendingBytes;
    },
    append: (_key: Uint8Array, value: Uint8Array) => (pendingBytes += value.length),
    put: () => undefined,
    async checkpoint() {
      pendingBytes = 0;
      if (++checkpoints === 1) throw new Error("disk failure");
    },
  };
  await assert.rejects(transfer(from, backend as unknown as Backend), /disk failure/);
  await from.close();
});
