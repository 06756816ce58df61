/** Checks a shadow member's features, its removal and promotion, and its response to a hash mismatch. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";

import type { Member } from "../harness/member.ts";

import { waitFor } from "../harness/wait-for.ts";
import { waitUntilArchived } from "../backup/archive-commands.ts";
import { findSkipReason, LONG_WAIT, withCluster } from "./mixed-cluster.ts";

describe("a shadow member", { skip: await findSkipReason("3.7") }, () => {
  test("serves history, diff, undo, top and backups, and writes nothing to etcd's log", () =>
    withCluster({ isSecure: true }, async (mixed) => {
      const etcd = mixed.members[0]!;
      const archive = join(mixed.cluster.dir, "archive");
      const shadow = await mixed.startShadow({ "backup-to": `file://${archive}` });
      const [ctl, { kv }] = [mixed.ctl(shadow), mixed.client(etcd)];
      const put = async (value: string) =>
        (await kv.put({ key: "/app/a", value })).header!.revision;
      await waitUntilArchived(mixed.client(shadow), await put("zero"));
      const first = await put("one");
      const second = await put("two");
      await kv.compact({ revision: second, physical: true });
      await waitUntilArchived(mixed.client(shadow), second);
      const { raftIndex } = await mixed.status(etcd);

      assert.match(await ctl.out("history", "/app/a"), /one → two +\(root\)[^]*zero → one/);
      assert.match(await ctl.out("diff", "/app/", `--from=${first}`), /-one[^]*\+two/);
      const refused = await ctl.run(["put", "/app/a", "three"]);
      assert.match(refused.stderr, /this is a shadow member, which only reads/);
      await shadow.kill();
      await shadow.start();
      await ctl.out("backup", "now");
      assert.equal((await mixed.status(etcd)).raftIndex, raftIndex);

      await ctl.out("undo", "/app/a");
      assert.equal(await mixed.ctl(etcd).out("get", "/app/a"), "/app/a\none\n");
      const isListed = async () =>
        (await put("busy")) && /^root +0[^]*^\/app\/a /m.test(await ctl.out("top", "--once"));
      await waitFor(isListed, "the write in top");

      await mixed.ctl().out("status");
      await mixed.removeShadow(shadow);
    }));

  test("joins with root's password, and leads a password user to the etcd members", () =>
    withCluster({ size: 1 }, async (mixed) => {
      for (const line of ["user add root:secret", "user grant-role root root", "auth enable"]) {
        await mixed.ctl().out(...line.split(" "));
      }
      const shadow = await mixed.startShadow({ "shadow-password": "secret" });
      const asRoot = (...args: string[]) => mixed.ctl(shadow).out("--user=root:secret", ...args);
      await waitFor(() => asRoot("migrate", "status"), "migrate status");
      await mixed.ctl(mixed.members[0]!).out("--user=root:secret", "put", "key", "value");
      await asRoot("undo", "key");
      assert.equal(await asRoot("get", "key"), "");
      await asRoot("migrate", "remove-shadow");
      assert.ok(!shadow.log.some((line) => line.includes("secret")));
    }));

  test("stops itself when its data differs, and raises no alarm", () =>
    withCluster({ size: 1 }, async (mixed) => {
      const etcd = mixed.members[0]!;
      await mixed.ctl().out("put", "key", "original value");
      const shadow = await mixed.startShadow();
      await mixed.waitUntilHealthy();
      await etcd.stop();
      const path = join(etcd.dataDir, "member/snap/db");
      writeFileSync(
        path,
        readFileSync(path, "latin1").replaceAll("original value", "replaced value"),
        "latin1",
      );
      await etcd.start();
      await mixed.ctl(etcd).out("put", "other", "value");
      for (const start of [() => undefined, () => shadow.spawn()]) {
        start();
        assert.equal((await shadow.exited(LONG_WAIT.timeoutMs)).code, 1);
        assert.match(
          shadow.logTail(5),
          /differs from etcd's at revision 3; it has stopped itself, and etcd is unaffected/,
        );
      }
      assert.equal(await mixed.ctl(etcd).out("alarm", "list"), "");
      await mixed.ctl(etcd).out("put", "still", "writable");
    }));

  test("is promoted only with etcd's flags, and then compacts as the leader", () =>
    withCluster({ flags: { "auto-compaction-retention": "1s" } }, async (mixed) => {
      assert.match(await mixed.ctl().out("migrate", "check"), /--auto-compaction-retention=1s/);
      const etcd = mixed.members[0] as Member;
      const shadow = await mixed.startShadow({ "auto-compaction-retention": "0" });
      const promote = () => mixed.ctl(shadow).run(["migrate", "promote"]);
      await waitFor(
        async () => /restart it with --auto-compaction-retention=1s/.test((await promote()).stderr),
        "the refusal",
      );
      await shadow.stop();
      shadow.flags["auto-compaction-retention"] = "1s";
      await shadow.start();
      await waitFor(async () => (await promote()).code === 0, "the promotion");
      await mixed.moveLeader(shadow);
      const { kv, maintenance } = mixed.client(etcd);
      const { revision } = (await kv.put({ key: "a" })).header!;
      const isCompacted = async () =>
        (await kv.put({ key: "a" })) &&
        (await maintenance.hashKV(mixed.url(etcd), 0)).compactRevision >= revision;
      await waitFor(isCompacted, "a compaction on etcd");
      await mixed.checkHashes();
      assert.match(await mixed.ctl(etcd).out("member", "list"), /started, shadow, /);
    }));
});
