/** Writes with an ID in a simulated cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  ClusterMemberAttrSetRequest,
  DeleteRangeResponse,
  EtcdErrors,
  PurgeRequest,
  RequestOp,
  toDeleteRangeRequest,
  toPutRequest,
  toRangeRequest,
  TxnRequest,
  TxnResponse,
  WRITE_HAD_NO_EFFECT,
  WRITE_ID_EXPIRED,
} from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import { parseWriteId } from "../../base/lib/write-id.ts";
import { isReadOnlyTxn } from "../../store/mvcc/txn/txn-check.ts";
import { bulkKey, RandomRequests } from "../../testing/sim/random-requests.ts";
import { addAdmin, type Flags, get, logIn, put, SimWorld } from "../../testing/sim/sim-cluster.ts";
import type { MemberInterface } from "../interfaces.ts";

const PUT = toPutRequest({ key: "k", value: "v", prevKv: true });

async function start(world: SimWorld, settings: Flags["settings"] = {}) {
  const flags = { settings: { writeResultBytes: 4096, ...settings } };
  const cluster = await world.startCluster(flags, flags, flags);
  const apis = () => cluster.machines.map(({ api }) => api!);
  await Promise.all(apis().map((api) => get(api, "k")));
  /** Returns a function that scopes a member's API to one attempt of a new write. */
  const newWrite = () => {
    const nonce = Buffer.from(world.prng.bytes(8)).toString("hex");
    const id = parseWriteId(`${cluster.api.getLogPosition()}.${nonce}`);
    const attempt = (api: MemberInterface = apis()[world.prng.nextInt(3)]!): MemberInterface => {
      const onRecordedError = (): void => void attempt.recordedErrors++;
      const write = { id, isResend: attempt.count++ > 0, onRecordedError };
      return api.withCall({ isCanceled: false, writeAttempt: write });
    };
    attempt.count = 0;
    attempt.recordedErrors = 0;
    return attempt;
  };
  const version = async (api: MemberInterface = cluster.api) =>
    (await api.range(toRangeRequest({ key: "k" }))).kvs[0]?.version ?? 0;
  return { cluster, apis, newWrite, version, flags };
}

test("concurrent attempts through all members, and one after a restart of all, apply once", () =>
  SimWorld.run(async (world) => {
    const { cluster, apis, newWrite, version, flags } = await start(world);
    await put(cluster.api, "k", "old");
    const attempt = newWrite();
    const responses = await Promise.all([...apis(), ...apis()].map((api) => attempt(api).put(PUT)));
    await world.clock.sleep(5000);
    await Promise.all([0, 1, 2].map((position) => cluster.restart(position, flags)));
    responses.push(await attempt().put(PUT));
    for (const { header, prevKv } of responses) {
      assert.equal(header!.revision, 3);
      assert.equal(String(Buffer.from(prevKv!.value)), "old");
    }
    assert.equal(await version(), 2);
  }));

test("random transactions and deletions get their original responses after later writes", () =>
  SimWorld.run(async (world) => {
    const { cluster, newWrite } = await start(world);
    for (let round = 0; round < 90; round++) {
      const requests = new RandomRequests(world.prng, cluster.api.currentRevision);
      const txn = requests.writeTxn(`v${round}`);
      const single = toDeleteRangeRequest({ key: bulkKey(round % 40), prevKv: true });
      const deletion = round % 2 === 0 ? single : requests.deleteRange();
      const attempt = newWrite();
      const run = async () =>
        round % 3 === 0
          ? DeleteRangeResponse.encode(await attempt().deleteRange(deletion))
          : TxnResponse.encode(await attempt().txn(txn));
      const first = await run().catch(String);
      const { header } = await cluster.api.txn(requests.fill(`later${round}`));
      if (isReadOnlyTxn(txn)) continue;
      assert.deepEqual(await run().catch(String), first, `round ${round}`);
      await get(cluster.api, "k");
      assert.equal(cluster.api.currentRevision, header!.revision);
    }
  }));

test("leases, compactions and users are deduplicated", () =>
  SimWorld.run(async (world) => {
    const { cluster, newWrite } = await start(world);
    const twice = async <T>(write: (api: MemberInterface) => PromiseLike<T>): Promise<T> => {
      const attempt = newWrite();
      const first = await write(attempt());
      await put(cluster.api, "k", "later");
      assert.deepEqual({ ...(await write(attempt())) }, { ...first });
      return first;
    };
    const { ID } = await twice((api) => api.leaseGrant({ ID: 0n, TTL: 600 }));
    await twice((api) => api.leaseRevoke({ ID }));
    await twice((api) => api.compact({ revision: 2, physical: true }));
    const user = AuthUserAddRequest.create({ name: "a", password: "b" });
    await twice((api) => api.changeAuth("authUserAdd", user));
  }));

test("a rejection is the result of later attempts too", () =>
  SimWorld.run(async (world) => {
    const { cluster, newWrite, version } = await start(world);
    const attempt = newWrite();
    const run = async () => attempt().put({ ...PUT, lease: 7n });
    await assert.rejects(run, EtcdErrors.leaseNotFound);
    await cluster.api.leaseGrant({ ID: 7n, TTL: 600 });
    await assert.rejects(run, EtcdErrors.leaseNotFound);
    assert.equal(await version(), 0);
    assert.equal(attempt.recordedErrors, 2);
  }));

test("a resend succeeds although its first attempt has used up the quota", () =>
  SimWorld.run(async (world) => {
    const { cluster, newWrite } = await start(world, { quotaBytes: 1_000_000 });
    const large = { ...PUT, value: Buffer.alloc(600_000) };
    const attempt = newWrite();
    const { header } = await attempt().put(large);
    await world.clock.sleep(5000);
    await assert.rejects(async () => newWrite()().put(large), EtcdErrors.noSpace);
    const action = AlarmRequest_AlarmAction.ACTIVATE;
    await cluster.api.alarm({ action, memberID: cluster.api.id, alarm: AlarmType.NOSPACE });
    assert.deepEqual((await attempt().put(large)).header, header);
  }));

test("a full table accepts new writes, and declines a copy whose record it has evicted", () =>
  SimWorld.run(async (world) => {
    const { newWrite, version } = await start(world, { writeResultBytes: 1024 });
    const attempt = newWrite();
    await attempt().put(PUT);
    for (let count = 0; count < 50; count++) await newWrite()().put(PUT);
    await assert.rejects(async () => attempt().put(PUT), WRITE_ID_EXPIRED);
    assert.equal(await version(), 51);
    assert.equal(attempt.recordedErrors, 0);
  }));

test("a reused ID does not report success for a different write", () =>
  SimWorld.run(async (world) => {
    const { cluster, newWrite } = await start(world);
    const attempt = newWrite();
    await attempt().put(PUT);
    await attempt().put(toPutRequest({ key: "k", value: "w", prevKv: true }));
    assert.equal(await get(cluster.api, "k"), "w");
  }));

const REUSED = /the write ID was used for a different request/;

test("a reused ID is rejected for a request with the same key, also after a restart", () =>
  SimWorld.run(async (world) => {
    const { cluster, newWrite, flags } = await start(world);
    type Write = (api: MemberInterface) => PromiseLike<unknown>;

    // Each pair is two requests that differ: first in the ID of a lease.
    const grant =
      (ID: bigint): Write =>
      (api) =>
        api.leaseGrant({ ID, TTL: 600 });
    const pairs: [Write, Write][] = [
      [grant(1n), grant(2n)],
      [grant(3n), grant(0n)],
      [grant(0n), grant(4n)],
      [grant(5n), grant(5n + (1n << 40n))],
    ];

    // Then in a value, with the same checksum.
    for (const length of [5, 100, 5000]) {
      // Adding the polynomial to a message does not change its CRC-32C.
      const value = Buffer.alloc(length);
      const sameCrc = Buffer.concat([value.subarray(5), Buffer.from("f176ec0501", "hex")]);
      const toPut =
        (value: Buffer): Write =>
        async (api) =>
          api.put({ ...PUT, value });
      const toTxn =
        (value: Buffer): Write =>
        async (api) =>
          api.txn(
            TxnRequest.create({ success: [RequestOp.create({ requestPut: { ...PUT, value } })] }),
          );
      pairs.push([toPut(value), toPut(sameCrc)], [toTxn(value), toTxn(sameCrc)]);
    }

    // Then in a password.
    const add =
      (password: string): Write =>
      (api) =>
        api.changeAuth("authUserAdd", AuthUserAddRequest.create({ name: "a", password }));
    const change =
      (password: string, hash = ""): Write =>
      (api) => {
        const request = { name: "a", password, hashedPassword: btoa(hash) };
        return api.changeAuth(
          "authUserChangePassword",
          AuthUserChangePasswordRequest.create(request),
        );
      };
    pairs.push(
      [add("one"), add("two")],
      [change("one"), change("two")],
      [change("three"), change("")],
      [change(""), change("one")],
      [change("", "one"), change("", "two")],
    );

    // The first request of each pair is applied, and all members restart.
    const writes = pairs.map(([first, second]) => ({ first, second, attempt: newWrite() }));
    for (const { first, attempt } of writes) await first(attempt());
    await world.clock.sleep(5000);
    await Promise.all([0, 1, 2].map((position) => cluster.restart(position, flags)));

    // Its write ID is rejected for the second request, and still accepted for the first.
    for (const [position, { first, second, attempt }] of writes.entries()) {
      await assert.rejects(async () => second(attempt()), REUSED, `pair ${position}`);
      await first(attempt());
    }
    assert.equal((await cluster.api.leaseLeases()).leases.length, 4);
  }));

test("a result goes only to its user, and only while that user has the permission", () =>
  SimWorld.run(async (world) => {
    const { cluster, newWrite, version } = await start(world);
    for (const name of ["root", "app"]) await addAdmin(cluster.api, name, "pw");
    await cluster.api.changeAuth("authEnable", {});
    const root = await logIn(cluster.api, "root", "pw");
    const app = await logIn(cluster.api, "app", "pw");

    // Another user does not get the write's result.
    const attempt = newWrite();
    await attempt(app).put(PUT);
    await assert.rejects(async () => attempt(root).put(PUT), WRITE_ID_EXPIRED);

    // The resend passes the check at its receipt, and follows the revocation in the log.
    const revoked = root.changeAuth("authUserRevokeRole", { name: "app", role: "root" });
    await assert.rejects(async () => attempt(app).put(PUT), EtcdErrors.authOldRevision);
    await revoked;
    await assert.rejects(async () => attempt(app).put(PUT), EtcdErrors.permissionDenied);
    assert.equal(await version(root), 1);
    assert.equal(attempt.recordedErrors, 0);
  }));

for (const removal of ["purge", "compaction"]) {
  test(`a repeated response holds no value that a ${removal} has removed`, () =>
    SimWorld.run(async (world) => {
      const { cluster, newWrite } = await start(world);
      await put(cluster.api, "k", "secret");
      const success = [RequestOp.create({ requestRange: toRangeRequest({ key: "k" }) })];
      const txn = TxnRequest.create({ success, failure: [RequestOp.create({ requestPut: PUT })] });
      const [read, write] = [newWrite(), newWrite()];
      await read().txn(txn);
      await write().put(PUT);
      const purge = PurgeRequest.create({ key: PUT.key });
      if (removal === "purge")
        await cluster.leader.core.proposals.submit("historyPurge", purge, MEMBER);
      else await cluster.api.compact({ revision: 3, physical: false });
      await assert.rejects(async () => write().put(PUT), /the write was applied at revision 3/);
      await assert.rejects(async () => read().txn(txn), WRITE_HAD_NO_EFFECT);
    }));
}

test("a rollback ends the epoch, also for a write in the same batch, and an upgrade starts another", () =>
  SimWorld.run(async (world) => {
    const { cluster, apis, newWrite, version } = await start(world);
    const { leaderId } = cluster.api;
    const leader = apis().find(({ id }) => id === leaderId)!;
    const attempt = newWrite();
    const older = ClusterMemberAttrSetRequest.create({ memberID: leaderId, release: "0.6.0" });
    void cluster.leader.core.proposals.submit("clusterMemberAttrSet", older, MEMBER);
    await assert.rejects(async () => attempt(leader).put(PUT), WRITE_ID_EXPIRED);
    // The peers publish the build that the member really runs.
    await world.clock.sleep(5000);
    await assert.rejects(async () => attempt().put(PUT), WRITE_ID_EXPIRED);
    await newWrite()().put(PUT);
    assert.equal(await version(), 1);
  }));
