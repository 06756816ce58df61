/** Checks what HashKV does not show: differing accounts, etcd's kept files, and etcd's state after a snapshot. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { Auth } from "@kvorum/proto";
import { runCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { findSkipReason, withCluster } from "./mixed-cluster.ts";

describe("a takeover", { skip: await findSkipReason("3.7") }, () => {
  test("a shadow member whose users differ is neither verified nor promoted", () =>
    withCluster({ size: 1 }, async (mixed) => {
      const etcd = mixed.members[0]!;
      await mixed.ctl().out("user", "add", "original:secret");
      await etcd.stop();
      const path = join(etcd.dataDir, "member/snap/db");
      writeFileSync(
        path,
        readFileSync(path, "latin1").replaceAll("original", "replaced"),
        "latin1",
      );
      await etcd.start();
      await mixed.startShadow();
      for (const command of ["status", "promote"]) {
        const isRefused = async (): Promise<boolean> => {
          const { code, stdout, stderr } = await mixed.ctl().run(["migrate", command]);
          assert.match(stdout + stderr, /differs from m0 in user original, user replaced/);
          return code !== 0;
        };
        await waitFor(isRefused, `migrate ${command} to fail`);
      }
    }));

  test("an erasure succeeds only after every member has deleted etcd's files", () =>
    withCluster({ isSecure: true }, async (mixed) => {
      const [ctl, last] = [mixed.ctl(mixed.members[0]!), mixed.members[2]!];
      const fail = async (line: string, reason: RegExp): Promise<void> => {
        const { code, stderr } = await ctl.run(line.split(" "));
        assert.equal(code, 1);
        assert.match(stderr, reason);
      };
      const purge = "history purge --exact key --erase --yes";
      await ctl.out("put", "key", "OLD-VALUE");
      for (const member of mixed.members) await mixed.adopt(member);
      await mixed.waitUntilHealthy();
      await fail("migrate cleanup --yes", /not finalized/);
      assert.match(await ctl.out("migrate", "finalize", "--yes"), /migrate cleanup/);
      await ctl.out("put", "key", "new");
      await last.stop();
      await fail("migrate cleanup --yes", /may remain on m2:/);
      await last.start();
      await fail(purge, /^Error: not erased on member m2 .*migrate cleanup/m);
      assert.match(await ctl.out("migrate", "cleanup", "--yes"), /m2: deleted/);
      await ctl.out(...purge.split(" "));
      assert.equal((await runCommand("grep", ["-rl", "OLD-VALUE", mixed.cluster.dir])).stdout, "");
      await last.stop();
      const etcd = await runCommand(mixed.etcd[0]!, last.argv.slice(last.command.length));
      assert.notEqual(etcd.code, 0);
      await last.start();
    }));

  test("an etcd member serves after a snapshot from Kvorum, without a client's write", () =>
    withCluster({}, async (mixed) => {
      const [etcd, ...others] = mixed.members;
      for (const member of others) await mixed.adopt(member);
      await etcd!.stop();
      const { kv } = mixed.client(await mixed.leader());
      for (let batch = 0; batch < 80; batch++) {
        await Promise.all(Array.from({ length: 200 }, () => kv.put({ key: "a" })));
      }
      await etcd!.start();
      await mixed.client(etcd!).kv.put({ key: "b" });
      await mixed.checkHashes();
    }));
});

describe("the remedy", { skip: await findSkipReason("3.5") }, () => {
  test("for a shadow member that has met v2 keys, and for generated keys in the root, lets the member convert", () =>
    withCluster({ version: "3.5", size: 1, flags: { "enable-v2": "true" } }, async (mixed) => {
      const etcd = mixed.members[0]!;
      const created = await fetch(`${etcd.clientUrl}/v2/keys/?value=1`, { method: "POST" });
      const { node } = (await created.json()) as { node: { key: string } };
      const shadow = await mixed.newShadow({ "enable-v2": "false" });
      shadow.spawn();
      assert.equal((await shadow.exited(mixed.wait.timeoutMs)).code, 1);
      const [, id] = /has v2 keys.*--snapshot-count=1.*member remove (\w+)/.exec(
        shadow.logTail(5),
      )!;
      await mixed.ctl().out("member", "remove", id!);
      assert.ok((await fetch(`${etcd.clientUrl}/v2/keys${node.key}`, { method: "DELETE" })).ok);
      await etcd.stop();
      Object.assign(etcd.flags, { "snapshot-count": "1", "enable-v2": "false" });
      await etcd.start();
      await mixed.adopt(etcd);
      assert.equal(await mixed.waitUntilHealthy(), "converted");
    }));

  test("for a missing password ends its warning", () =>
    withCluster({ version: "3.5", size: 1 }, async (mixed) => {
      const member = mixed.members[0]!;
      await mixed.ctl().out("user", "add", "alice:secret");
      await mixed.client(member).call(Auth.userChangePassword, { name: "alice" });
      await mixed.adopt(member);
      await member.waitForLog("alice");
      await mixed.waitUntilHealthy();
      const diagnose = async (): Promise<string> => (await mixed.ctl().run(["doctor"])).stdout;
      assert.match(await diagnose(), /no password for 1 of its users[^]*user passwd/);
      await mixed.ctl().run(["user", "passwd", "alice", "--interactive=false"], { input: "new\n" });
      assert.doesNotMatch(await diagnose(), /no password/);
    }));
});
