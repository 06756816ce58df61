import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "../client.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { PlaintextPolicy } from "./plaintext-policy.ts";

const LOGIN = { hasTls: true, hasCredentials: true };
const LEARNED = "http://127.0.0.1:2";

test("credentials go to a plaintext URL only if the user gave it, or gave no endpoint with TLS", () => {
  const usesTls = (given: string[], settings = LOGIN): boolean =>
    new PlaintextPolicy(given, settings).resolve(LEARNED).isSecure;
  assert.equal(usesTls(["https://a:1"], { ...LOGIN, hasTls: false }), true);
  assert.equal(usesTls(["127.0.0.1:2"]), true);
  assert.equal(usesTls(["https://a:1", "http://b:1"]), true);
  assert.equal(usesTls(["https://a:1", `${LEARNED}/`]), false);
  assert.equal(usesTls(["http://a:1"]), false);
  assert.equal(usesTls(["https://a:1"], { ...LOGIN, hasCredentials: false }), false);
});

test("the pool dials a learned URL with TLS until the user gives it", async (t) => {
  const endpoints = ["https://127.0.0.1:1"];
  const plaintext = new PlaintextPolicy(endpoints, LOGIN);
  const pool = new ConnectionPool({ endpoints, plaintext });
  t.after(() => pool.close());
  await pool.load();
  assert.equal(pool.get(LEARNED).endpoint.isSecure, true);
  plaintext.addGiven([LEARNED]);
  assert.equal(pool.get(LEARNED).endpoint.isSecure, false);
});

test("syncEndpoints keeps a client on TLS, and no endpoint shows a password", async (t) => {
  const client = createClient({ endpoints: ["https://al:pw@127.0.0.1:1"] });
  t.after(() => client.close());
  const urls = ["http://127.0.0.1:1", LEARNED, "https://127.0.0.1:3"];
  const members = urls.map((url) => ({ name: url, clientURLs: [url] }));
  t.mock.method(client.cluster, "memberList", () => Promise.resolve({ members }));
  await client.syncEndpoints();
  assert.deepEqual(client.endpoints, ["https://al:***@127.0.0.1:1", "https://127.0.0.1:3"]);
});
