import assert from "node:assert/strict";
import { test } from "node:test";
import { abortIfCatchingUp } from "./abort-if-catching-up.ts";
import { CATCH_UP, member } from "./testing/observations.ts";

test("a read is abandoned only at a member that is receiving a transfer", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const leader = async (bytesPerSecond: number) => ({
    about: { ...member(1).about!, catchUps: [{ ...CATCH_UP, bytesPerSecond }] },
  });
  const [silent, sending, stalled] = [new Promise<never>(() => undefined), leader(1e6), leader(0)];
  const signals = [
    abortIfCatchingUp(member(2).id, [silent, sending]),
    abortIfCatchingUp(member(3).id, [sending]),
    abortIfCatchingUp(member(2).id, [stalled]),
  ];
  await Promise.all([sending, stalled]);
  t.mock.timers.tick(1_000);
  assert.deepEqual(
    signals.map(({ aborted }) => aborted),
    [true, false, false],
  );
});
