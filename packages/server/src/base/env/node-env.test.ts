import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogLevel } from "./env.ts";
import { JsonLog } from "./json-log.ts";
import { createNodeEnv, nodeClock, nodeRandom } from "./node-env.ts";
import { formatFileStamp, formatTimestamp } from "./timestamp.ts";

function createLog(lines: string[], level: LogLevel): JsonLog {
  const write = (line: string): void => {
    lines.push(line);
  };
  return new JsonLog({ clock: { wallMs: () => 1_700_000_000_123.5 }, level, write });
}

const withoutCaller = (line: string): string => line.replace("anonymous", "CALLER");

test("a line is one JSON object with level, ts, caller and msg first", () => {
  const lines: string[] = [];
  const log = createLog(lines, "info");
  log.info("hello", { id: 0xffff_ffff_ffff_ffffn, error: new Error("bad"), data: Buffer.of(1, 2) });
  assert.equal(
    withoutCaller(lines[0]!),
    '{"level":"info","ts":"2023-11-14T22:13:20.123500Z","caller":"CALLER","msg":"hello",' +
      '"id":"18446744073709551615","error":"bad","data":"AQI="}\n',
  );
});

test("a console line has tab-separated columns, followed by its fields as JSON", () => {
  const lines: string[] = [];
  const write = (line: string): void => {
    lines.push(line);
  };
  const log = new JsonLog({ clock: { wallMs: () => 0 }, level: "info", format: "console", write });
  log.info("up");
  log.warn("up", { a: "x,\n  y: {", list: ["b", 1n], none: [], in: { c: true } });
  log.fatal("down", { error: new Error("bad"), stacktrace: "Error: bad\n    at x" });
  const start = (level: string): string => `1970-01-01T00:00:00.000000Z\t${level}\tCALLER`;
  assert.deepEqual(lines.map(withoutCaller), [
    `${start("info")}\tup\n`,
    `${start("warn")}\tup\t{"a": "x,\\n  y: {", "list": ["b", "1"], "none": [], "in": {"c": true}}\n`,
    `${start("fatal")}\tdown\t{"error": "bad"}\nError: bad\n    at x\n`,
  ]);
});

test("a log at level dpanic still writes fatal lines", () => {
  const lines: string[] = [];
  const log = createLog(lines, "dpanic");
  log.error("a");
  log.fatal("b");
  assert.equal(lines.length, 1);
});

test("lines below the level are dropped", () => {
  const lines: string[] = [];
  const log = createLog(lines, "error");
  log.debug("a");
  log.info("b");
  log.warn("c");
  log.error("d");
  log.fatal("e");
  assert.deepEqual(
    lines.map((line) => (JSON.parse(line) as { msg: string }).msg),
    ["d", "e"],
  );
  assert.equal(log.enabled("warn"), false);
  assert.equal(log.enabled("fatal"), true);
});

test("an error is logged with its cause", () => {
  const lines: string[] = [];
  createLog(lines, "info").error("x", { error: new Error("outer", { cause: new Error("inner") }) });
  assert.match(lines[0]!, /"error":"outer: inner"/);
});

test("timestamps are in UTC with microsecond precision", () => {
  assert.equal(formatTimestamp(0), "1970-01-01T00:00:00.000000Z");
  assert.equal(formatTimestamp(1.0625), "1970-01-01T00:00:00.001062Z");
});

test("timestamps in file names are in UTC or local time, and sort chronologically", () => {
  assert.equal(formatFileStamp(1_700_000_000_123.5, false), "2023-11-14T22-13-20.123");
  const local = new Date(2023, 10, 14, 5, 6, 7, 8);
  assert.equal(formatFileStamp(local.getTime(), true), "2023-11-14T05-06-07.008");
});

test("a canceled timer does not fire, and a deferred call runs after the current code", async () => {
  const calls: string[] = [];
  const canceled = nodeClock.setTimer(0, () => {
    calls.push("cancelled");
  });
  canceled.cancel();
  nodeClock.defer(() => {
    calls.push("deferred");
  });
  calls.push("now");
  await new Promise<void>((resolve) => {
    setImmediate(() => {
      setImmediate(resolve);
    });
  });
  assert.deepEqual(calls, ["now", "deferred"]);
  assert.ok(nodeClock.monotonicMs() >= 0);
  assert.ok(nodeClock.wallMs() > 1_600_000_000_000);
});

test("a timer waits for a delay beyond the range of setTimeout", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const calls: string[] = [];
  const limitMs = 2 ** 31 - 1;
  nodeClock.setTimer(limitMs + 1000, () => calls.push("kept"));
  const canceled = nodeClock.setTimer(limitMs + 1000, () => calls.push("canceled"));
  t.mock.timers.tick(limitMs);
  t.mock.timers.tick(999);
  assert.deepEqual(calls, []);
  canceled.cancel();
  t.mock.timers.tick(1);
  assert.deepEqual(calls, ["kept"]);
});

test("random numbers stay in their range", () => {
  for (let i = 0; i < 100; i++) {
    assert.ok(nodeRandom.nextInt(3) < 3);
  }
  assert.equal(nodeRandom.bytes(7).length, 7);
  assert.ok(nodeRandom.nextUint64() < 1n << 64n);
  assert.notEqual(nodeRandom.nextUint64(), nodeRandom.nextUint64());
});

test("the real environment writes its log to the configured sink", () => {
  const lines: string[] = [];
  const writeLog = (line: string): void => {
    lines.push(line);
  };
  createNodeEnv({ logLevel: "debug", writeLog }).log.debug("up");
  assert.match(lines[0]!, /^\{"level":"debug","ts":"[^"]+","caller":"[^"]+","msg":"up"\}\n$/);
});

test("random words do not repeat, and use all their bits", () => {
  const words = Array.from({ length: 2000 }, () => nodeRandom.nextUint64());
  assert.equal(new Set(words).size, words.length);
  const everSet = words.reduce((bits, word) => bits | word, 0n);
  const alwaysSet = words.reduce((bits, word) => bits & word, 0xffff_ffff_ffff_ffffn);
  assert.deepEqual([everSet, alwaysSet], [0xffff_ffff_ffff_ffffn, 0n]);
});
