import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  RestoreRequest,
  type RestoreResponse,
  RestoreResponse_Phase as Phase,
} from "@kvorum/proto";
import { tryStat } from "../../../base/env/file-io.ts";
import { findLeftovers } from "../../../testing/sim/check-restores.ts";
import { initialMemberId } from "../../../testing/sim/cluster-config.ts";
import { saveSnapshot, splitFile } from "../../../testing/sim/restore-operator.ts";
import { get, put, type SimCluster, SimWorld } from "../../../testing/sim/sim-cluster.ts";
import { SimDisk } from "../../../testing/sim/sim-disk.ts";
import type { SimMember } from "../../../testing/sim/sim-member.ts";

const MIB = 1024 * 1024;
/** Such a disk is low below 1 MiB. */
const DISK_BYTES = 8 * MIB;
const ID = "0123456789abcdef";

interface Scenario {
  readonly world: SimWorld;
  readonly cluster: SimCluster;
  /** About 0.6 MiB. */
  readonly file: Buffer;
  readonly step: (fields: Partial<RestoreRequest>) => Promise<RestoreResponse>;
  readonly begin: () => Promise<RestoreResponse>;
  readonly upload: () => Promise<void>;
  /** Resolves to the reason, once the restore is aborted and has left nothing behind. */
  readonly whenAborted: () => Promise<string>;
}

async function leaveFree({ files }: SimMember, bytes: number): Promise<void> {
  const filler = await files.open("/filler", { access: "read-write", create: "if-missing" });
  await filler.truncate(DISK_BYTES - bytes);
  await filler.close();
}

/** Only the file `/filler` takes up space on the members' disks. */
function run(t: TestContext, body: (scenario: Scenario) => Promise<void>): Promise<void> {
  t.mock.method(SimDisk.prototype, "space", async function (this: SimDisk) {
    const used = (await tryStat(this, "/filler"))?.size ?? 0;
    return { totalBytes: DISK_BYTES, freeBytes: DISK_BYTES - used };
  });
  return SimWorld.run(async (world) => {
    const source = await world.startCluster({});
    await put(source.api, "a", "x".repeat(600_000));
    const file = await saveSnapshot(source.api);
    source.machines[0]!.retire();
    const flags = { settings: { snapshotCount: 10_000, walSegmentBytes: MIB } };
    const cluster = await world.startCluster(flags, flags, flags);
    // Simulated followers exchange no messages, so only the leader counts every member as connected.
    if (!cluster.machines[0]!.member!.isLeader)
      await cluster.leader.maintenance.transferLeadership(cluster.api.id);
    await put(cluster.api, "a", "own");
    const step: Scenario["step"] = (fields) =>
      cluster.api.features.backup.restores.step(
        RestoreRequest.create({ id: ID, ...fields }),
        cluster.api.getCaller,
      );
    const begin = () => step({ begin: { totalBytes: file.length, chunkBytes: 0 } });
    const upload = async (): Promise<void> => {
      for (const chunk of splitFile(file, (await begin()).chunkBytes)) await step({ chunk });
    };
    const whenAborted = async (): Promise<string> => {
      await world.clock.sleep(5_000);
      const { phase, abortReason } = await step({});
      assert.equal(phase, Phase.NONE);
      for (const machine of cluster.machines) assert.deepEqual(await findLeftovers(machine), []);
      assert.equal(await get(cluster.api, "a"), "own");
      return abortReason;
    };
    await body({ world, cluster, file, step, begin, upload, whenAborted });
  });
}

function makeOld(t: TestContext, { member }: SimMember): void {
  t.mock.method(member!.features.backup.restoreSpace, "budget", () =>
    Promise.reject(new Error("not found")),
  );
  t.mock.method(member!.features.backup.restoreSpace, "findProblem", async () => undefined);
}

test("a restore that does not fit on another member does not begin", (t) =>
  run(t, async ({ cluster, step, begin, file }) => {
    await leaveFree(cluster.machines[2]!, 4 * MIB);
    const message = /member m3 needs \d+ bytes \(5\.\d MiB\) .* has 4194304 bytes/;
    await assert.rejects(begin(), message);
    await assert.rejects(step({ preview: { totalBytes: file.length } }), message);
    assert.equal((await step({})).phase, Phase.NONE);
  }));

test("a restore works with a minority down, and names it", (t) =>
  run(t, async ({ world, cluster, begin, file }) => {
    const position = cluster.machines[2]!.member!.isLeader ? 1 : 2;
    cluster.machines[position]!.crash();
    await world.clock.sleep(5_000);
    const { space } = await begin();
    assert.deepEqual(space!.unreachableMemberIds, [initialMemberId(`m${position + 1}`)]);
    assert.equal((await cluster.restore(file)).phase, Phase.COMMITTED);
  }));

test("members that do not answer are no evidence of space", (t) =>
  run(t, async ({ cluster, begin }) => {
    for (const machine of cluster.machines.slice(1)) machine.pause(10_000);
    await assert.rejects(begin(), /too few members reported .* (m2, m3|m3, m2)/);
  }));

test("a member aborts the upload once the rest no longer fits, and the WAL releases it", (t) =>
  run(t, async ({ cluster, upload, whenAborted }) => {
    const holdsUpload = async ({ files }: SimMember): Promise<boolean> => {
      for (const name of await files.readdir("/data/member/wal")) {
        const segment = await files.open(`/data/member/wal/${name}`);
        const bytes = Buffer.alloc(2 * MIB);
        await segment.read(bytes, 0);
        await segment.close();
        if (bytes.includes("x".repeat(100))) return true;
      }
      return false;
    };
    await upload();
    assert.equal(await holdsUpload(cluster.machines[0]!), true);
    await leaveFree(cluster.machines[1]!, 1.5 * MIB);
    assert.match(await whenAborted(), /member m2 needs \d+ bytes/);
    for (const machine of cluster.machines) assert.equal(await holdsUpload(machine), false);
    await cluster.restart(1, {});
    await put(cluster.machines[1]!.api!, "b", "written");
  }));

test("a member aborts the restore if its second store would fill the disk", (t) =>
  run(t, async ({ cluster, upload, step, whenAborted }) => {
    await upload();
    const { restoreSpace } = cluster.machines[1]!.member!.features.backup;
    t.mock.method(restoreSpace, "findProblem", async () => undefined);
    await leaveFree(cluster.machines[1]!, 1.25 * MIB);
    await step({ prepare: true });
    assert.match(await whenAborted(), /member m2 needs \d+ bytes/);
  }));

test("the others abort for a member that reports only whether its disk is low", (t) =>
  run(t, async ({ cluster, begin, whenAborted }) => {
    makeOld(t, cluster.machines[2]!);
    assert.deepEqual((await begin()).space!.unmeasuredMemberIds, [initialMemberId("m3")]);
    await leaveFree(cluster.machines[2]!, MIB / 2);
    assert.match(await whenAborted(), /disk of member m3 is nearly full.* \d+ bytes/);
    await assert.rejects(begin(), /disk of member m3 is nearly full/);
  }));

test("a NOSPACE alarm aborts a prepared restore, but an earlier one does not prevent it", (t) =>
  run(t, async ({ world, cluster, upload, step, whenAborted, file }) => {
    await upload();
    await step({ prepare: true });
    await world.clock.sleep(2_000);
    const action = AlarmRequest_AlarmAction.ACTIVATE;
    await cluster.api.alarm({ action, memberID: initialMemberId("m2"), alarm: AlarmType.NOSPACE });
    assert.match(await whenAborted(), /member m2 raised the NOSPACE alarm/);
    // The second restore has the generation of the aborted one, because a restored store counts from the start.
    for (let i = 0; i < 2; i++) assert.equal((await cluster.restore(file)).phase, Phase.COMMITTED);
  }));
