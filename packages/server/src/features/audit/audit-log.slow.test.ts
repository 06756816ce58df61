import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdErrors } from "@kvorum/proto";
import { createNodeEnv } from "../../base/env/node-env.ts";
import { SimTime } from "../../testing/sim/sim-clock.ts";
import type { Action } from "./actions.ts";
import { AuditLog, type AuditSink, DENIAL_BURST, type RecordClass } from "./audit-log.ts";
import { Recorder } from "./recorder.ts";

interface Line {
  readonly action: string;
  readonly outcome?: string;
  readonly error?: string;
  readonly gap?: { readonly dropped: Record<RecordClass, number>; readonly reasons: string[] };
}

function open() {
  const time = new SimTime();
  const state = { isFull: false, lines: [] as Line[], logged: "" };
  const sink: AuditSink = {
    write: async (lines) => {
      if (state.isFull) return { taken: 0, error: { code: "ENOSPC", message: "no space" } };
      state.lines.push(...lines.map((line) => JSON.parse(line) as Line));
      return { taken: lines.length };
    },
    writeAtExit: () => assert.fail("the process is not exiting"),
    close: () => undefined,
  };
  const { log } = createNodeEnv({ logLevel: "warn", writeLog: (line) => (state.logged += line) });
  const clock = time.createClock();
  const audit = new AuditLog({ sink, clock, log, member: "m1", getMemberId: () => "1" });
  const add = (kind: RecordClass, source: string): void =>
    audit.add(kind, source, () => ({ category: "access", action: kind, user: "u".repeat(900) }));
  const count = (action: string): number => state.lines.filter((l) => l.action === action).length;
  const close = async (): Promise<void> => {
    const closed = audit.close();
    await time.run(time.nowMs + 3000);
    await closed;
  };
  return { time, state, audit, add, count, close };
}

test("a flood of denials on a full disk keeps administrative records, and every drop is counted", async () => {
  const { time, state, add, count, close } = open();
  state.isFull = true;
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 1000; i++) add("denial", `host ${i}`);
    add("admin", "root");
    await time.run(time.nowMs + 1500);
  }
  state.isFull = false;
  await close();
  const dropped = state.lines.reduce((sum, { gap }) => sum + (gap?.dropped.denial ?? 0), 0);
  assert.ok(dropped > 1900);
  assert.deepEqual([count("admin"), count("denial") + dropped], [3, 3000]);
  assert.equal(state.lines.at(-1)!.action, "audit.stop");
  assert.equal(state.logged.match(/cannot write to the audit log/g)!.length, 1);
});

test("one source of denials is limited without hiding another", async () => {
  const { state, audit, count, close } = open();
  const add = (source: string): void =>
    audit.add("denial", source, () => ({ category: "access", action: source }));
  for (let i = 0; i < DENIAL_BURST + 7; i++) add("noisy");
  add("quiet");
  await close();
  assert.deepEqual([count("noisy"), count("quiet")], [DENIAL_BURST, 1]);
  const { dropped, reasons } = state.lines.find(({ gap }) => gap)!.gap!;
  assert.deepEqual([dropped.denial, reasons], [7, ["rate-limit"]]);
});

test("closing gives up on a sink that takes nothing, and says so", async () => {
  const { state, close } = open();
  state.isFull = true;
  await close();
  assert.match(state.logged, /stopped with audit records unwritten.*"records":2/);
});

test("a timeout, a departed client and a stop leave the outcome unknown", async () => {
  const { state, audit, close } = open();
  const recorder = new Recorder(audit, () => undefined);
  const action: Action = { category: "admin", name: "x", hasSecrets: true };
  const begin = () =>
    recorder.begin(
      action,
      { protocol: "grpc", address: "a:1", certificateName: undefined },
      () => ({}),
    );
  const { timeout, contextCanceled, permissionDenied } = EtcdErrors;
  for (const status of [
    timeout,
    contextCanceled,
    permissionDenied,
    { code: 3, message: "hunter2" },
  ]) {
    begin()({ status, request: {} });
  }
  begin();
  recorder.abandonAll();
  await close();
  const records = state.lines.filter((line) => line.action === "x");
  assert.deepEqual(
    records.map(({ outcome }) => outcome),
    ["unknown", "unknown", "denied", "failure", "unknown"],
  );
  assert.equal(records[3]!.error, "InvalidArgument");
});
