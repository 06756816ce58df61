import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { EtcdErrors } from "@kvorum/proto";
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
