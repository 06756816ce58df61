import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import { runToEnd, UNMETERED } from "../../base/lib/steps.ts";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { MemoryEngines } from "../storage/testing/memory-engine.ts";
import { openBackend } from "../storage/open-backend.ts";
import { listLeases } from "./lease-lists.ts";
import { leaseKey } from "./lease-record.ts";
import { Lessor, type LessorOptions } from "./lessor.ts";

const applied = { index: 1, term: 1, confState: new Uint8Array(0) };

/** A lessor with a simulated disk and a manual clock. */
class TestLessor {
  lessor!: Lessor;
  backend!: Backend;
  nowMs = 0;
  readonly #fs = new MemoryFileSystem({ clock: nodeClock });
  readonly #options: Partial<LessorOptions>;

  private constructor(options: Partial<LessorOptions>) {
    this.#options = options;
  }

  static async open(options: Partial<LessorOptions> = {}): Promise<TestLessor> {
    const t = new TestLessor(options);
    await t.#fs.mkdir("/l", 0o700);
    await t.#open();
    return t;
  }

  expired(limit = 500): bigint[] {
    while (this.lessor.findExpired()) continue;
    const ids: bigint[] = [];
    while (ids.length < limit && this.lessor.hasExpired) {
      const lease = this.lessor.takeExpired();
      if (lease !== undefined) ids.push(lease.id);
    }
    return ids;
  }

  async restart(): Promise<void> {
    await this.backend.checkpoint(() => applied);
    await this.backend.close();
    await this.#open();
  }

  async #open(): Promise<void> {
    this.backend = await openBackend(await new MemoryEngines(this.#fs).open("/l"));
    const clock: Clock = { ...nodeClock, monotonicMs: () => this.nowMs };
    const { backend } = this;
    this.lessor = await Lessor.open({ backend, clock, minTtlSeconds: 2, ...this.#options });
  }
}

function hasStatus(status: EtcdStatus): (error: unknown) => boolean {
  return (error) => error instanceof EtcdError && error.is(status);
}

test("grant raises short TTLs and rejects duplicate IDs, ID 0 and oversized TTLs", async () => {
  const { lessor } = await TestLessor.open();
  assert.equal(lessor.grant(1n, 10).ttlSeconds, 10);
  assert.equal(lessor.grant(2n, -5).ttlSeconds, 2);
  assert.throws(() => lessor.grant(1n, 10), hasStatus(EtcdErrors.leaseExists));
  assert.throws(() => lessor.grant(0n, 10), hasStatus(EtcdErrors.leaseNotFound));
  assert.throws(() => lessor.grant(3n, 9_000_000_001), hasStatus(EtcdErrors.leaseTtlTooLarge));
});

test("only the primary tracks expiry", async () => {
  const t = await TestLessor.open();
  t.lessor.grant(1n, 10);
  t.nowMs = 1e9;
  assert.deepEqual(t.expired(), []);
  assert.throws(() => t.lessor.renew(1n), hasStatus(EtcdErrors.notPrimaryLessor));
  assert.equal(t.lessor.remainingSeconds(1n), undefined);

  // The countdown starts with the promotion.
  t.lessor.promote(0);
  assert.equal(t.lessor.remainingSeconds(1n), 10);
  t.nowMs += 9_999;
  assert.deepEqual(t.expired(), []);
  t.nowMs += 1;
  assert.deepEqual(t.expired(), [1n]);

  // It ends with the demotion.
  t.lessor.demote();
  assert.deepEqual(t.expired(), []);
});

test("a renewal resets the TTL, but fails after expiry", async () => {
  const t = await TestLessor.open();
  t.lessor.promote(0);
  t.lessor.grant(1n, 10);
  t.nowMs = 9_000;
  assert.equal(t.lessor.renew(1n), 10);
  t.nowMs = 18_999;
  assert.deepEqual(t.expired(), []);
  t.nowMs = 19_000;
  assert.throws(() => t.lessor.renew(1n), hasStatus(EtcdErrors.leaseNotFound));
  assert.deepEqual(t.expired(), [1n]);
});

test("an expired lease is reported again if its revocation was lost, but never after it is revoked", async () => {
  const t = await TestLessor.open();
  t.lessor.promote(0);
  t.lessor.grant(1n, 10);
  t.nowMs = 10_000;
  assert.deepEqual(t.expired(), [1n]);
  assert.deepEqual(t.expired(), []);

  // The revocation was lost.
  t.nowMs = 13_000;
  assert.deepEqual(t.expired(), [1n]);

  // The revocation arrives.
  t.lessor.revoke(1n);
  t.nowMs = 99_000;
  assert.deepEqual(t.expired(), []);

  // A new lease with the same ID starts its own countdown.
  t.lessor.grant(1n, 10);
  assert.deepEqual(t.expired(), []);
});

test("each expired lease is taken once", async () => {
  const t = await TestLessor.open();
  t.lessor.promote(0);
  for (let id = 1n; id <= 25n; id++) {
    t.lessor.grant(id, 10);
  }
  t.nowMs = 10_000;
  const batches = [t.expired(10), t.expired(10), t.expired(10)];
  assert.deepEqual(
    batches.map((ids) => ids.length),
    [10, 10, 5],
  );
  assert.equal(new Set(batches.flat()).size, 25);
});

test("a revocation returns the keys in byte order", async () => {
  const { lessor } = await TestLessor.open();
  lessor.grant(1n, 10);
  for (const key of ["b", "\u00ff", "a", "B", "aa"]) {
    lessor.attach(1n, key);
  }
  lessor.detach(1n, "aa");
  const keys = [...lessor.keysOf(1n)];
  lessor.revoke(1n);
  assert.deepEqual(keys, ["B", "a", "b", "\u00ff"]);
  assert.throws(() => lessor.revoke(1n), hasStatus(EtcdErrors.leaseNotFound));
});

test("no lease expires early after a restart: each gets its full TTL", async () => {
  const t = await TestLessor.open();
  t.lessor.promote(0);
  t.lessor.grant(1n, 10);
  t.lessor.grant(-9n, 20);
  t.lessor.revoke(t.lessor.grant(3n, 10).id);
  t.nowMs = 9_999;
  await t.restart();
  assert.equal(t.lessor.size, 2);
  t.nowMs = 50_000;
  t.lessor.promote(1_000);
  t.nowMs = 60_999;
  assert.deepEqual(t.expired(), []);
  t.nowMs = 61_000;
  assert.deepEqual(t.expired(), [1n]);
  assert.equal(t.lessor.get(-9n)?.ttlSeconds, 20);
});

test("leases are listed in order of expiry, without those granted meanwhile", async () => {
  const t = await TestLessor.open();
  t.lessor.promote(0);
  for (const [id, ttl] of [30, 10, 20].entries()) t.lessor.grant(BigInt(id + 1), ttl);
  const options = { meter: UNMETERED, isPrimary: true, check: () => undefined };
  const steps = listLeases(t.lessor.list(), options);
  t.lessor.grant(4n, 5);
  assert.deepEqual(runToEnd(steps).leases, [{ ID: 2n }, { ID: 3n }, { ID: 1n }]);
});

test("a checkpoint shortens the TTL under the next primary, and a renewal restores the full TTL", async () => {
  const t = await TestLessor.open({ checkpoints: true });
  t.lessor.promote(0);
  t.lessor.grant(1n, 1000);
  t.nowMs = 5 * 60 * 1000;
  assert.deepEqual(t.lessor.dueCheckpoints(10), [{ id: 1n, remainingTtlSeconds: 700 }]);
  t.lessor.checkpoint(1n, 700);
  assert.equal(t.lessor.hasCheckpoint(1n), true);
  await t.restart();
  t.lessor.promote(0);
  assert.equal(t.lessor.remainingSeconds(1n), 700);
  assert.equal(t.lessor.renew(1n), 1000);
  assert.equal(t.lessor.remainingSeconds(1n), 1000);
});

test("a renewal takes effect even if the new primary applies it after its promotion", async () => {
  const t = await TestLessor.open({ checkpoints: true });
  t.lessor.grant(1n, 1000);
  t.lessor.checkpoint(1n, 100);
  t.lessor.promote(0);
  assert.equal(t.lessor.remainingSeconds(1n), 100);
  t.lessor.checkpoint(1n, 0);
  assert.equal(t.lessor.remainingSeconds(1n), 1000);

  // An expired lease cannot be renewed.
  t.nowMs += 1_000_000;
  assert.deepEqual(t.expired(), [1n]);
  t.lessor.checkpoint(1n, 0);
  assert.throws(() => t.lessor.renew(1n), /lease not found/);
});

test("a regularly renewed lease is checkpointed only when part of its TTL has elapsed", async () => {
  const t = await TestLessor.open({ checkpoints: true });
  t.lessor.promote(0);
  t.lessor.grant(1n, 1000);
  t.nowMs = 5 * 60 * 1000;
  t.lessor.renew(1n);
  assert.deepEqual(t.lessor.dueCheckpoints(10), []);
  t.nowMs = 10 * 60 * 1000;
  assert.deepEqual(t.lessor.dueCheckpoints(10), [{ id: 1n, remainingTtlSeconds: 700 }]);
});

async function waitForIterations(count: number): Promise<void> {
  for (let i = 0; i < count; i++) await new Promise((resolve) => setImmediate(resolve));
}

test("a mass expiry does not delay the leases of other clients, or those with keys", async () => {
  const t = await TestLessor.open();
  t.lessor.promote(0);
  for (let id = 1n; id <= 5000n; id++) t.lessor.grant(id, 10, { user: "noisy" });
  t.lessor.grant(-1n, 11, { user: "quiet" });
  t.lessor.grant(-2n, 11, { user: "noisy" });
  t.lessor.attach(-2n, "lock");
  t.nowMs = 11_000;
  assert.ok(t.lessor.findExpired(), "one call checks only some of the leases");
  const first = t.expired(3);
  assert.ok(first.includes(-1n));
  assert.ok(first.includes(-2n));
});

test("a lease does not expire while a renewal is waiting for its response", async () => {
  const t = await TestLessor.open();
  t.lessor.promote(0);
  t.lessor.grant(1n, 2);
  const held = t.lessor.beginRenewal(1n);
  t.nowMs = 6_000;
  assert.deepEqual(t.expired(), []);
  t.lessor.endRenewal(held);
  t.nowMs = 7_999;
  assert.deepEqual(t.expired(), []);
  t.nowMs = 8_000;
  assert.deepEqual(t.expired(), [1n]);
  assert.equal(t.lessor.beginRenewal(1n), undefined);
});

test("a cleared checkpoint revives a lease whose revocation has not been proposed", async () => {
  const t = await TestLessor.open({ checkpoints: true });
  t.lessor.grant(1n, 1000);
  t.lessor.checkpoint(1n, 1);
  t.lessor.promote(0);
  t.nowMs = 2_000;
  t.lessor.findExpired();
  t.lessor.checkpoint(1n, 0);
  assert.deepEqual(t.expired(), []);
  assert.equal(t.lessor.remainingSeconds(1n), 1000);
});

test("a new primary refreshes thousands of leases in batches, and renewed ones immediately", async () => {
  const t = await TestLessor.open();
  for (let id = 1n; id <= 5000n; id++) t.lessor.grant(id, id % 2n === 0n ? 10 : 1000);
  t.lessor.promote(0);
  assert.equal(t.lessor.remainingSeconds(5000n), 10, "the countdown has not started");
  assert.equal(t.lessor.renew(4000n), 10);

  // Before its batch, a lease cannot expire and can be renewed.
  t.nowMs = 30_000;
  assert.ok(!t.expired(10_000).includes(5000n));
  assert.equal(t.lessor.renew(5000n), 10);
  t.lessor.grant(9999n, 10);
  await waitForIterations(3);

  // Only the leases that were refreshed at the promotion have expired.
  t.nowMs = 39_999;
  const early = t.expired(10_000);
  for (const id of [2n, 4000n]) assert.ok(early.includes(id), `lease ${id} must have expired`);
  for (const id of [5000n, 4998n, 9999n])
    assert.ok(!early.includes(id), `lease ${id} must be alive`);
  early.forEach((id) => t.lessor.revoke(id));

  // The other short leases follow.
  t.nowMs = 60_000;
  const all = [...early, ...t.expired(10_000)];
  assert.equal(new Set(all).size, 2501);
  assert.equal(new Set(all).size, all.length, "no lease is reported twice");
});

test("an interrupted promotion leaves no lease queued for the next one", async () => {
  const t = await TestLessor.open();
  for (let id = 1n; id <= 5000n; id++) t.lessor.grant(id, 10);
  t.lessor.promote(0);
  t.lessor.demote();
  t.nowMs = 5_000;
  t.lessor.promote(0);
  await waitForIterations(4);
  t.nowMs = 14_999;
  assert.deepEqual(t.expired(), []);
  t.nowMs = 60_000;
  const all = t.expired(10_000);
  assert.equal(all.length, 5000);
  assert.equal(new Set(all).size, 5000);
});

test("leases are stored in etcd's format", async () => {
  const t = await TestLessor.open();
  t.lessor.grant(0x1234n, 300);
  t.lessor.checkpoint(0x1234n, 7);
  const stored = t.backend.get(buckets.lease, leaseKey(0x1234n));
  assert.equal(Buffer.from(stored!).toString("hex"), "08b42410ac021807");
});

test("a lease never expires within its TTL of the last grant, renewal or promotion", async () => {
  const prng = new Prng(42);
  const t = await TestLessor.open();
  const aliveUntil = new Map<bigint, number>();
  t.lessor.promote(0);
  for (let step = 0; step < 3000; step++) {
    // Time passes, and then a grant, a renewal or a change of leader may follow.
    t.nowMs += prng.nextInt(400);
    const id = BigInt(1 + prng.nextInt(40));
    const action = prng.nextInt(10);
    if (action < 3 && !t.lessor.has(id)) {
      const { ttlSeconds } = t.lessor.grant(id, prng.nextInt(20));
      aliveUntil.set(id, t.nowMs + ttlSeconds * 1000);
    } else if (action < 6 && t.lessor.has(id) && aliveUntil.get(id)! > t.nowMs) {
      const renewedUntil = t.nowMs + t.lessor.renew(id) * 1000;
      aliveUntil.set(id, Math.max(renewedUntil, aliveUntil.get(id)!));
    } else if (action === 9 && prng.chance(0.1)) {
      t.lessor.demote();
      t.lessor.promote(500);
      for (const { id: leaseId, ttlSeconds } of t.lessor.list()) {
        aliveUntil.set(leaseId, t.nowMs + 500 + ttlSeconds * 1000);
      }
    }

    // No lease expires early or late.
    for (const leaseId of t.expired()) {
      assert.ok(t.nowMs >= aliveUntil.get(leaseId)!, `lease ${leaseId} expired early`);
      t.lessor.revoke(leaseId);
    }
    for (const [leaseId, until] of aliveUntil) {
      assert.ok(until > t.nowMs || !t.lessor.has(leaseId), `lease ${leaseId} outlived its TTL`);
    }
  }
});

test("revoked leases are dequeued regardless of their TTL", async () => {
  const t = await TestLessor.open({ checkpoints: true });
  t.lessor.promote(0);
  for (let id = 1n; id <= 100n; id++) t.lessor.grant(id, 1_000_000);
  for (let id = 1001n; id <= 3000n; id++) {
    t.lessor.grant(id, 1_000_000 + Number(id % 7n));
    t.lessor.revoke(id);
    assert.equal(t.lessor.queuedCount, 200);
  }
  t.lessor.demote();
  t.lessor.revoke(1n);
  t.lessor.promote(0);
  assert.equal(t.lessor.queuedCount, 198);
});

test("a lease has at most one checkpoint queue entry, however often it is checkpointed", async () => {
  const t = await TestLessor.open({ checkpoints: true });
  t.lessor.promote(0);
  t.lessor.grant(1n, 10_000);
  for (let i = 0; i < 10; i++) t.lessor.checkpoint(1n, i % 2 === 0 ? 9000 : 0);
  assert.equal(t.lessor.queuedCount, 2);
  t.nowMs = 5 * 60 * 1000;
  assert.deepEqual(t.lessor.dueCheckpoints(10), [{ id: 1n, remainingTtlSeconds: 9700 }]);
  t.lessor.checkpoint(1n, 100);
  assert.equal(t.lessor.queuedCount, 1, "the lease expires before its next checkpoint");
});

test("renewals do not change the queue", async () => {
  const t = await TestLessor.open();
  t.lessor.promote(0);
  const lease = t.lessor.grant(1n, 10);
  const due = lease.expiryEntry;
  for (t.nowMs = 0; t.nowMs < 9000; t.nowMs += 1000) t.lessor.renew(1n);
  assert.equal(lease.expiryEntry, due);
  assert.equal(due?.dueMs, 10_000);
  t.nowMs = 10_000;
  assert.deepEqual(t.expired(), []);
  assert.equal(lease.expiryEntry?.dueMs, 18_000);
});

const leaseIds = fc.bigInt(1n, 30n);
const leaseSteps = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: fc.record({ grant: leaseIds, ttl: fc.integer({ min: 2, max: 30 }) }) },
    { weight: 2, arbitrary: fc.record({ revoke: leaseIds }) },
    { weight: 2, arbitrary: fc.record({ renew: leaseIds }) },
    { weight: 4, arbitrary: fc.record({ advanceMs: fc.integer({ min: 1, max: 5000 }) }) },
    { weight: 1, arbitrary: fc.constant({ promote: true } as const) },
  ),
  { maxLength: 100 },
);

test("expired leases match a reference model under random revocations and renewals", async () => {
  await fc.assert(
    fc.property(leaseSteps, async (steps) => {
      const t = await TestLessor.open();
      t.lessor.promote(0);
      /** For each lease: its TTL, its expiry time, and when it should next be reported. */
      const model = new Map<bigint, { ttlMs: number; expiryMs: number; reportMs: number }>();
      const start = (id: bigint, ttlMs: number): void => {
        model.set(id, { ttlMs, expiryMs: t.nowMs + ttlMs, reportMs: t.nowMs + ttlMs });
      };
      for (const step of steps) {
        if ("grant" in step && !model.has(step.grant)) {
          start(step.grant, t.lessor.grant(step.grant, step.ttl).ttlSeconds * 1000);
        } else if ("revoke" in step && model.delete(step.revoke)) {
          t.lessor.revoke(step.revoke);
        } else if ("renew" in step && (model.get(step.renew)?.expiryMs ?? 0) > t.nowMs) {
          start(step.renew, t.lessor.renew(step.renew) * 1000);
        } else if ("advanceMs" in step) {
          t.nowMs += step.advanceMs;
        } else if ("promote" in step) {
          t.lessor.promote(0);
          for (const [id, { ttlMs }] of model) start(id, ttlMs);
        }

        // The lessor reports the leases that are due in the model.
        const due = [...model].filter(([, { reportMs }]) => reportMs <= t.nowMs);
        for (const [, lease] of due) lease.reportMs = t.nowMs + 3000;
        const ids = due.map(([id]) => id).sort((a, b) => Number(a - b));
        assert.deepEqual(
          t.expired().sort((a, b) => Number(a - b)),
          ids,
        );
        assert.equal(t.lessor.queuedCount, model.size);
      }
    }),
    { numRuns: 60 },
  );
});

test("the lessor knows its memory, and its largest lease until that is revoked", async () => {
  const { lessor } = await TestLessor.open();
  for (const id of [5000, 6000]) {
    lessor.grant(BigInt(id), 60);
    for (let i = 0; i < id; i++) lessor.attach(BigInt(id), `${id}/${i}`);
  }
  assert.equal(lessor.largestKeys.size, 6000);
  lessor.revoke(6000n);
  assert.equal(lessor.largestKeys.size, 5000);
  const before = lessor.heapBytes;
  lessor.attach(5000n, "x".repeat(1000));
  assert.ok(lessor.heapBytes > before + 1000);
  lessor.detach(5000n, "x".repeat(1000));
  assert.equal(lessor.heapBytes, before);
  lessor.revoke(5000n);
  assert.equal(lessor.heapBytes, 0);
});
