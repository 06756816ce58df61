/**
 * Compares the Lock and Election services with etcd's: calls that block on each other, and a call whose lease
 * is revoked. A watcher on all keys shows how the wait queue changes.
 */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { formatDifference as script } from "./differential.ts";
import { call } from "./generate/kv.ts";
import { methodPath } from "./methods.ts";
import type { Step } from "./sequence.ts";
import { runSequence } from "./run-sequence.ts";
import type { Fields, Value } from "./value.ts";

const OPTIONS = { left: "etcd", right: "kvorum" } as const;
const tools = await goTools("etcd");

const FIRST = 0xa1;
const SECOND = 0xb2;
const THIRD = -0xc3;

const setup: readonly Step[] = [
  { do: "open", stream: "w0", path: methodPath("Watch") },
  { do: "send", stream: "w0", request: { create_request: { key: "\0", range_end: "\0" } } },
  ...[FIRST, SECOND, THIRD].map((ID) => call("LeaseGrant", { ID, TTL: 5_000 })),
];

/** Returns the steps that start a call without waiting for its response. */
function startCall(stream: string, method: string, request: Fields): Step[] {
  return [
    { do: "open", stream, path: methodPath(method) },
    { do: "send", stream, request, isLast: true },
  ];
}

const waitForEnd = (stream: string): Step => ({ do: "untilEnded", stream });
const together = (...steps: ReturnType<typeof call>[]): Step => ({ do: "together", steps });

async function assertSameAsEtcd(...steps: readonly Step[]): Promise<void> {
  const sequence = { seed: 0, flags: {}, steps: [...setup, ...steps] };
  const { difference } = await runSequence(sequence, OPTIONS);
  assert.equal(difference && script(sequence, difference, OPTIONS), undefined);
}

describe("the Lock and Election services", { skip: tools.skip }, () => {
  const lock = (lease: number): Fields => ({ name: "l", lease });
  const rangeAll = call("Range", { key: "\0", range_end: "\0" });

  test("a lock is granted to clients in FIFO order", () =>
    assertSameAsEtcd(
      call("Lock", lock(FIRST)),
      call("Put", { key: "other", value: "1" }),
      call("Lock", lock(FIRST)),
      ...startCall("second", "Lock", lock(SECOND)),
      ...startCall("third", "Lock", lock(THIRD)),
      call("Put", { key: "other", value: "2" }),
      call("Unlock", { key: "l/a1" }),
      waitForEnd("second"),
      call("Lock", lock(SECOND)),
      call("LeaseRevoke", { ID: SECOND }),
      waitForEnd("third"),
      call("Unlock", { key: "l/-c3" }),
      rangeAll,
    ));

  test("a client that loses its lease while waiting does not get the lock", () =>
    assertSameAsEtcd(
      call("Lock", lock(FIRST)),
      ...startCall("second", "Lock", lock(SECOND)),
      together(call("LeaseRevoke", { ID: SECOND }), call("Unlock", { key: "l/a1" })),
      waitForEnd("second"),
      call("Lock", lock(SECOND)),
      rangeAll,
    ));

  const name = "e";
  const campaign = (lease: number, value: string): Fields => ({ name, lease, value });
  const leader = (lease: number, key: string, rev: Value): Fields => ({
    leader: { name, key, rev, lease },
  });

  test("leadership passes from one candidate to the next, and observers see it", () =>
    assertSameAsEtcd(
      ...startCall("early", "Observe", { name }),
      call("Campaign", campaign(FIRST, "one")),
      call("Leader", { name }),
      ...startCall("late", "Observe", { name }),
      call("Campaign", campaign(FIRST, "one more")),
      call("Campaign", campaign(FIRST, "one more")),
      ...startCall("second", "Campaign", campaign(SECOND, "two")),
      call("Proclaim", { ...leader(FIRST, "e/a1", 2), value: "last of one" }),
      call("Leader", { name }),
      call("Resign", leader(FIRST, "e/a1", 2)),
      waitForEnd("second"),
      call("Proclaim", { ...leader(FIRST, "e/a1", 2), value: "too late" }),
      call("Resign", leader(FIRST, "e/a1", 2)),
      { do: "cancel", stream: "early" },
      { do: "cancel", stream: "late" },
      call("LeaseRevoke", { ID: SECOND }),
      call("Leader", { name }),
      call("Campaign", campaign(THIRD, "three")),
      rangeAll,
    ));

  test("invalid requests are rejected with the same messages", () =>
    assertSameAsEtcd(
      call("Lock", { name: "l", lease: 99 }),
      call("Campaign", { name, lease: 99 }),
      call("Campaign", { lease: FIRST }),
      call("Lock", { lease: SECOND }),
      call("Unlock", {}),
      call("Leader", { name: "nobody" }),
      call("Leader", {}),
      call("Proclaim", { value: "x" }),
      call("Proclaim", { leader: { lease: FIRST } }),
      call("Proclaim", leader(99, "/a1", { $rev: 0 })),
      call("Resign", {}),
      call("Resign", { leader: { lease: FIRST } }),
      rangeAll,
    ));
});
