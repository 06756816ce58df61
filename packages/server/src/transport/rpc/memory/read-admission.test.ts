import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../base/env/testing/manual-clock.ts";
import { runWithAdmission } from "../../../base/memory/read-memory.ts";
import { ReadAdmission, STALL_MS } from "./read-admission.ts";
import type { CallClient } from "../service.ts";
import { nextIteration } from "../testing/attack.ts";

const MIB = 1024 * 1024;
const newClient = (): CallClient => ({ address: "client:1", certificateName: undefined });

/** The lane for large reads has 120 MiB, of which one connection may use 60 MiB. */
function setUp(readBytesMax = 1024 * MIB) {
  const clock = new ManualClock();
  const rejections: string[] = [];
  const onRejection = (reason: string): void => void rejections.push(reason);
  const admission = new ReadAdmission({
    bytesMax: 192 * MIB,
    readBytesMax,
    clock,
    onRejection,
  });
  const start = async (mebibytes: number, client = newClient(), bytesPerSecond = 0) => {
    const reservation = admission.open(client, {
      progress: () => bytesPerSecond,
      waitsForClient: () => true,
      cancel: () => void (read.state = "canceled"),
    });
    const read = { reservation, state: "queued" };
    const done = runWithAdmission(() => {
      reservation.reserve(mebibytes * MIB);
      reservation.markSending(mebibytes * MIB);
      read.state = "sending";
    });
    Promise.resolve(done).catch(() => (read.state = "failed"));
    await nextIteration();
    return read;
  };
  return { admission, clock, rejections, start };
}

function idleDelivery() {
  const delivery = {
    isCanceled: false,
    progress: () => 0,
    waitsForClient: (): boolean => false,
    cancel: (): void => void (delivery.isCanceled = true),
  };
  return delivery;
}

async function getStates(...reads: readonly { state: string }[]): Promise<string> {
  await nextIteration();
  return reads.map(({ state }) => state).join();
}

test("a read larger than the budget runs alone in its lane, and does not block smaller lanes", async () => {
  const { start } = setUp();
  const [first, huge, later] = [await start(50), await start(500), await start(600)];
  assert.equal(await getStates(huge, later, await start(1)), "queued,queued,sending");
  first.reservation.release();
  assert.equal(await getStates(huge, later), "sending,queued");
  huge.reservation.release();
  assert.equal(await getStates(later), "sending");
});

test("a small read overtakes the large reads that many connections have queued", async () => {
  const { start } = setUp();
  const [first, second] = [await start(60), await start(60)];
  const large = await Promise.all(Array.from({ length: 20 }, () => start(60)));
  const small = await start(5);
  first.reservation.release();
  assert.equal(await getStates(second, small), "sending,sending");
  assert.ok(large.every(({ state }) => state === "queued"));
});

test("a stream of small reads does not starve a large one", async () => {
  const { start } = setUp();
  let previous = await start(10);
  const huge = await start(200);
  for (let count = 0; count < 100 && huge.state === "queued"; count++) {
    const next = await start(10);
    previous.reservation.release();
    previous = next;
    await nextIteration();
  }
  assert.equal(huge.state, "sending");
});

test("one connection cannot take the whole budget", async () => {
  const { start } = setUp();
  const greedy = newClient();
  const reads = [await start(50, greedy), await start(50, greedy), await start(50)];
  assert.equal(await getStates(...reads), "sending,queued,sending");
});

test("a stalled response is canceled only when a read waits for its memory", async () => {
  const { start, clock, rejections } = setUp(192 * MIB);
  const [stalled, slow] = [await start(50, newClient(), 1), await start(50, newClient(), MIB / 16)];
  clock.advance(100 * STALL_MS);
  const next = await start(50);
  assert.equal(await getStates(stalled, slow, next), "sending,sending,queued");
  clock.advance(STALL_MS);
  assert.equal(await getStates(stalled, slow, next), "canceled,sending,sending");
  assert.deepEqual(rejections, ["unread_response"]);
});

test("reads pass the responses of slow clients while the member has memory to spare", async () => {
  const { start, clock, rejections } = setUp();
  const slow = await start(200, newClient(), MIB);
  const first = await start(200, newClient(), MIB);
  assert.equal(await getStates(slow, first), "sending,queued");
  clock.advance(2000);
  assert.equal(await getStates(slow, first), "sending,sending");
  clock.advance(2000);
  const [small, tooLarge] = [await start(50, newClient(), MIB), await start(200)];
  clock.advance(2000);
  assert.equal(await getStates(small, tooLarge), "sending,queued");
  assert.deepEqual(rejections, []);
});

test("a call that ends while queued is reported and leaks nothing", async () => {
  const { start, admission, rejections } = setUp();
  const [first, second] = [await start(100), await start(100)];
  second.reservation.callEnded();
  first.reservation.release();
  assert.equal(await getStates(second), "failed");
  assert.equal(admission.reservedBytes, 0);
  assert.equal(admission.queued, 0);
  assert.deepEqual(rejections, ["read_queue"]);
});

test("a read is rejected based on its measured size, never on an estimate", () => {
  const { admission, rejections } = setUp();
  const reservation = admission.open(newClient(), idleDelivery());
  reservation.reserve(5000 * MIB, 1024 * MIB);
  assert.throws(() => reservation.reserve(5000 * MIB, 1025 * MIB), /more than 1024 MiB.*in pages/);
  assert.deepEqual(rejections, ["read_too_large"]);
});

test("a long-running call keeps its reservation across messages, and is canceled only if its client stalls", async () => {
  const { admission, clock, start } = setUp(192 * MIB);
  const delivery = idleDelivery();
  const running = admission.open(newClient(), delivery);
  running.reserveUntilEnd("snapshot", 40 * MIB);
  running.markSending(1);

  // A second snapshot waits, while smaller reads pass it.
  const next = admission.open(newClient(), idleDelivery());
  const admitted = runWithAdmission(() => next.reserveUntilEnd("snapshot", 40 * MIB));
  admission.open(newClient(), idleDelivery()).reserveUntilEnd("scan", MIB);
  assert.equal(await getStates(await start(100)), "sending");

  // Time alone cancels nothing.
  clock.advance(10 * STALL_MS);
  assert.equal(admission.queued, 1);
  assert.equal(delivery.isCanceled, false);

  // A stalled client loses its reservation to the waiting snapshot.
  delivery.waitsForClient = () => true;
  clock.advance(STALL_MS);
  await admitted;
  assert.ok(delivery.isCanceled);
});
