import assert from "node:assert/strict";
import { test } from "node:test";
import { DeleteRangeRequest, LeaseTimeToLiveRequest } from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import { startLongDelete } from "../../store/mvcc/testing/apply-now.ts";
import { MemoryEngines } from "../../store/storage/testing/memory-engine.ts";
import { openBackend } from "../../store/storage/open-backend.ts";
import { StateMachine, type StateMachineOptions } from "../../store/state/state-machine.ts";
import { LeaseService, type LeaseServiceOptions } from "./lease-service.ts";

const LEASE = 7n;
const KEYS = 3000;

/** A leader whose one lease has many keys. */
async function setUp(
  options: Partial<StateMachineOptions> = {},
): Promise<{ state: StateMachine; leases: LeaseService }> {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  await fs.mkdir("store", 0o700);
  const backend = await openBackend(await new MemoryEngines(fs).open("store"));
  const onFatal = (error: unknown): void => assert.ifError(error);
  const state = await StateMachine.load({
    backend,
    clock: nodeClock,
    leaseTtlSecondsMin: 1,
    onFatal,
    ...options,
  });
  state.lessor.promote(0);
  state.lessor.grant(LEASE, 60);
  const txn = state.store.beginWrite();
  for (let i = 0; i < KEYS; i++) txn.put(Buffer.from(`k${i}`), Buffer.from("v"), LEASE);
  txn.end();
  const reads = { runAsLeader: () => Promise.resolve() };
  const parts = { driver: { isLeader: true }, reads };
  const all = { state, clock: nodeClock, ...parts } as unknown as LeaseServiceOptions;
  return { state, leases: new LeaseService(all) };
}

test("a lease's keys are read before or after a long deletion, never during it", async () => {
  const { state, leases } = await setUp();
  const range = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };
  const bounds = { clock: nodeClock, keysMin: KEYS - 1 };
  const request = LeaseTimeToLiveRequest.create({ ID: LEASE, keys: true });
  assert.equal((await leases.timeToLiveAsLeader(request)).keys.length, KEYS);
  const deletion = startLongDelete(state.store, DeleteRangeRequest.create(range), bounds);
  await deletion.run();
  const concurrent = leases.timeToLiveAsLeader(request);
  const withoutKeys = await leases.timeToLiveAsLeader({ ...request, keys: false });
  assert.equal(withoutKeys.grantedTTL, 60);
  const { header } = await deletion.finish();
  const after = await concurrent;
  assert.deepEqual(after.keys, []);
  assert.equal(after.header?.revision, header?.revision);
});

test("a keep-alive is resent to the next leader if the current one never responds", async () => {
  const { state } = await setUp();
  const listeners = new Set<() => void>();
  const driver = {
    isLeader: false,
    leader: 1n,
    onLeaderChange: (listener: () => void) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  const unresponsive = { leaseRenew: () => new Promise(() => undefined) };
  const next = { leaseRenew: async () => 60 };
  const transport = { peer: (id: bigint) => (id === 1n ? unresponsive : next) };
  const clock = new ManualClock();
  const parts = { driver, transport, reads: { isStopped: false }, timeoutMs: 60_000 };
  const options = { state, clock, ...parts } as unknown as LeaseServiceOptions;

  // The renewal goes to the leader that never responds, and then another is elected.
  const renewed = new LeaseService(options).leaseRenew(LEASE, () => MEMBER);
  driver.leader = 2n;
  for (const listener of listeners) listener();
  await new Promise((resolve) => setImmediate(resolve));
  clock.advance(1_000);
  assert.equal(await renewed, 60);
  assert.equal(listeners.size, 0);
});

test("a follower forwards requests without waiting for responses, unless each needs a connection", async () => {
  const { state } = await setUp();
  const countForwarded = (needsConnection: boolean) => {
    const counts = { renewals: 0, lookups: 0 };
    const count = (kind: keyof typeof counts) => () => new Promise(() => counts[kind]++);
    const needsConnectionPerLease = () => needsConnection;
    const leader = {
      leaseRenew: count("renewals"),
      leaseTimeToLive: count("lookups"),
      needsConnectionPerLease,
    };
    const driver = { isLeader: false, leader: 1n, onLeaderChange: () => () => undefined };
    const parts = { driver, transport: { peer: () => leader }, reads: {}, timeoutMs: 60_000 };
    const options = { state, clock: new ManualClock(), ...parts };
    const leases = new LeaseService(options as unknown as LeaseServiceOptions);
    for (let i = 0; i < 2_000; i++) {
      void leases.leaseTimeToLive({ ID: LEASE, keys: false }, () => MEMBER);
      void leases.leaseRenew(LEASE, () => MEMBER);
    }
    return counts;
  };
  assert.deepEqual(countForwarded(false), { renewals: 2_000, lookups: 2_000 });
  assert.deepEqual(countForwarded(true), { renewals: 512, lookups: 128 });
});
