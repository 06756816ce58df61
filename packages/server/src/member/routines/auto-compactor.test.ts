import assert from "node:assert/strict";
import { test } from "node:test";
import { JsonLog } from "../../env/json-log.ts";
import type { Proposals } from "../log/proposals.ts";
import type { AutoCompaction } from "../../lib/auto-compaction.ts";
import { AutoCompactor } from "./auto-compactor.ts";

const MINUTE_MS = 60_000;

/** Ticks once a minute, with one new revision each time. Returns the revisions compacted to, by minute. */
async function run(
  compaction: AutoCompaction | ((minute: number) => AutoCompaction),
  minutes: number,
  isLeader: (minute: number) => boolean = () => true,
): Promise<[minute: number, revision: number][]> {
  const compacted: [number, number][] = [];
  let minute = 0;
  const submit = ((_kind: string, { revision }: { revision: number }) => {
    compacted.push([minute, revision]);
    return Promise.resolve({});
  }) as unknown as Proposals["submit"];
  const log = new JsonLog({ clock: { wallMs: () => 0 }, level: "fatal", write: () => {} });
  const compactor = new AutoCompactor({
    compaction: () => (typeof compaction === "function" ? compaction(minute) : compaction),
    isLeader: () => isLeader(minute),
    currentRevision: () => minute + 1,
    proposals: { submit },
    log,
  });
  for (; minute <= minutes; minute++) {
    compactor.tick(minute * MINUTE_MS);
    await Promise.resolve();
  }
  return compacted;
}

test("periodic mode retains one period and compacts once per period", async () => {
  const compacted = await run({ mode: "periodic", periodMs: 10 * MINUTE_MS }, 30);
  assert.deepEqual(compacted, [
    [10, 1],
    [20, 11],
    [30, 21],
  ]);
});

test("a period longer than an hour is fully retained and compacted hourly", async () => {
  const compacted = await run({ mode: "periodic", periodMs: 120 * MINUTE_MS }, 240);
  assert.deepEqual(compacted, [
    [120, 1],
    [180, 61],
    [240, 121],
  ]);
});

test("revision mode retains a number of revisions and compacts every five minutes", async () => {
  const compacted = await run({ mode: "revision", revisions: 7 }, 15);
  assert.deepEqual(compacted, [
    [10, 4],
    [15, 9],
  ]);
});

test("only the leader compacts, and only when enabled", async () => {
  const onFollower = await run({ mode: "periodic", periodMs: 10 * MINUTE_MS }, 30, () => false);
  assert.deepEqual(onFollower, []);
  assert.deepEqual(await run({ mode: "off" }, 30), []);
});

test("changing the policy restarts the schedule, and setting the same policy does not", async () => {
  const periodic = (minutes: number): AutoCompaction => {
    return { mode: "periodic", periodMs: minutes * MINUTE_MS };
  };
  const compacted = await run((minute) => periodic(minute < 15 ? 10 : 5), 21);
  assert.deepEqual(compacted, [
    [10, 1],
    [20, 16],
  ]);
});
