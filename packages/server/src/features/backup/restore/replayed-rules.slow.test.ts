import assert from "node:assert/strict";
import { test } from "node:test";
import { SettingsChangeRequest } from "@kvorum/proto";
import { ANONYMOUS } from "../../../store/auth/caller.ts";
import { StateMachine } from "../../../store/state/state-machine.ts";
import { toArchivedEntry } from "../../../store/archive/archived-entries.ts";
import { getRequiredCapability } from "../../../store/state/entry-kinds.ts";
import { decodeRaftRequest, encodeRaftRequest } from "../../../store/state/raft-request.ts";
import { openBackend } from "../../../store/storage/open-backend.ts";
import { protectionSetting } from "../../../store/state/traffic-rules.ts";
import {
  createRestoreDeps,
  RestoreHost,
} from "../../../member/snapshot-restore/testing/restore-host.ts";
import { ReplayedStore } from "./replayed-store.ts";

test("a protection is archived and replayed, and the restored store requires support for it", async (t) => {
  const { env, engines } = new RestoreHost();
  const deps = createRestoreDeps(env, engines);
  await env.fs.mkdir("/store", 0o700);
  const protection = { prefix: Buffer.from("/a/"), keysMax: 2 };
  const message = SettingsChangeRequest.create({ set: [protectionSetting(protection)] });
  const request = { kind: "settingsChange", message, caller: ANONYMOUS } as const;
  assert.equal(getRequiredCapability(request), "traffic-rules");
  const data = encodeRaftRequest(1n, request);
  const archived = toArchivedEntry({ index: 1, term: 1, type: "EntryNormal", data });

  const store = await ReplayedStore.open(deps, "/store");
  await store.apply(decodeRaftRequest(archived!.data).request!);
  await store.finish();
  await store.close();

  const backend = await openBackend(await deps.engines.open("/store"));
  t.after(() => backend.close());
  const options = { backend, clock: env.clock, leaseTtlSecondsMin: 0, onFatal: assert.ifError };
  const state = await StateMachine.load(options);
  state.store.close();
  assert.deepEqual(state.protections.all, [protection]);
  assert.ok(state.cluster.neededCapabilities.includes("traffic-rules"));
});
