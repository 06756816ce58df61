/**
 * Tests a leader whose disk stalls or whose process freezes. Another member takes over, writes continue,
 * nothing acknowledged is lost, and live clients keep their leases.
 */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Lease } from "etcd3";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { serverKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

const ON_HANGING_DISK = [
  process.execPath,
  join(import.meta.dirname, "../harness/member-on-hanging-disk.js"),
];
/** Short enough to expire during the fault unless it is renewed. */
const TTL_SECONDS = 4;
const STANDSTILL_MS = 10_000;
const WRITES = 20;
const skip = serverKind() === "etcd" && "etcd's leader stays, and its leases end";

/** Three members, one of which will get a fault, and a lease kept alive through one member. */
class Scene {
  readonly cluster: Cluster;
  readonly former: Member;
  readonly others: readonly Member[];
  #written = 0;
  #isLeaseLost = false;

  private constructor(cluster: Cluster, former: Member) {
    this.cluster = cluster;
    this.former = former;
    this.others = cluster.members.filter((member) => member !== former);
  }

  static async start(t: TestContext, command?: readonly string[]): Promise<Scene> {
    const cluster = await Cluster.start({ size: 3, ...(command !== undefined && { command }) });
    t.after(() => cluster.dispose());
    return new Scene(cluster, await cluster.leader());
  }

  async holdLease(through: Member): Promise<Lease> {
    const lease = this.cluster.clientOf(through).lease(TTL_SECONDS);
    lease.on("lost", () => {
      this.#isLeaseLost = true;
    });
    await lease.put("held").value("1");
    return lease;
  }

  /** Waits until the other two members agree that one of them is the leader. */
  async nextLeader(): Promise<Member> {
    return waitFor(async () => {
      const answers = await Promise.all(this.others.map((each) => this.cluster.statusOf(each)));
      const at = answers.findIndex(({ id }) => answers.every(({ leader }) => leader === id));
      return this.others[at];
    }, "another leader");
  }

  /** Writes through both other members. */
  async write(): Promise<void> {
    for (let count = 0; count < WRITES; count++) {
      const member = this.others[count % this.others.length]!;
      await this.cluster.clientOf(member).put(`written/${this.#written}`).value("1");
      this.#written += 1;
    }
  }

  /** Checks that all data is present, also on the former leader. */
  async check(lease: Lease): Promise<void> {
    const client = this.cluster.clientOf(this.former);
    const found = await waitFor(
      () => client.getAll().prefix("written/").count(),
      "a response from the former leader",
    );
    assert.equal(found, this.#written);
    assert.equal(this.#isLeaseLost, false, "the client was told that its lease had expired");
    assert.equal(await client.get("held").string(), "1");
    await lease.revoke();
    assert.equal(await client.get("held").string(), null);
  }
}

test("a leader with a stalled disk transfers leadership", { skip }, async (t) => {
  const scene = await Scene.start(t, ON_HANGING_DISK);
  const { former } = scene;
  // This client connects only to the former leader.
  const lease = await scene.holdLease(former);
  await scene.write();

  const sign = `${former.dataDir}.hangs`;
  writeFileSync(sign, "");
  await scene.write();
  const next = await scene.nextLeader();
  assert.ok(former.hasLogged("disk stall detected; transferring leadership"));
  await scene.write();
  const ready = await fetch(`${former.clientUrl}/readyz?verbose`);
  assert.equal(ready.status, 503);
  assert.match(await ready.text(), /^\[-\]linearizable_read failed: disk stall/m);
  assert.equal((await fetch(`${former.clientUrl}/livez`)).status, 200);
  await renewals(next, TTL_SECONDS);

  rmSync(sign);
  await scene.check(lease);
});

test("a leader whose process freezes is replaced", { skip }, async (t) => {
  const scene = await Scene.start(t);
  const { former, others } = scene;
  const lease = await scene.holdLease(others[0]!);
  await scene.write();

  const since = performance.now();
  former.pause();
  await scene.nextLeader();
  await scene.write();
  await sleep(STANDSTILL_MS - (performance.now() - since));
  await scene.write();
  former.resume();
  await scene.check(lease);
});

/** Waits until the leader has renewed leases `count` times. */
async function renewals(leader: Member, count: number): Promise<void> {
  await waitFor(async () => {
    const metrics = await (await fetch(`${leader.clientUrl}/metrics`)).text();
    const renewed = /^etcd_debugging_lease_renewed_total (\d+)/m.exec(metrics)?.[1];
    return Number(renewed) >= count;
  }, `${count} renewals`);
}
