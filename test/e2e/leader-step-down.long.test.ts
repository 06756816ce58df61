/**
 * Tests a leader whose disk stalls or whose process freezes. Another member takes over, writes continue,
 * nothing acknowledged is lost, and live clients keep their leases.
 */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Lease } from "etcd3";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { serverKind } from "../harness/server-kind.ts";
import { STALLED_DISK_COMMAND } from "../harness/stalled-disk.ts";
import { waitFor } from "../harness/wait-for.ts";

/** Short enough to expire during the fault unless it is renewed. */
const TTL_SECONDS = 4;
const FREEZE_MS = 10_000;
const WRITES = 20;
const skip = serverKind() === "etcd" && "etcd keeps a stalled leader and expires its leases";

/** A three-member cluster whose leader will get a fault, with a lease that is kept alive through one member. */
class Fixture {
  readonly cluster: Cluster;
  readonly oldLeader: Member;
  readonly others: readonly Member[];
  #written = 0;
  #isLeaseLost = false;

  private constructor(cluster: Cluster, oldLeader: Member) {
    this.cluster = cluster;
    this.oldLeader = oldLeader;
    this.others = cluster.members.filter((member) => member !== oldLeader);
  }

  static async start(t: TestContext, command?: readonly string[]): Promise<Fixture> {
    const cluster = await Cluster.start({ size: 3, ...(command !== undefined && { command }) });
    t.after(() => cluster.dispose());
    return new Fixture(cluster, await cluster.leader());
  }

  async holdLease(member: Member): Promise<Lease> {
    const lease = this.cluster.clientOf(member).lease(TTL_SECONDS);
    lease.on("lost", () => {
      this.#isLeaseLost = true;
    });
    await lease.put("held").value("1");
    return lease;
  }

  /** Waits until the other two members agree that one of them is the leader. */
  async waitForNewLeader(): Promise<Member> {
    return waitFor(async () => {
      const statuses = await Promise.all(this.others.map((item) => this.cluster.statusOf(item)));
      const index = statuses.findIndex(({ id }) => statuses.every(({ leader }) => leader === id));
      return this.others[index];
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

  /** Checks that the old leader serves all writes, and that the lease has survived. */
  async check(lease: Lease): Promise<void> {
    const client = this.cluster.clientOf(this.oldLeader);
    const found = await waitFor(
      () => client.getAll().prefix("written/").count(),
      "a response from the old leader",
    );
    assert.equal(found, this.#written);
    assert.equal(this.#isLeaseLost, false, "the client was told that its lease had expired");
    assert.equal(await client.get("held").string(), "1");
    await lease.revoke();
    assert.equal(await client.get("held").string(), null);
  }
}

test("a leader with a stalled disk transfers leadership", { skip }, async (t) => {
  const fixture = await Fixture.start(t, STALLED_DISK_COMMAND);
  const { oldLeader } = fixture;
  // This client connects only to the old leader.
  const lease = await fixture.holdLease(oldLeader);
  await fixture.write();

  const stallFile = `${oldLeader.dataDir}.hangs`;
  writeFileSync(stallFile, "");
  await fixture.write();
  const next = await fixture.waitForNewLeader();
  assert.ok(oldLeader.hasLogged("disk stall detected; transferring leadership"));
  await fixture.write();
  const ready = await fetch(`${oldLeader.clientUrl}/readyz?verbose`);
  assert.equal(ready.status, 503);
  assert.match(await ready.text(), /^\[-\]linearizable_read failed: disk stall/m);
  assert.equal((await fetch(`${oldLeader.clientUrl}/livez`)).status, 200);
  await waitForRenewals(next, TTL_SECONDS);

  rmSync(stallFile);
  await fixture.check(lease);
});

longTest("a leader whose process freezes is replaced", { skip }, async (t) => {
  const fixture = await Fixture.start(t);
  const { oldLeader, others } = fixture;
  const lease = await fixture.holdLease(others[0]!);
  await fixture.write();

  const pausedAtMs = performance.now();
  oldLeader.pause();
  await fixture.waitForNewLeader();
  await fixture.write();
  await sleep(FREEZE_MS - (performance.now() - pausedAtMs));
  await fixture.write();
  oldLeader.resume();
  await fixture.check(lease);
});

/** Waits until the leader has renewed leases `count` times. */
async function waitForRenewals(leader: Member, count: number): Promise<void> {
  await waitFor(async () => {
    const metrics = await (await fetch(`${leader.clientUrl}/metrics`)).text();
    const renewed = /^etcd_debugging_lease_renewed_total (\d+)/m.exec(metrics)?.[1];
    return Number(renewed) >= count;
  }, `${count} renewals`);
}
