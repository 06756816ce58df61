import assert from "node:assert/strict";
import { test } from "node:test";
import { CallError } from "@kvorum/client";
import { EtcdError, EtcdErrors, KV } from "@kvorum/proto";
import { backOff } from "./back-off.ts";

const wait = (): Promise<void> => Promise.resolve();
const reject = (): Promise<never> => Promise.reject(EtcdError.from(EtcdErrors.tooManyRequests));

test("a rejected request is repeated with growing delays of at most two seconds", async () => {
  const delays: number[] = [];
  const record = (ms: number): Promise<void> => Promise.resolve(void delays.push(ms));
  const send = (): Promise<string> => (delays.length < 10 ? reject() : Promise.resolve("done"));
  assert.equal(await backOff(send, { wait: record }), "done");
  assert.ok(delays[0]! <= 100 && delays[9]! >= 1000 && Math.max(...delays) <= 2000);
});

test("a rejected write is not repeated if an earlier attempt may have been applied", async () => {
  const details = { method: KV.put.path, faults: [], isOutcomeUnknown: true };
  const error = new CallError(EtcdError.from(EtcdErrors.tooManyRequests), details, undefined);
  await assert.rejects(
    backOff(() => Promise.reject(error), { wait }),
    (thrown) => thrown === error,
  );
});

test("a request that may have been applied is not repeated", async () => {
  const timeout = EtcdError.from(EtcdErrors.deadlineExceeded);
  await assert.rejects(
    backOff(() => Promise.reject(timeout), { wait }),
    timeout,
  );
});

test("giving up names the remedy, and an enclosing backoff does not start over", async () => {
  const onWait = (): never => assert.fail("the outer backoff waited");
  await assert.rejects(
    backOff(() => backOff(reject, { wait }), { wait, onWait }),
    /etcdserver: too many requests, still after 60 s .*kvorumctl limit list/,
  );
});

test("a signal ends the wait", async () => {
  const stop = new AbortController();
  const pending = backOff(reject, { signal: stop.signal, onWait: () => stop.abort("SIGINT") });
  await assert.rejects(pending, (reason) => reason === "SIGINT");
});
