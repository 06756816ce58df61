import assert from "node:assert/strict";
import { test } from "node:test";
import { classifyError, type ErrorClass, isOutcomeUnknown, isTransient } from "./error-class.ts";
import { EtcdErrors } from "./error-codes.ts";
import { EtcdError } from "./etcd-error.ts";

test("errors are classified by their cause, their message and then their code", () => {
  const { tooManyLearners, contextDeadlineExceeded } = EtcdErrors;
  const unreachable = (cause: object): EtcdError =>
    EtcdError.from(contextDeadlineExceeded, { cause });
  const cases: readonly (readonly [Error, ErrorClass])[] = [
    [EtcdError.from(EtcdErrors.noLeader), "unavailable"],
    [unreachable({ isTransient: true }), "unavailable"],
    [unreachable({ isTransient: false }), "misconfigured"],
    [EtcdError.from(EtcdErrors.tooManyRequests), "overloaded"],
    [EtcdError.from(EtcdErrors.noSpace), "exhausted"],
    [EtcdError.from(EtcdErrors.notSupportedForLearner), "learner"],
    [
      new EtcdError(tooManyLearners.code, `${tooManyLearners.message}: m4 is joining`),
      "reconfiguring",
    ],
    [EtcdError.from(EtcdErrors.leaseNotFound), "sessionLost"],
    [new EtcdError(13, "stream reset"), "internal"],
    [EtcdError.from(EtcdErrors.permissionDenied), "permanent"],
    [new TypeError("not an API error"), "permanent"],
    [EtcdError.from(EtcdErrors.compacted), "other"],
  ];
  for (const [error, expected] of cases) {
    assert.equal(classifyError(error), expected, error.message);
    assert.equal(isTransient(error), expected === "unavailable", error.message);
    assert.ok(isTransient(error, expected), error.message);
  }
});

test("a write may have been applied after a timeout or a cancellation, but not after a rejection", () => {
  const { timeout, deadlineExceeded, canceled, tooManyRequests, noSpace } = EtcdErrors;
  const statuses = [timeout, deadlineExceeded, canceled, tooManyRequests, noSpace];
  assert.deepEqual(statuses.map(isOutcomeUnknown), [true, true, true, false, false]);
});
