import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { CallError, isOutcomeUnknown } from "../diagnostics/errors.ts";
import { retryTransient } from "./retry.ts";

const details = { method: "/etcdserverpb.KV/Put", faults: [], isOutcomeUnknown: true };
const lost = new CallError(EtcdError.from(EtcdErrors.timeout), details, undefined);

for (const last of [EtcdError.from(EtcdErrors.permissionDenied), new Error("a bug")]) {
  test(`"${last.message}" does not hide the unknown outcome of an earlier try`, async () => {
    const errors = [lost, last];
    const retried = retryTransient({}, () => Promise.reject(errors.shift()));
    await assert.rejects(retried, { message: last.message, isOutcomeUnknown: true });
  });
}

test("an abort does not hide the unknown outcome of an earlier try", async () => {
  const stop = new AbortController();
  const call = (): Promise<void> => {
    stop.abort();
    return Promise.reject(lost);
  };
  await assert.rejects(retryTransient({ signal: stop.signal }, call), isOutcomeUnknown);
});
