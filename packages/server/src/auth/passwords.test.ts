import assert from "node:assert/strict";
import { test } from "node:test";
import { Bcrypt } from "../daemon/bcrypt.ts";
import { Passwords } from "./passwords.ts";

const COST_MIN = 4;
const hasher = new Bcrypt(COST_MIN);
const passwords = new Passwords(hasher);

test("a password that bcrypt would truncate is rejected", async () => {
  const tooLong = { code: 2, message: "bcrypt: password length exceeds 72 bytes" };
  for (const password of ["a".repeat(73), "é".repeat(37), "a".repeat(255)]) {
    await assert.rejects(passwords.hash(password), tooLong);
  }
  assert.ok(await passwords.matches("ann", "é".repeat(36), await passwords.hash("é".repeat(36))));
});

test("a long password matches only if all hashed bytes match", async () => {
  const longPassword = "🔑".padStart(73, "k");
  const hash = await hasher.hash(longPassword);
  for (const length of [0, 1, 181, 182, 183, 1000]) {
    assert.ok(await passwords.matches("ann", longPassword + "x".repeat(length), hash));
  }
  assert.ok(!(await passwords.matches("ann", "k".padEnd(255, "x"), hash)));
  assert.ok(!(await passwords.matches("ann", "k".padEnd(256, "x"), hash)));
  const short = await hasher.hash("k");
  assert.ok(!(await passwords.matches("ann", "k".repeat(255), short)));
});

test("a flood of logins delays and displaces its own, and abandoned ones cost nothing", async () => {
  const order: string[] = [];
  const queued = new Passwords({
    hash: async (password: string) => password,
    matches: async (password: string) => order.push(password) > 0,
  });
  const from = (address: string) => ({ client: { address }, isCanceled: false });
  const noisy = from("10.0.0.1:1");
  const results = await Promise.allSettled([
    ...Array.from({ length: 300 }, () => queued.matches("ann", "guess", "", noisy)),
    queued.matches("ann", "other connection", "", from("10.0.0.1:2")),
    queued.matches("bob", "other user", "", noisy),
    queued.matches("bob", "abandoned", "", { ...from("10.0.0.2:1"), isCanceled: true }),
  ]);
  assert.ok(order.slice(0, 6).includes("other connection"));
  assert.ok(order.slice(0, 6).includes("other user"));
  assert.ok(!order.includes("abandoned"));
  assert.equal(results.filter(({ status }) => status === "fulfilled").length, 256);
});
