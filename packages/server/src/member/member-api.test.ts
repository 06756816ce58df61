import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientConnection, Credentials } from "./interfaces.ts";
import { MemberApi } from "./member-api.ts";
import type { Member } from "./member.ts";

test("a connection's scope is reused only for the same credentials", () => {
  const resolveForAuthorization = ({ token, certificateName }: Credentials) => ({
    user: token ?? certificateName ?? "unknown",
    authRevision: 1,
  });
  const api = MemberApi.forClients({
    auth: { resolveForAuthorization, revision: 1 },
  } as unknown as Member);
  const connection = { id: 1, address: "10.0.0.1:1" } as ClientConnection;
  const scope = (token?: string, certificateName?: string) =>
    api.withClient(connection, { token, certificateName });
  assert.equal(scope("ann"), scope("ann"));
  const scopes = [
    scope("ann"),
    scope("bob"),
    scope(undefined, "cy"),
    scope(undefined, "di"),
    scope(),
    api.withClient(connection),
    scope(),
  ];
  assert.deepEqual(
    scopes.map(({ getCaller }) => getCaller().user),
    ["ann", "bob", "cy", "di", "unknown", "", "unknown"],
  );
});

test("a certificate is resolved once per auth revision, and a token for every request", () => {
  let resolved = 0;
  const auth = {
    revision: 1,
    resolveForAuthorization: () => ({ user: `user ${++resolved}`, authRevision: auth.revision }),
  };
  const api = MemberApi.forClients({ auth } as unknown as Member);
  const byCertificate = api.withCredentials({ token: undefined, certificateName: "ann" });
  const byToken = api.withCredentials({ token: "t", certificateName: undefined });
  const getUsers = ({ getCaller }: MemberApi) => [getCaller().user, getCaller().user];
  assert.deepEqual(getUsers(byCertificate), ["user 1", "user 1"]);
  auth.revision = 2;
  assert.deepEqual(getUsers(byCertificate), ["user 2", "user 2"]);
  assert.deepEqual(getUsers(byToken), ["user 3", "user 4"]);
});
