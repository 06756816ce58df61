import assert from "node:assert/strict";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";

/** A release without RocksDB must refuse such a data directory, and leave it usable. */
export async function checkRocksdbRefused(release: readonly string[]): Promise<void> {
  const cluster = await Cluster.start({ size: 1, flags: { "storage-engine": "rocksdb" } });
  const member = cluster.member(0);
  const ctl = kvorumctl(member.endpoint);
  const current = member.command;
  delete member.flags["storage-engine"];
  try {
    for (const halt of ["kill", "stop"] as const) {
      await ctl.out("put", "key", halt);
      await member[halt]();
      member.command = release;
      member.spawn();
      assert.equal((await member.exited()).code, 1, member.logTail());
      member.command = current;
      await member.start();
      assert.equal(await ctl.out("get", "key"), `key\n${halt}\n`);
    }
  } finally {
    await cluster.dispose();
  }
}
