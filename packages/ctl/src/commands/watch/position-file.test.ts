import assert from "node:assert/strict";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { getRestoreTerm, ResponseHeader } from "@kvorum/proto";
import { PositionFile } from "./position-file.ts";

const HOUR_MS = 3_600_000;

function setUp(t: TestContext) {
  const directory = fs.mkdtempSync(join(tmpdir(), "kvorum-position-"));
  const sync = t.mock.method(fs, "fsyncSync").mock;
  syncBuiltinESMExports();
  t.mock.timers.enable({ apis: ["setTimeout"] });
  t.after(() => {
    sync.restore();
    t.mock.timers.reset();
    syncBuiltinESMExports();
    fs.rmSync(directory, { recursive: true });
  });
  const range = { key: Buffer.from("a"), rangeEnd: Buffer.from("b") };
  return {
    directory,
    sync,
    file: new PositionFile(join(directory, "p"), { range, clusterId: 1n }),
  };
}

test("a file tells a restore from later writes and elections", async (t) => {
  const { file } = setUp(t);
  const header = (revision: number, raftTerm: number) =>
    ResponseHeader.create({ clusterId: 1n, revision, raftTerm });
  const term = getRestoreTerm(Date.now() - HOUR_MS);
  assert.equal(file.precedesRestore(header(1, term)), false);
  file.setCluster(header(1, term));
  file.write(50);
  file.close();
  await file.read();
  assert.equal(file.precedesRestore(header(50, term)), false);
  assert.equal(file.precedesRestore(header(90, term + 100)), false);
  assert.equal(file.precedesRestore(header(49, term)), true);
  assert.equal(file.precedesRestore(header(90, 2)), true);
  assert.equal(file.precedesRestore(header(90, getRestoreTerm(Date.now()))), true);

  // Directly after a restore, a few elections take the term past the clock.
  file.setCluster(header(50, getRestoreTerm(Date.now())));
  file.write(50);
  file.close();
  await file.read();
  assert.equal(file.precedesRestore(header(90, getRestoreTerm(Date.now()) + 5)), false);
});

test("a burst of positions shares one sync of the file and its directory", async (t) => {
  const { file, sync } = setUp(t);
  for (let revision = 1; revision <= 1000; revision++) file.write(revision);
  assert.deepEqual([await file.read(), sync.callCount()], [1, 2]);
  t.mock.timers.tick(HOUR_MS);
  assert.deepEqual([await file.read(), sync.callCount()], [1000, 4]);
  file.write(1001);
  file.write(1002);
  file.close();
  assert.equal(await file.read(), 1002);
});

test("a signal saves the delayed position before it ends the process", async (t) => {
  const { file } = setUp(t);
  const kill = t.mock.method(process, "kill", () => true).mock;
  t.mock.method(process, "exit", () => undefined);
  file.write(1);
  file.write(2);
  process.listeners("SIGTERM").at(-1)!("SIGTERM");
  assert.deepEqual([await file.read(), kill.calls[0]?.arguments], [2, [process.pid, "SIGTERM"]]);
  file.close();
});

test("a delayed save that fails keeps the old position, and fails the watch", async (t) => {
  const { directory, file, sync } = setUp(t);
  file.write(1);
  file.write(2);
  sync.mockImplementation(() => assert.fail("I/O error"));
  t.mock.timers.tick(HOUR_MS);
  assert.throws(() => file.write(3), /could not write .*I\/O error/);
  assert.throws(() => file.close(), /could not write/);
  assert.deepEqual([await file.read(), fs.readdirSync(directory)], [1, ["p"]]);
});
