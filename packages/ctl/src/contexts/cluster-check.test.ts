import assert from "node:assert/strict";
import { test } from "node:test";
import type { Client, ClientOptions } from "@kvorum/client";
import { ClusterCheck } from "./cluster-check.ts";

const [A, B] = ["a:2379", "b:2379"];
const RECORD = { clusterId: "1", endpoints: [A, B], learnedAt: 0, checksClusterId: true };
const SETTINGS = { name: "prod", timeoutMs: 1000, options: { endpoints: [A] } };

/** Reports whether a write to A first reads the cluster ID. */
async function asksFirst(
  own: string,
  record: Partial<typeof RECORD> = {},
  extra: Partial<ClientOptions> = {},
): Promise<boolean> {
  let hasAsked = false;
  const readClusterId = (): Promise<object> => {
    hasAsked = true;
    return Promise.resolve({ clusterId: 1n });
  };
  const client = { endpoints: [A, B], cluster: { readClusterId } } as unknown as Client;
  const options = { endpoints: [own], ...extra };
  const settings = { ...SETTINGS, given: [own], options, warn: assert.fail };
  const check = new ClusterCheck({ ...RECORD, ...record }, settings);
  await check.verify(client, A, { isWrite: true, hasChoice: true });
  return hasAsked;
}

test("an old record does not delay a write to a Kvorum member at the context's own endpoint", async () => {
  assert.ok(!(await asksFirst(A)));
  assert.ok(await asksFirst(B), "a learned address");
  assert.ok(await asksFirst(A, { endpoints: [B] }), "a removed member");
  assert.ok(await asksFirst(A, { checksClusterId: false }), "etcd");
  assert.ok(await asksFirst(A, {}, { authToken: () => Promise.resolve("token") }), "a login");
});

test("a new cluster at the learned addresses is refused with a remedy", () => {
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const check = new ClusterCheck(RECORD, { ...SETTINGS, given: ["removed:2379"], warn });
  assert.ok(!check.follow(2n, new Map([A, B].map((endpoint) => [endpoint, 2n]))));
  assert.match(warnings.join(), /add the context again/);
});

test("a cluster that ran beside the context's own is followed only at most of its members' addresses", () => {
  const settings = { ...SETTINGS, given: [A, B], foreignIds: [2n], warn: () => undefined };
  const check = new ClusterCheck(RECORD, settings);
  assert.ok(!check.follow(2n, new Map([[A, 2n]])));
  assert.ok(check.follow(2n, new Map([A, B].map((endpoint) => [endpoint, 2n]))));
});
