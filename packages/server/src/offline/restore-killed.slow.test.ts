import assert from "node:assert/strict";
import { test } from "node:test";
import { FaultFileSystem, mutatingKinds } from "../env/testing/fault-file-system.ts";
import { Prng } from "../lib/prng.ts";
import { checkNoUnfinishedRestore } from "../member/bootstrap/unfinished-restore.ts";
import { MemoryEngines } from "../storage/memory.ts";
import { hasWal, openWal } from "../wal/open-wal.ts";
import { etcdSnapshot, Machine, restoreDepsOf } from "./testing/restore-machine.ts";

/** Yields one host per file system mutation, each with a restore that was killed at that mutation. */
async function* killedRestores(walDir: string): AsyncGenerator<Machine> {
  for (let n = 0, isDone = false; !isDone; n++) {
    const machine = await Machine.with(etcdSnapshot());
    const { fs } = machine.env;
    fs.crash("kept", new Prng(0));
    let changes = 0;
    isDone = await new Promise<boolean>((resolve, reject) => {
      const dying = new FaultFileSystem(fs, ({ kind }) => {
        const isLast = mutatingKinds.has(kind) && changes++ === n;
        return isLast ? { kind: "last", act: () => resolve(false) } : undefined;
      });
      const deps = restoreDepsOf({ ...machine.env, fs: dying }, new MemoryEngines(dying));
      machine.restore({ walDir }, deps).then(() => resolve(true), reject);
    });
    fs.kill();
    yield machine;
  }
}

for (const walDir of ["/data/member/wal", "/wal"]) {
  for (const outcome of ["kept", "lost", "random"] as const) {
    test(`a killed restore is complete or can be rerun (WAL in ${walDir}, unsynced writes ${outcome})`, async () => {
      const prng = new Prng(1);
      const states = new Set<string>();
      for await (const machine of killedRestores(walDir)) {
        const { fs } = machine.env;
        fs.crash(outcome, prng);
        const names = await fs.readdir("/data").catch((): string[] => []);
        const state = names.includes("member")
          ? "complete"
          : names.length > 0
            ? "unfinished"
            : "untouched";
        states.add(state);
        if (state === "unfinished") {
          await assert.rejects(machine.restore({ walDir, snapshotPath: "/none" }), /ENOENT/);
          await assert.rejects(checkNoUnfinishedRestore(fs, "/data"), /run it again/);
        }
        if (state === "complete") await assert.rejects(machine.restore({ walDir }), /not empty/);
        else await machine.restore({ walDir });
        await checkNoUnfinishedRestore(fs, "/data");
        const { store, log, applied } = await machine.load(walDir);
        assert.deepEqual([store.keysTotal, log.previous.index, applied.index], [3, 2, 2]);
      }
      assert.ok(states.has("unfinished") && states.has("complete"));
    });
  }
}

test("a rerun preserves a WAL that a member has written to", async () => {
  for await (const machine of killedRestores("/wal")) {
    if (!(await hasWal(machine.env.fs, "/wal"))) continue;
    const { wal } = await openWal(machine.env, "/wal");
    await wal.append({ hardState: { term: 2, vote: 0n, commit: 2 } }, { sync: true });
    await wal.close();
    await assert.rejects(machine.restore({ walDir: "/wal" }), /wal-dir "\/wal" exists/);
    assert.ok(await hasWal(machine.env.fs, "/wal"));
    return;
  }
  assert.fail("no restore wrote a WAL");
});
