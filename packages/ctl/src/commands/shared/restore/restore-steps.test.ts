import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import {
  EtcdError,
  EtcdErrors,
  GrpcCode,
  ResponseHeader,
  type RestoreRequest,
  RestoreResponse,
  RestoreResponse_Phase as Phase,
} from "@kvorum/proto";
import { RestoreSteps, type SendStep, UnknownOutcomeError } from "./restore-steps.ts";

const COMMIT = {
  revisionMin: 0,
  bump: 2,
  keepUsers: false,
  restoreUsers: false,
  requeuesWaiters: false,
};
const unavailable = new EtcdError(GrpcCode.Unavailable, "no leader");
const denied = new EtcdError(GrpcCode.PermissionDenied, "denied");

type Reply = Partial<RestoreResponse> | Error;

function scripted(
  reply: (request: Partial<RestoreRequest>) => Reply,
  signal = new AbortController().signal,
): RestoreSteps {
  return new RestoreSteps((request) => {
    const response = reply(request);
    return response instanceof Error
      ? Promise.reject(response)
      : Promise.resolve(RestoreResponse.create(response));
  }, signal);
}

const inOrder = (...replies: Reply[]): RestoreSteps => scripted(() => replies.shift()!);

test("the upload has the cluster's chunk size, and repeats a chunk that fails", async () => {
  const received: string[] = [];
  let hasFailed = false;
  const steps = scripted(({ chunk }) => {
    if (chunk?.number === 1 && !hasFailed) {
      hasFailed = true;
      return unavailable;
    }
    if (chunk !== undefined) received[chunk.number] = Buffer.from(chunk.data).toString();
    return { phase: Phase.STAGING, chunkBytes: 3 };
  });
  const chunks = Readable.from(["a", "bcdefgh", "ijklmnop"].map((text) => Buffer.from(text)));
  await steps.upload({ totalBytes: 16, chunks }, () => undefined);
  assert.deepEqual(received, ["abc", "def", "ghi", "jkl", "mno", "p"]);
});

test("the upload keeps more chunks in flight while their latency does not rise", async (t) => {
  t.mock.method(performance, "now", () => 0);
  let [inFlight, peak] = [0, 0];
  const space = { unmeasuredMemberIds: [], unreachableMemberIds: [] };
  const send = async (): Promise<RestoreResponse> => {
    peak = Math.max(peak, ++inFlight);
    await setImmediate();
    inFlight--;
    return RestoreResponse.create({ phase: Phase.STAGING, chunkBytes: 1, space });
  };
  const upload = { totalBytes: 500, chunks: Readable.from([Buffer.alloc(500)]) };
  await new RestoreSteps(send, new AbortController().signal).upload(upload, () => undefined);
  assert.equal(peak, 128);
});

test("the upload resends one chunk at a time after a full window has timed out", async (t) => {
  t.mock.method(performance, "now", () => 0);
  const space = { unmeasuredMemberIds: [], unreachableMemberIds: [] };
  const timedOut = new Set<number>();
  const resent = { count: 0, inFlight: 0, peak: 0 };
  const send: SendStep = async ({ chunk }) => {
    const number = chunk?.number ?? 0;
    const isRetry = timedOut.has(number);
    if (isRetry) resent.peak = Math.max(resent.peak, ++resent.inFlight);
    await setImmediate();
    if (isRetry) {
      resent.inFlight--;
      resent.count++;
    } else if (number >= 300 && number < 400) {
      timedOut.add(number);
      throw EtcdError.from(EtcdErrors.contextDeadlineExceeded);
    }
    return RestoreResponse.create({ phase: Phase.STAGING, chunkBytes: 1, space });
  };
  let sentBytes = 0;
  const upload = { totalBytes: 500, chunks: Readable.from([Buffer.alloc(500)]) };
  const steps = new RestoreSteps(send, new AbortController().signal);
  await steps.upload(upload, (bytes) => (sentBytes = bytes));
  assert.deepEqual([sentBytes, resent.count, resent.peak], [500, 100, 1]);
});

test("a restore that a member aborts fails with that member's reason", async () => {
  const steps = inOrder({ phase: Phase.NONE, abortReason: "member m2 needs 9 bytes" });
  await assert.rejects(
    steps.prepare(String, () => undefined),
    /aborted the restore: member m2 needs 9 bytes/,
  );
});

test("preparing waits for pending members, and fails if one of them does", async () => {
  const steps = inOrder(
    { phase: Phase.PREPARING, prepared: [{ memberId: 1n, error: "" }], pendingMemberIds: [2n] },
    { phase: Phase.PREPARING, prepared: [{ memberId: 2n, error: "disk full" }] },
  );
  await assert.rejects(
    steps.prepare(
      (id) => `m${id}`,
      () => undefined,
    ),
    /member m2 .*: disk full/,
  );
});

test("a commit whose response is lost is repeated", async () => {
  const steps = inOrder(unavailable, { phase: Phase.COMMITTED, revision: 9 });
  assert.equal((await steps.commit(COMMIT)).revision, 9);
});

test("after an interrupted commit, the abort tells the outcome", async () => {
  const interrupted = (abortReply: Reply): Promise<RestoreResponse> => {
    const controller = new AbortController();
    const steps = scripted(({ abort }) => {
      controller.abort("SIGINT");
      return abort === true ? abortReply : unavailable;
    }, controller.signal);
    return steps.commit(COMMIT);
  };
  assert.equal((await interrupted({ phase: Phase.COMMITTED, revision: 9 })).revision, 9);
  await assert.rejects(interrupted({ phase: Phase.NONE }), { name: "AbortError" });
  await assert.rejects(interrupted(denied), UnknownOutcomeError);
});

test("a restore that the cluster has forgotten is uncommitted only if the revision proves it", async () => {
  const forgotten = (revision: number): Promise<RestoreResponse> =>
    scripted(() => ({ phase: Phase.NONE, header: ResponseHeader.create({ revision }) })).commit(
      COMMIT,
    );
  await assert.rejects(forgotten(1), /discarded the restore/);
  await assert.rejects(forgotten(2), UnknownOutcomeError);
});
