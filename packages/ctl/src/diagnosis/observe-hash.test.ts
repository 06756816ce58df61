import assert from "node:assert/strict";
import { test } from "node:test";
import type { CallOptions, Client } from "@kvorum/client";
import type { MemberState } from "./observations.ts";
import { observeHash } from "./observe-hash.ts";
import { NO_RESPONSE, type Prober } from "./prober.ts";

const MEMBER = { endpoint: "m1", status: { value: { dbSizeInUse: 8e9 } } } as MemberState;
const HASH = { hash: 7, compactRevision: 0 };
const HASH_MS = 600_000;

const respondIf = (isInTime: boolean) =>
  isInTime ? Promise.resolve(HASH) : Promise.reject(new Error("timeout"));

function observe(options: CallOptions, isUp = true) {
  const maintenance = {
    hashKV: (_endpoint: string, _revision: number, { timeoutMs = 0 }: CallOptions) =>
      respondIf(isUp && timeoutMs > HASH_MS),
    status: () => respondIf(isUp),
  };
  const probe: Prober["probe"] = (_endpoint, send) =>
    send({ maintenance } as unknown as Client, options).then(
      (value) => ({ value }),
      () => ({ missing: NO_RESPONSE }),
    );
  return observeHash(MEMBER, { revision: 5, isQuiet: false, waitsForHash: true }, { probe });
}

test("hash: the default timeout grows with the store", async () => {
  assert.deepEqual(await observe({ timeoutMs: 5000, renewsTimeout: true }), { value: HASH });
});

test("hash: a member that exceeds the user's timeout is still hashing, and the advised timeout suffices", async () => {
  const advice = /still hashing 8.0 GB.*--command-timeout=(\d+)m/.exec(
    JSON.stringify(await observe({ timeoutMs: 5000 })),
  );
  assert.deepEqual(await observe({ timeoutMs: Number(advice?.[1]) * 60_000 }), { value: HASH });
  assert.deepEqual(await observe({ timeoutMs: 5000 }, false), { missing: NO_RESPONSE });
});
