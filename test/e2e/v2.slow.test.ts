/** Tests the etcd v2 HTTP API, as curl and old clients use it, on a member that also serves v3. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";

interface V2Response {
  readonly action?: string;
  readonly node?: { readonly key: string; readonly value?: string; readonly modifiedIndex: number };
  readonly errorCode?: number;
}

const cluster = await Cluster.start({ size: 1, flags: { "enable-v2": "true" } });
after(() => cluster.dispose());
const member = cluster.member(0);
const client = cluster.clientOf(member);

async function v2Request(
  method: string,
  path: string,
  form?: Record<string, string>,
): Promise<V2Response> {
  const body = form && new URLSearchParams(form);
  const response = await fetch(`${member.clientUrl}/v2${path}`, { method, ...(body && { body }) });
  return (await response.json()) as V2Response;
}

test("both APIs see the same keys", async () => {
  await client.put("greeting").value("hello");
  assert.equal((await v2Request("GET", "/keys/greeting")).node?.value, "hello");
  const { node } = await v2Request("PUT", "/keys/app/x", { value: "1" });
  assert.equal(node?.key, "/app/x");
  assert.equal(await client.get("/app/x").string(), "1");
  assert.equal((await v2Request("GET", "/keys/nothing")).errorCode, 100);
});

test("a watch reports changes made through either API, including compacted ones", async () => {
  const next = v2Request("GET", "/keys/jobs?wait=true&recursive=true&waitIndex=1");
  await client.put("/jobs/1").value("a");
  const first = await next;
  assert.deepEqual([first.action, first.node?.key, first.node?.value], ["set", "/jobs/1", "a"]);
  await v2Request("DELETE", "/keys/jobs/1");
  const { header } = await client.put("/other").value("1");
  await client.kv.compact({ revision: header.revision, physical: true });
  const waitIndex = first.node!.modifiedIndex + 1;
  const second = await v2Request(
    "GET",
    `/keys/jobs?wait=true&recursive=true&waitIndex=${waitIndex}`,
  );
  assert.deepEqual([second.action, second.node?.key], ["delete", "/jobs/1"]);
});

test("a node expires after its TTL", async () => {
  const { node } = await v2Request("PUT", "/keys/short", { value: "1", ttl: "1" });
  const event = await v2Request(
    "GET",
    `/keys/short?wait=true&waitIndex=${node!.modifiedIndex + 1}`,
  );
  assert.equal(event.action, "expire");
});

test("a long prevValue fits in the URL", async () => {
  const value = "v".repeat(200_000);
  await v2Request("PUT", "/keys/long", { value });
  const { action } = await v2Request("PUT", `/keys/long?prevValue=${value}`, { value: "1" });
  assert.equal(action, "compareAndSwap");
});

test("members and statistics name the same leader", async () => {
  const { id, name } = (await v2Request("GET", "/members/leader")) as {
    id?: string;
    name?: string;
  };
  assert.equal(name, member.name);
  const self = (await v2Request("GET", "/stats/self")) as { leaderInfo?: { leader: string } };
  assert.equal(self.leaderInfo?.leader, id);
  const machines = await fetch(`${member.clientUrl}/v2/machines`);
  assert.equal(await machines.text(), member.clientUrl);
});

test("with auth enabled, a client needs a user name and password", async () => {
  const send = (method: string, path: string, body?: object, password = "secret") =>
    fetch(`${member.clientUrl}/v2${path}`, {
      method,
      headers: { authorization: `Basic ${Buffer.from(`root:${password}`).toString("base64")}` },
      ...(body && { body: JSON.stringify(body) }),
    });
  const root = { user: "root", password: "secret" };
  assert.equal((await send("PUT", "/auth/users/root", root)).status, 201);
  assert.equal((await send("PUT", "/auth/enable")).status, 200);
  assert.equal((await v2Request("GET", "/keys/greeting?wait=true")).errorCode, 110);
  assert.equal((await v2Request("PUT", "/keys/greeting", { value: "2" })).errorCode, 110);
  assert.equal((await send("GET", "/keys/greeting", undefined, "wrong")).status, 401);
  assert.equal((await send("GET", "/keys/greeting")).status, 200);
  assert.equal((await send("DELETE", "/auth/enable")).status, 200);
});

test("a stopping member closes pending watches", async () => {
  const response = await fetch(`${member.clientUrl}/v2/keys/a?wait=true`);
  assert.equal(response.status, 200);
  const [text] = await Promise.all([response.text(), member.stop()]);
  assert.equal(text, "");
});
