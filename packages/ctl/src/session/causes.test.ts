import assert from "node:assert/strict";
import { test } from "node:test";
import { CallError } from "@kvorum/client";
import { Auth, Backup, EtcdError, EtcdErrors, KV, Lease } from "@kvorum/proto";
import type { Io } from "../io/io.ts";
import { printCauses } from "./causes.ts";
import { summarizeError } from "./error-summary.ts";

async function explainTimeout(method: string, more: Partial<CallError> = {}): Promise<string> {
  let text = "";
  const io = {
    err: (line: string) => (text += line),
    loadStyle: () => Promise.resolve({ bad: String }),
  };
  const details = { method, faults: [], isOutcomeUnknown: true, ...more };
  const timeout = EtcdError.from(EtcdErrors.contextDeadlineExceeded);
  await printCauses(io as unknown as Io, new CallError(timeout, details, undefined), new Set());
  return text;
}

test("a write that times out has an unknown outcome, but a live restore reports its own", async () => {
  assert.match(await explainTimeout(KV.put.path), /^Error: the outcome is unknown: .* get KEY\n$/);
  assert.equal(await explainTimeout(Backup.restore.path), "");
});

test("a summary states an unknown outcome, whichever error came last", () => {
  const summarize = (isOutcomeUnknown: boolean): string => {
    const details = { method: KV.put.path, faults: [], isOutcomeUnknown };
    return summarizeError(
      new CallError(EtcdError.from(EtcdErrors.permissionDenied), details, undefined),
    );
  };
  assert.equal(summarize(true), "permission denied; the outcome is unknown");
  assert.equal(summarize(false), "permission denied");
});

test("the advice names the object of the write", async () => {
  const key = Buffer.from("a b");
  for (const [{ path }, target, advice] of [
    [KV.put, { key }, /get 'a b'$/m],
    [KV.deleteRange, { key, rangeEnd: Buffer.from("a c") }, /count 'a b'$/m],
    [KV.deleteRange, { key, rangeEnd: Buffer.from("z") }, /get 'a b' z --keys-only/],
    [KV.deleteRange, { key: Buffer.of(0), rangeEnd: Buffer.of(0) }, /get '' --from-key/],
    [KV.compact, { revision: 9 }, /--rev 8$/m],
    [Lease.leaseGrant, { id: 255n }, /lease timetolive ff$/m],
    [Auth.roleAdd, { name: "r" }, /role get r$/m],
    [Auth.userChangePassword, { name: "u" }, /the password may be the new one/],
  ] as const) {
    assert.match(await explainTimeout(path, { target }), advice);
  }
  assert.match(await explainTimeout(KV.put.path, { hasEpochChanged: true }), /was restored/);
});
