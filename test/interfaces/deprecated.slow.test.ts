/** Programs written for 0.1.0 and 0.2.0 keep working. */
import assert from "node:assert/strict";
import { mkdtemp, open, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { test } from "node:test";
import { createClient } from "@kvorum/client";
import { type Host, run } from "@kvorum/ctl";
import * as proto from "@kvorum/proto";
import { type DataPlace, dumpWal, openRescue, type Remains } from "@kvorum/server/offline";
import { startMember } from "../../packages/server/src/daemon/embed/index.ts";

test("the renamed helpers of the protocol", () => {
  assert.equal(proto.quorumOf(4), 3);
  assert.equal(proto.toText(proto.rangeOf({ key: "a", rangeEnd: "b" }).rangeEnd), "b");
  assert.deepEqual(
    [proto.ABOUT_REQUEST, proto.ABOUT_RESPONSE],
    ["kvorum-about", "kvorum-about-bin"],
  );
  const key = proto.toBytes("lock/1");
  assert.deepEqual(proto.sayInQueue(key, 7, { value: "v" }).success, [proto.putOp(key, "v")]);
  const kv = proto.KeyValue.create({ key, createRevision: 7 });
  const responseRange = proto.RangeResponse.create({ kvs: [kv] });
  const responses = [proto.ResponseOp.create({ responseRange })];
  assert.equal(proto.toQueueEntry(proto.TxnResponse.create({ responses })).before, kv);
});

for (const isColored of [false, true]) {
  test(`the CLI reports an error to a Host ${isColored ? "with" : "without"} colors`, async () => {
    let stderr = "";
    const red = (text: string): string => (isColored ? `\x1b[31m${text}\x1b[39m` : text);
    const host: Host = {
      args: ["get", "a", "--order=up"],
      env: {},
      stdin: Readable.from([]),
      stdinIsTerminal: false,
      stdoutIsTerminal: false,
      stderrHasAudience: true,
      out: () => assert.fail("wrote to stdout"),
      err: (text) => void (stderr += text),
      flush: () => Promise.resolve(),
      styleOf: () => Promise.resolve({ good: red, bad: red, strong: red, dim: red }),
    };
    assert.equal(await run(host), 4);
    assert.equal(stderr, `${red("Error:")} bad sort order up\n`);
  });
}

test("the offline API of 0.2.0 dumps a log and rescues a member", async (t) => {
  const dataDir = await mkdtemp(join(tmpdir(), "kvorum-deprecated-"));
  t.after(() => rm(dataDir, { recursive: true }));
  const member = await startMember({ dataDir, name: "m1" });
  const client = createClient({ endpoints: [member.clientUrl] });
  await client.kv.put({ key: "a", value: "1" });
  client.close();
  await member.stop();
  const place: DataPlace = { dataDir, walDir: join(dataDir, "member/wal") };

  const fs: Parameters<typeof dumpWal>[0] = {
    readdir: (path) => readdir(path),
    open: async (path) => {
      const file = await open(path);
      const { size, mode, uid } = await file.stat();
      return {
        stat: () => Promise.resolve({ kind: "file", size, mode, uid }),
        read: async (buffer, position) => (await file.read({ buffer, position })).bytesRead,
        close: () => file.close(),
      };
    },
  };
  const kinds = new Set<string>();
  for await (const { kind } of dumpWal(fs, place.walDir)) kinds.add(kind);
  assert.deepEqual([...kinds], ["segment", "record"]);

  const rescue = await openRescue([place]);
  const { isQuorum, survivors }: Remains = rescue.remains;
  const [{ own, last, leftBehind }] = survivors;
  assert.deepEqual([isQuorum, own.name, leftBehind], [true, "m1", undefined]);
  assert.equal(last.index, survivors[0].log.lastIndex());
  await rescue.carryOut();
});
