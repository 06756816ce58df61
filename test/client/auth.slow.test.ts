import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdErrors, passwordToken, PermissionType, prefixRange, toText } from "@kvorum/client";
import { goTools } from "../harness/go-tools.ts";
import { connect, startCluster } from "./connect.ts";

const etcd = await goTools("etcd");

for (const kind of ["kvorum", "etcd"] as const) {
  test(`a client manages users and roles on ${kind}`, {
    skip: kind === "etcd" && etcd.skip,
  }, async (t) => {
    const cluster = await startCluster(t, { size: 1, kind, flags: { "bcrypt-cost": "4" } });
    const logIn = (name: string, password: string) =>
      connect(t, cluster, { authToken: (self) => passwordToken(self, { name, password }, 5000) });
    const { auth } = logIn("root", "r");
    await assert.rejects(auth.enable(), EtcdErrors.rootUserNotExist);
    await auth.userAdd("root", "r");
    await auth.userGrantRole("root", "root");
    await auth.enable();
    assert.equal((await auth.status()).enabled, true);

    await auth.roleAdd("web");
    await auth.roleGrantPermission("web", "readwrite", prefixRange("web/"));
    await auth.roleGrantPermission("web", PermissionType.READ, "motd");
    await assert.rejects(auth.roleGrantPermission("web", "all" as never, "k"), /access must be/);
    const { perm } = await auth.roleGet("web");
    assert.deepEqual(
      perm.map(({ permType, key, rangeEnd }) => [permType, toText(key), toText(rangeEnd)]),
      [
        [PermissionType.READ, "motd", ""],
        [PermissionType.READWRITE, "web/", "web0"],
      ],
    );
    await assert.rejects(auth.userAdd("ada", undefined as never), /password must be a string/);
    await auth.userAdd("ada", "old");
    await auth.userChangePassword("ada", "new");
    await auth.userGrantRole("ada", "web");
    await auth.userAdd("robot", null);
    await assert.rejects(logIn("robot", "").kv.get("motd"), /authentication failed/);
    assert.deepEqual((await auth.userGet("ada")).roles, ["web"]);

    const { kv } = logIn("ada", "new");
    await kv.put({ key: "web/1" });
    await assert.rejects(kv.put({ key: "motd" }), EtcdErrors.permissionDenied);
    await auth.roleRevokePermission("web", prefixRange("web/"));
    await assert.rejects(kv.get("web/1"), EtcdErrors.permissionDenied);
    await kv.get("motd");
    await auth.userRevokeRole("ada", "web");
    await assert.rejects(kv.get("motd"), EtcdErrors.permissionDenied);

    await auth.userDelete("ada");
    await auth.roleDelete("web");
    await auth.disable();
    assert.deepEqual((await auth.userList()).users, ["robot", "root"]);
    assert.deepEqual((await auth.roleList()).roles, []);
    assert.equal((await auth.status()).enabled, false);
  });
}
