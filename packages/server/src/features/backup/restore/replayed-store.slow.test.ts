import assert from "node:assert/strict";
import { test } from "node:test";
import { CompactionRequest, PutRequest } from "@kvorum/proto";
import { ANONYMOUS } from "../../../store/auth/caller.ts";
import { COMPACTION_PENDING_BYTES_MAX } from "../../../store/mvcc/compaction/compact-pages.ts";
import {
  createRestoreDeps,
  RestoreHost,
} from "../../../member/snapshot-restore/testing/restore-host.ts";
import { ReplayedStore } from "./replayed-store.ts";

test("a log may end with a compaction that needs several checkpoints", async (t) => {
  const { env, engines } = new RestoreHost();
  await env.fs.mkdir("/store", 0o700);
  const store = await ReplayedStore.open(createRestoreDeps(env, engines), "/store");
  t.after(() => store.close());
  const value = Buffer.alloc(3000);
  const puts = Math.ceil((3 * COMPACTION_PENDING_BYTES_MAX) / value.length);
  const put = PutRequest.create({ key: Buffer.from("key"), value });
  for (let i = 0; i < puts; i++) {
    await store.apply({ kind: "put", message: put, caller: ANONYMOUS });
  }
  const message = CompactionRequest.create({ revision: store.revision });
  await store.apply({ kind: "compaction", message, caller: ANONYMOUS });
  await store.finish();
  const { totalBytes } = await store.openSnapshot();
  assert.ok(totalBytes < 100_000, `the snapshot has ${totalBytes} bytes`);
});
