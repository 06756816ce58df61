/** A v2 auth request takes several v3 steps. These tests disturb it between them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Permission, Permission_Type, prefixRange } from "@kvorum/proto";
import { type AuthServer, PASSWORD, startAuthServer } from "./testing/auth-server.ts";

const both = (...paths: string[]) => ({ kv: { read: paths, write: paths } });

for (const kind of ["simple", "jwt"] as const) {
  test(`${kind}: callers can change their own password and roles in one request`, async () => {
    const server = await startAuthServer(kind);
    for (const role of ["old", "new"]) server.auth.addRole(role);
    server.addUser("ann", ["root", "old"]);
    const change = { user: "ann", password: "other", grant: ["new"], revoke: ["root", "old"] };
    const response = await server.send("PUT", "users/ann", change, `ann:${PASSWORD}`);
    assert.deepEqual(response, { status: 200, body: { user: "ann", roles: ["new"] } });
    assert.deepEqual(server.auth.user("ann").roles, ["new"]);
    assert.equal((await server.send("GET", "users", undefined, "ann:other")).status, 401);
  });

  test(`${kind}: root keeps its role, and loses its old password`, async () => {
    const server = await startAuthServer(kind);
    const change = { user: "root", password: "other", revoke: ["root"] };
    const response = await server.send("PUT", "users/root", change);
    assert.deepEqual(response, { status: 200, body: { user: "root", roles: ["root"] } });
    assert.equal((await server.send("GET", "users")).status, 401);
    assert.equal((await server.send("DELETE", "enable", undefined, "root:other")).status, 200);
    assert.equal((await server.send("PUT", "users/root", change)).status, 200);
    assert.equal((await server.send("PUT", "enable")).status, 200);
  });

  test(`${kind}: concurrent requests all take effect`, async () => {
    const server = await startAuthServer(
      kind,
      () => new Promise((resolve) => setImmediate(resolve)),
    );
    const paths = ["/a", "/b", "/c/*", "/d/*"];
    await server.send("PUT", "roles/dev", { role: "dev", permissions: both(...paths) });
    const responses = await Promise.all(
      paths.flatMap((path, index) => [
        server.send("PUT", "roles/dev", { role: "dev", revoke: { kv: { read: [path] } } }),
        server.send("PUT", "roles/dev", { role: "dev", revoke: { kv: { write: [path] } } }),
        server.send("PUT", `users/u${index}`, { user: `u${index}`, password: "x", roles: ["dev"] }),
      ]),
    );
    assert.deepEqual(new Set(responses.map(({ status }) => status)), new Set([200]));
    assert.deepEqual(server.auth.rolePermissions("dev"), []);
  });

  test(`${kind}: a revocation does not restore what another member has just revoked`, async () => {
    const range = prefixRange("/a/");
    let isRacing = true;
    const server: AuthServer = await startAuthServer(kind, (entry) => {
      if (entry !== "authRoleGrantPermission" || !isRacing) return;
      isRacing = false;
      server.auth.revokePermission("dev", range);
    });
    server.auth.addRole("dev");
    server.auth.grantPermission(
      "dev",
      Permission.create({ ...range, permType: Permission_Type.READWRITE }),
    );
    const change = { role: "dev", revoke: { kv: { write: ["/a/*"] } } };
    assert.equal((await server.send("PUT", "roles/dev", change)).status, 200);
    assert.deepEqual(server.auth.rolePermissions("dev"), []);
  });
}

test("a request stops if its caller loses the root role", async () => {
  const server: AuthServer = await startAuthServer("jwt", (entry) => {
    if (entry === "authUserGrantRole" && server.auth.user("ann").roles.length > 0) {
      server.auth.revokeRole("ann", "root");
    }
  });
  server.addUser("ann", ["root"]);
  const bob = { user: "bob", password: "x", roles: ["root"] };
  assert.equal((await server.send("PUT", "users/bob", bob, `ann:${PASSWORD}`)).status, 401);
  assert.deepEqual(server.auth.user("bob").roles, []);
});

test("a request that has begun is completed after its client disconnects", async () => {
  const proposed = Promise.withResolvers<void>();
  const server: AuthServer = await startAuthServer("simple", async (entry) => {
    if (entry !== "authRoleAdd") return;
    await server.disconnect();
    proposed.resolve();
  });
  await assert.rejects(server.send("PUT", "roles/dev", { role: "dev", permissions: both("/a") }));
  await proposed.promise;
  // This change waits for the first.
  const { body } = await server.send("PUT", "roles/dev", { role: "dev", grant: both("/b") });
  assert.deepEqual(body, { role: "dev", permissions: both("/a", "/b") });
});

test("an empty or absent password neither creates an account nor replaces a password", async () => {
  const server = await startAuthServer();
  for (const [index, password] of ["", null, undefined].entries()) {
    const role = `role${index}`;
    server.auth.addRole(role);
    for (const [user, fields, status] of [
      ["bob", {}, 400],
      ["bob", { roles: [role] }, 400],
      ["root", {}, 400],
      ["root", { grant: [role] }, 200],
    ] as const) {
      const response = await server.send("PUT", `users/${user}`, { user, password, ...fields });
      assert.equal(response.status, status);
    }
  }
  assert.deepEqual(server.auth.userNames, ["root"]);
  assert.equal((await server.send("GET", "users", undefined, "root:")).status, 401);
  assert.equal((await server.send("GET", "users")).status, 200);
});
