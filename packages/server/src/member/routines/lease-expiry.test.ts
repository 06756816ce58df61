import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Caller } from "../../auth/caller.ts";
import type { Log } from "../../env/env.ts";
import type { Proposals } from "../log/proposals.ts";
import { LeaseExpiry } from "./lease-expiry.ts";

interface Revocation {
  readonly id: bigint;
  readonly asLeader: boolean | undefined;
  readonly settle: (error?: EtcdError) => void;
}

function setUp(due: bigint[]) {
  const revocations: Revocation[] = [];
  const warnings: string[] = [];
  const state = { isLeader: true, isConfirmed: true };
  const log = { warn: (msg: string) => warnings.push(msg) } as unknown as Log;
  const submit = (
    _kind: string,
    message: { ID: bigint },
    _caller: Caller,
    options?: { asLeader: boolean },
  ) =>
    new Promise<void>((resolve, reject) => {
      const settle = (error?: EtcdError): void => (error === undefined ? resolve() : reject(error));
      revocations.push({ id: message.ID, asLeader: options?.asLeader, settle });
    });
  const proposals = { submit } as unknown as Pick<Proposals, "submit">;
  const expiry = new LeaseExpiry({
    isAnyDue: () => due.length > 0,
    expired: (limit) => due.slice(0, limit),
    isLeader: () => state.isLeader,
    whenConfirmed: (action) => {
      if (!state.isConfirmed) return Promise.reject(EtcdError.from(EtcdErrors.timeout));
      action();
      return Promise.resolve();
    },
    proposals,
    log,
  });
  return { expiry, revocations, warnings, state };
}

const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("only the leader revokes expired leases, with one revocation in flight per lease", async () => {
  const { expiry, revocations, state } = setUp([1n, 2n]);
  state.isLeader = false;
  expiry.tick(0);
  assert.equal(revocations.length, 0);
  state.isLeader = true;
  expiry.tick(0);
  expiry.tick(100);
  expiry.tick(500);
  assert.deepEqual(
    revocations.map(({ id, asLeader }) => [id, asLeader]),
    [
      [1n, true],
      [2n, true],
    ],
  );
  await nextIteration();
  revocations[0]!.settle();
  await nextIteration();
  expiry.tick(1_000);
  assert.equal(revocations.at(-1)?.id, 1n);
  assert.equal(revocations.length, 3);
});

test("a failed revocation is retried, and an already revoked lease is not a failure", async () => {
  const { expiry, revocations, warnings } = setUp([1n, 2n]);
  expiry.tick(0);
  revocations[0]!.settle(EtcdError.from(EtcdErrors.leaseNotFound));
  revocations[1]!.settle(EtcdError.from(EtcdErrors.timeout));
  await nextIteration();
  assert.equal(warnings.length, 1);
  expiry.tick(500);
  assert.equal(revocations.length, 4);
});

test("an unconfirmed leader revokes nothing and retries the confirmation", async () => {
  const { expiry, revocations, state } = setUp([1n]);
  state.isConfirmed = false;
  expiry.tick(0);
  await nextIteration();
  expiry.tick(500);
  await nextIteration();
  assert.equal(revocations.length, 0);
  state.isConfirmed = true;
  expiry.tick(1_000);
  assert.equal(revocations.length, 1);
});

test("the number of revocations in flight is bounded", async () => {
  const { expiry, revocations } = setUp(Array.from({ length: 2_000 }, (_, i) => BigInt(i + 1)));
  for (let nowMs = 0; nowMs < 5_000; nowMs += 500) {
    expiry.tick(nowMs);
    await nextIteration();
  }
  assert.equal(revocations.length, 500);
});
