import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeRandom } from "../../env/node-env.ts";
import type { ClientConnection, MemberPort } from "../../member/ports.ts";
import { ROOT } from "../../auth/auth-store.ts";
import { BasicAuthenticator } from "./basic-authenticator.ts";
import { openMemberWithUsers } from "./testing/member-with-users.ts";

const CLIENT: ClientConnection = { address: "127.0.0.1:1", certificateName: undefined };
const REJECTED = { code: 110, subject: "Insufficient credentials", status: 401 };

const basic = (account: string): string => `Basic ${Buffer.from(account).toString("base64")}`;

async function open() {
  const { member, state, compared } = await openMemberWithUsers();
  state.auth.addUser(ROOT, Buffer.from("hash of a:b"), false);
  state.auth.grantRole(ROOT, ROOT);
  state.auth.enable();
  const authenticator = new BasicAuthenticator(nodeRandom);
  const as = (authorization?: string, client = CLIENT): Promise<MemberPort> =>
    authenticator.memberFor(member, authorization, client);
  return { as, state, compared };
}

test("the password is checked once, and again after the token is invalidated", async () => {
  const { as, state, compared } = await open();
  const members = await Promise.all([as(basic("root:a:b")), as(basic("root:a:b"))]);
  for (const member of [...members, await as(basic("root:a:b"))]) member.checkRoot();
  assert.equal(compared(), 1);
  state.tokens.invalidateAll();
  (await as(basic("root:a:b"))).checkRoot();
  assert.equal(compared(), 2);
});

test("an old password stops working when it is changed", async () => {
  const { as, state } = await open();
  await as(basic("root:a:b"));
  state.auth.changePassword(ROOT, Buffer.from("hash of new"));
  state.tokens.invalidateUser(ROOT);
  await assert.rejects(as(basic("root:a:b")), REJECTED);
  (await as(basic("root:new"))).checkRoot();
});

test("wrong names, passwords and headers are rejected every time", async () => {
  const { as, compared } = await open();
  for (const header of [basic("root:wrong"), basic("root:wrong"), basic("nobody:a:b")]) {
    await assert.rejects(as(header), REJECTED);
  }
  assert.equal(compared(), 3);
  for (const header of ["", basic("root"), "Bearer token", "Basic"]) {
    await assert.rejects(as(header), REJECTED);
  }
});

test("without a password, a client certificate can identify the user", async () => {
  const { as, state } = await open();
  const anonymous = await as();
  assert.throws(() => anonymous.checkRoot(), /user name is empty/);
  (await as(undefined, { ...CLIENT, certificateName: ROOT })).checkRoot();
  state.auth.disable();
  (await as(basic("root:wrong"))).checkRoot();
});
