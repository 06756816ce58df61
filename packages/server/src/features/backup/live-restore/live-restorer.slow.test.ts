import assert from "node:assert/strict";
import { test } from "node:test";
import {
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  LeaseGrantRequest,
  RestoreCommit,
  RestoreRequest,
  RestoreResponse_Phase as Phase,
  WatchCreateRequest,
  Backup,
} from "@kvorum/proto";
import { buckets } from "../../../store/storage/buckets.ts";
import { findLeftovers } from "../../../testing/sim/check-restores.ts";
import { saveSnapshot } from "../../../testing/sim/restore-operator.ts";
import { addAdmin, get, logIn, put, SimWorld } from "../../../testing/sim/sim-cluster.ts";
import type { MemberInterface } from "../../../member/interfaces.ts";
import { callUnary } from "../../../api/testing/call-unary.ts";
import { backupMethods } from "../methods.ts";

async function addUser(api: MemberInterface, name: string): Promise<void> {
  await api.changeAuth("authUserAdd", AuthUserAddRequest.create({ name, password: name }));
}

/** Saves a snapshot without authentication, then changes the users and enables it. */
async function saveThenChangeUsers(api: MemberInterface): Promise<Buffer> {
  await addAdmin(api, "root", "old");
  await addUser(api, "former");
  await put(api, "a", "saved");
  const file = await saveSnapshot(api);
  const change = AuthUserChangePasswordRequest.create({ name: "root", password: "new" });
  await api.changeAuth("authUserChangePassword", change);
  await api.changeAuth("authUserDelete", { name: "former" });
  await addAdmin(api, "operator", "secret");
  await addUser(api, "recent");
  await put(api, "a", "later");
  await api.changeAuth("authEnable", {});
  return file;
}

test("a live restore keeps authentication enabled, and the credentials of root and the caller", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({}, {}, {});
    const file = await saveThenChangeUsers(cluster.api);
    const before = await logIn(cluster.api, "operator", "secret");
    await cluster.restore(file, before);
    await assert.rejects(get(before, "a"), /invalid auth token/);
    for (const { api } of cluster.machines) {
      await assert.rejects(logIn(api!, "root", "old"), /authentication failed/);
      await assert.rejects(get(api!, "a"), /user name is empty/);
      assert.equal(await get(await logIn(api!, "operator", "secret"), "a"), "saved");
      const { users } = await (await logIn(api!, "root", "new")).userList();
      assert.deepEqual(users, ["former", "operator", "root"]);
    }
  }));

test("a live restore can keep all current users", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({});
    const file = await saveThenChangeUsers(cluster.api);
    await cluster.restore(file, await logIn(cluster.api, "root", "new"), true);
    await cluster.restart(0, {});
    const root = await logIn(cluster.api, "root", "new");
    assert.deepEqual((await root.userList()).users, ["operator", "recent", "root"]);
    assert.equal(await get(root, "a"), "saved");
  }));

test("a snapshot with authentication does not enable it in a cluster without", () =>
  SimWorld.run(async (world) => {
    const source = await world.startCluster({});
    await saveThenChangeUsers(source.api);
    const cluster = await world.startCluster({});
    await cluster.restore(await saveSnapshot(await logIn(source.api, "root", "new")));
    assert.equal(await get(cluster.api, "a"), "later");
  }));

test("only a user with the root role can restore", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({});
    const file = await saveThenChangeUsers(cluster.api);
    const root = await logIn(cluster.api, "root", "new");
    const id = await cluster.prepareRestore(file, root);
    const request = RestoreRequest.create({ id, commit: RestoreCommit.create({ bump: 2 }) });
    const { token } = await cluster.api.authenticate({ name: "recent", password: "recent" });
    const methods = backupMethods(cluster.api, cluster.api.features.backup);
    await assert.rejects(callUnary(methods, Backup.restore, request, token), /permission denied/);
    assert.equal(await get(root, "a"), "later");
  }));

test("a snapshot that exceeds the quota is refused, and changes nothing", () =>
  SimWorld.run(async (world) => {
    const source = await world.startCluster({});
    for (const key of "abcd") await put(source.api, key, key.repeat(100_000));
    const cluster = await world.startCluster({ settings: { quotaBytes: 300_000 } });
    await put(cluster.api, "a", "own");
    await assert.rejects(cluster.restore(await saveSnapshot(source.api)), /exceeds the quota/);
    await put(cluster.api, "b", "still writable");
    assert.equal(await get(cluster.api, "a"), "own");
  }));

test("a live restore cancels an idle watcher as compacted", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({});
    const file = await saveSnapshot(cluster.api);
    let compactRevision = 0;
    const stream = cluster.api.openWatchStream({
      send: (response) => {
        if (response.canceled) ({ compactRevision } = response);
        return true;
      },
    });
    stream.create(WatchCreateRequest.create({ key: Buffer.from("a") }), () => {});
    const { revision } = await cluster.restore(file);
    await world.waitFor("the cancellation", () => compactRevision > 0);
    assert.equal(compactRevision, revision);
  }));

test("writes pause neither for the new key index nor for the removal of the old store", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({});
    const { api, machines } = cluster;
    const machine = machines[0]!;
    const store = machine.store!;
    const stage = store.stageStore.bind(store);
    let indexScans = 0;
    let release!: () => void;
    const released = new Promise<void>((resolve) => (release = resolve));
    store.stageStore = async () => {
      const staged = await stage();
      const iterate = staged.backend.iterate.bind(staged.backend);
      staged.backend.iterate = (bucket, range) => {
        if (bucket === buckets.keyMeta && !machine.member!.core.state.restores.record.committedId) {
          indexScans++;
        }
        return iterate(bucket, range);
      };
      return staged;
    };
    const close = store.backend.close.bind(store.backend);
    store.backend.close = () => released.then(close);
    await put(api, "a", "saved");
    const id = await cluster.prepareRestore(await saveSnapshot(api));
    await put(api, "a", "later");
    indexScans = 0;
    const commit = RestoreCommit.create({ bump: 2 });
    await api.features.backup.restores.step(RestoreRequest.create({ id, commit }), api.getCaller);
    assert.equal(indexScans, 0);
    await put(api, "b", "new");
    assert.equal(await get(api, "a"), "saved");
    assert.equal((await findLeftovers(machine)).length, 1);
    release();
    await world.clock.sleep(1_000);
    assert.deepEqual(await findLeftovers(machine), []);
  }));

test("a restored lease is not renewed if its revocation follows the restore in the log", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({});
    const { api, machines } = cluster;
    const { ID } = await api.leaseGrant(LeaseGrantRequest.create({ TTL: 2 }));
    const id = await cluster.prepareRestore(await saveSnapshot(api));
    const commit = RestoreCommit.create({ bump: 2 });
    // The commit is still being written when the lease expires, so the revocation follows it in the log.
    machines[0]!.stallDisk(3_000);
    const { length } = cluster.record.entries;
    const restored = api.features.backup.restores.step(
      RestoreRequest.create({ id, commit }),
      api.getCaller,
    );
    await world.clock.sleep(3_000);
    await world.waitFor("the switch", () => cluster.record.entries.length > length, 0.01);
    await assert.rejects(async () => api.leaseRenew(ID), /lease not found/);
    assert.equal((await restored).phase, Phase.COMMITTED);
  }));

test("the leader aborts an abandoned restore, which frees its space", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({ settings: { tickMs: 5_000 } });
    const machine = cluster.machines[0]!;
    const id = await cluster.prepareRestore(await saveSnapshot(cluster.api));
    assert.equal((await findLeftovers(machine)).length, 2);
    await world.clock.sleep(61 * 60_000);
    const { phase } = await cluster.api.features.backup.restores.step(
      RestoreRequest.create({ id }),
      cluster.api.getCaller,
    );
    assert.equal(phase, Phase.NONE);
    assert.deepEqual(await findLeftovers(machine), []);
  }));
