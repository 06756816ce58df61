import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, EtcdErrors, type EtcdStatus, GrpcCode } from "@kvorum/proto";
import { CallPolicy } from "./call-policy.ts";

/** Ends a write with a response that arrives after its deadline, but before the client's timer fires. */
function respondLate(
  status: EtcdStatus,
  isRepeatable: boolean,
  path = { isDirect: true, balancesRequests: false },
  isDisconnected = false,
) {
  const policy = new CallPolicy(
    {
      isWrite: true,
      isRepeatable,
      canRepeatRead: false,
      isOpenEnded: false,
      needsLeader: false,
      isLong: false,
      requestBytes: () => 0,
    },
    { random: () => 0.5, createNonce: () => "nonce" },
  );
  const attempt = policy.onRoute(path, undefined, 0, 300)!;
  const action = policy.onFailure(attempt, {
    error: EtcdError.from(status),
    now: 301,
    remainingMs: 0,
    isRecorded: false,
    isDisconnected,
    canLogIn: false,
    canMove: true,
    hasChoice: true,
    wasTried: false,
    endpointCount: 3,
  });
  assert.ok(action.kind === "fail" && action.error instanceof EtcdError);
  return {
    message: policy.toReported(action.error).message,
    isOutcomeUnknown: policy.isOutcomeUnknown(action.error),
  };
}

test("a lack of quorum that is reported after the deadline is a timeout, and keeps its outcome", () => {
  const { message } = EtcdErrors.contextDeadlineExceeded;
  assert.deepEqual(respondLate(EtcdErrors.timeout, true), { message, isOutcomeUnknown: true });
  assert.deepEqual(respondLate(EtcdErrors.timeoutDueToConnectionLost, true), {
    message,
    isOutcomeUnknown: true,
  });
  assert.deepEqual(respondLate(EtcdErrors.noLeader, true), { message, isOutcomeUnknown: false });
  assert.deepEqual(respondLate(EtcdErrors.noLeader, false), { message, isOutcomeUnknown: false });
});

test("a rejection that arrives after the deadline is still reported", () => {
  const { permissionDenied } = EtcdErrors;
  assert.deepEqual(respondLate(permissionDenied, true), {
    message: permissionDenied.message,
    isOutcomeUnknown: false,
  });
});

test("a write that cannot be repeated reports the error that left its outcome unknown", () => {
  assert.deepEqual(respondLate(EtcdErrors.timeout, false), {
    message: EtcdErrors.timeout.message,
    isOutcomeUnknown: true,
  });
});

test("a stream that is refused after a GOAWAY leaves a write in doubt only behind a known balancer", () => {
  const refused = { code: GrpcCode.Unavailable, message: "Stream refused by server" };
  for (const balancesRequests of [false, true]) {
    const path = { isDirect: false, balancesRequests };
    assert.equal(respondLate(refused, false, path, true).isOutcomeUnknown, balancesRequests);
  }
});
