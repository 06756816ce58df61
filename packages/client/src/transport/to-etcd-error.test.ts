import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { backoffMs, canRetry, isNotSent, isStaleToken } from "./retry.ts";
import { parseCancelReason, toEtcdError } from "./to-etcd-error.ts";

describe("toEtcdError", () => {
  test("a server's status keeps its code and text", () => {
    const error = toEtcdError({ code: 11, details: EtcdErrors.compacted.message });
    assert.ok(error.is(EtcdErrors.compacted));
  });

  test("grpc-js's deadline and cancellation messages are converted to Go's", () => {
    const deadlineError = toEtcdError({
      code: 4,
      details: "Deadline exceeded after 0.1s,LB pick: 0.0s",
    });
    assert.ok(deadlineError.is(EtcdErrors.contextDeadlineExceeded));
    const canceledError = toEtcdError({ code: 1, details: "Cancelled on client" });
    assert.ok(canceledError.is(EtcdErrors.contextCanceled));
  });

  test("an error without a status becomes Unknown and keeps its cause", () => {
    const cause = new TypeError("x");
    assert.equal(toEtcdError(cause).code, 2);
    assert.equal(toEtcdError(cause).cause, cause);
  });
});

describe("parseCancelReason", () => {
  test("a formatted gRPC status is parsed back into its error", () => {
    const text = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
    assert.ok(parseCancelReason(text).is(EtcdErrors.permissionDenied));
  });

  test("a bare etcd message maps to its status", () => {
    assert.ok(parseCancelReason(EtcdErrors.compacted.message).is(EtcdErrors.compacted));
  });

  test("any other message is preserved", () => {
    const { code, message } = parseCancelReason("mvcc: watcher range is empty");
    assert.deepEqual([code, message], [2, "mvcc: watcher range is empty"]);
  });
});

describe("retry", () => {
  const unavailable = new EtcdError(14, "read ECONNRESET");
  const notSent = new EtcdError(14, "No connection established. Last error: connect ECONNREFUSED");

  test("a read is retried when a server is not available", () => {
    assert.ok(canRetry(unavailable, "repeatable", 1));
    assert.ok(!canRetry(EtcdError.from(EtcdErrors.compacted), "repeatable", 3));
    assert.ok(!canRetry(EtcdError.from(EtcdErrors.contextDeadlineExceeded), "repeatable", 3));
  });

  test("a write is retried only when it was not sent", () => {
    assert.ok(!canRetry(unavailable, "nonRepeatable", 3));
    assert.ok(canRetry(notSent, "nonRepeatable", 1));
    assert.ok(!isNotSent(unavailable));
  });

  test("a call that a learner rejects goes to another endpoint", () => {
    const rejection = EtcdError.from(EtcdErrors.notSupportedForLearner);
    assert.ok(canRetry(rejection, "nonRepeatable", 2));
    assert.ok(!canRetry(rejection, "repeatable", 1));
  });

  test("backs off after each quorum of attempts", () => {
    const backsOff = [0, 1, 2, 3, 4].map((attempt) => backoffMs(attempt, 3) > 0);
    assert.deepEqual(backsOff, [false, false, true, false, true]);
  });

  test("invalidAuthToken, authOldRevision and userEmpty indicate a stale token", () => {
    const { invalidAuthToken, authOldRevision, userEmpty, permissionDenied } = EtcdErrors;
    for (const entry of [invalidAuthToken, authOldRevision, userEmpty]) {
      assert.ok(isStaleToken(EtcdError.from(entry)));
    }
    assert.ok(!isStaleToken(EtcdError.from(permissionDenied)));
  });
});
