import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { describe, test } from "node:test";
import { type EtcdError, EtcdErrors } from "@kvorum/proto";
import { CallScope } from "./call-scope.ts";

describe("CallScope", () => {
  test("concurrent calls share one listener on a signal, which the last of them removes", () => {
    const controller = new AbortController();
    const { signal } = controller;
    const notified: number[] = [];
    const subscribe = (n: number) => new CallScope(0, signal).onAbort(() => notified.push(n));
    subscribe(0)();
    assert.equal(getEventListeners(signal, "abort").length, 0);
    const [, unsubscribeSecond] = [1, 2, 3].map(subscribe);
    assert.equal(getEventListeners(signal, "abort").length, 1);
    unsubscribeSecond!();
    controller.abort();
    assert.deepEqual(notified, [1, 3]);
  });

  test("expires at its deadline", async () => {
    const scope = new CallScope(1);
    await new Promise<void>((resolve) => scope.onEnd(resolve));
    assert.equal(scope.isExpired, true);
    const isExpired = (error: EtcdError): boolean => error.is(EtcdErrors.contextDeadlineExceeded);
    assert.throws(() => scope.throwIfDone(), isExpired);
  });

  test("is not affected by a jump of the wall clock", (t) => {
    t.mock.timers.enable({ apis: ["Date"], now: Date.UTC(2026, 0, 1) });
    const scope = new CallScope(60_000);
    for (const now of [Date.UTC(2027, 0, 1), Date.UTC(2025, 0, 1)]) {
      t.mock.timers.setTime(now);
      assert.equal(scope.isExpired, false);
      for (const remainingMs of [scope.remainingMs, scope.callOptions().timeoutMs ?? 0]) {
        assert.ok(remainingMs > 0 && remainingMs <= 60_000);
      }
    }
  });

  test("aborts once, on any of its signals", () => {
    const [one, other] = [new AbortController(), new AbortController()];
    const scope = new CallScope(60_000, one.signal, undefined, other.signal);
    let endCount = 0;
    scope.onEnd(() => endCount++);
    other.abort();
    one.abort();
    assert.equal(endCount, 1);
    const isCanceled = (error: EtcdError): boolean => error.is(EtcdErrors.contextCanceled);
    assert.throws(() => scope.throwIfDone(), isCanceled);
  });

  test("notifies a late listener immediately, and never a removed one", () => {
    const stop = new AbortController();
    const scope = new CallScope(undefined, stop.signal);
    let endCount = 0;
    scope.onEnd(() => endCount++)();
    stop.abort();
    assert.equal(endCount, 0);
    scope.onEnd(() => endCount++);
    assert.equal(endCount, 1);
  });

  test("callOptions passes on the remaining time, the signals and the background flag", () => {
    assert.equal(new CallScope(undefined).callOptions().timeoutMs, undefined);
    const stop = new AbortController();
    const { timeoutMs = 0, parent } = new CallScope(60_000, stop.signal).unref().callOptions();
    assert.ok(timeoutMs > 0 && timeoutMs <= 60_000);
    const child = parent.child(timeoutMs);
    stop.abort();
    assert.deepEqual([child.isAborted, child.isBackground], [true, true]);
  });
});
