import assert from "node:assert/strict";
import { test } from "node:test";
import type { Client } from "@kvorum/client";
import { trapSignals } from "../../io/signals.ts";
import { runWriteLoad } from "./write-load.ts";

test("many waiting clients do not trigger a Node warning", async (t) => {
  const warnings: Error[] = [];
  const onWarning = (warning: Error): void => void warnings.push(warning);
  process.on("warning", onWarning);
  const interruption = trapSignals();
  t.after(() => {
    process.off("warning", onWarning);
    interruption.release();
  });
  const client = { kv: { put: () => Promise.resolve({}) } } as unknown as Client;
  const { errors } = await runWriteLoad({
    clients: Array.from({ length: 20 }, () => client),
    prefix: "p",
    keyBytes: 16,
    valueBytes: 1,
    count: 21,
    perSecond: 1000,
    signal: interruption.signal,
  });
  assert.equal(errors.size, 0);
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(warnings, []);
});
