import assert from "node:assert/strict";
import { test } from "node:test";
import { CallError } from "@kvorum/client";
import { Backup, EtcdError, EtcdErrors, KV } from "@kvorum/proto";
import type { Io } from "../io/io.ts";
import { printCauses } from "./causes.ts";

async function explainTimeout(method: string): Promise<string> {
  let text = "";
  const io = {
    err: (line: string) => (text += line),
    loadStyle: () => Promise.resolve({ bad: String }),
  };
  const details = { method, faults: [], isOutcomeUnknown: true };
  const timeout = EtcdError.from(EtcdErrors.contextDeadlineExceeded);
  await printCauses(io as unknown as Io, new CallError(timeout, details, undefined), new Set());
  return text;
}

test("a write that times out has an unknown outcome, but a live restore reports its own", async () => {
  assert.match(await explainTimeout(KV.put.path), /^Error: the outcome is unknown: .* get\n$/);
  assert.equal(await explainTimeout(Backup.restore.path), "");
});
