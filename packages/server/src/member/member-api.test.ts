import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientConnection, Credentials } from "./interfaces.ts";
import { MemberApi } from "./member-api.ts";
import type { Member } from "./member.ts";

test("a connection's scope is reused only for the same credentials", () => {
  const resolveCaller = ({ token, certificateName }: Credentials) => ({
    user: token ?? certificateName ?? "unknown",
    authRevision: 1,
  });
  const api = MemberApi.forClients({ auth: { resolveCaller } } as unknown as Member);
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
