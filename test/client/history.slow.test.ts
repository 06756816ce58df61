/**
 * Tests the history API end to end: authorization, responses, and that the etcd API does not expose compacted history.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  Auth,
  type AuthRoleGrantPermissionRequest,
  type ChangesResponse,
  EtcdErrors,
  type EtcdError,
  Permission,
  Permission_Type,
} from "@kvorum/proto";
import { allKeys, type Client, fromKey, passwordToken, prefixRange, toText } from "@kvorum/client";
import { connect, startCluster } from "./connect.ts";

async function collectChanges(responses: AsyncIterable<ChangesResponse>): Promise<string[]> {
  const lines: string[] = [];
  for await (const { changes } of responses) {
    for (const { event, origin } of changes) {
      const { key, value, modRevision } = event!.kv!;
      lines.push([modRevision, toText(key), toText(value), origin?.user].join(" "));
    }
  }
  return lines;
}

test("all members serve history after a compaction, but the etcd API does not", async (t) => {
  const cluster = await startCluster(t, { size: 3 });
  const client = connect(t, cluster);
  const { kv, history } = client;
  const first = (await kv.put({ key: "a/1", value: "one" })).header!.revision;
  await kv.put({ key: "a/1", value: "two" });
  const { header } = await kv.deleteRange(prefixRange("a/"));
  await kv.put({ key: "b", value: "three" });
  await kv.compact({ revision: header!.revision + 1, physical: true });

  const isCompacted = (error: EtcdError): boolean => error.is(EtcdErrors.compacted);
  await assert.rejects(kv.get("a/1", { revision: first }), isCompacted);
  for (const endpoint of cluster.endpoints.split(",")) {
    const result = await history.rangeAt(
      { ...allKeys(), revision: first, origins: true },
      { endpoint },
    );
    assert.deepEqual(
      result.kvs.map(({ value }) => toText(value)),
      ["one"],
    );
    assert.equal(result.origins[0]!.address, "127.0.0.1");
    assert.equal(result.reach?.revision, 0);
    const { revision, time } = await history.revisionAt({ time: result.time }, { endpoint });
    assert.deepEqual([revision, time], [first, result.time]);
    const limited = history.changes({ ...allKeys(), newestFirst: true, limit: 2 }, { endpoint });
    assert.deepEqual(await collectChanges(limited), [
      `${first + 3} b three `,
      `${first + 2} a/1  `,
    ]);
  }
  await history.purge(prefixRange("a/"));
  assert.deepEqual(await collectChanges(history.changes(allKeys())), [`${first + 3} b three `]);
});

async function enableAuth(client: Client): Promise<void> {
  const grant = (role: string, permission: Partial<Permission>): Promise<unknown> => {
    const request: Partial<AuthRoleGrantPermissionRequest> = {
      name: role,
      perm: Permission.create(permission),
    };
    return client.call(Auth.roleGrantPermission, request);
  };
  for (const name of ["root", "reader"]) {
    await client.call(Auth.userAdd, { name, password: "secret" });
    await client.call(Auth.roleAdd, { name });
    await client.call(Auth.userGrantRole, { user: name, role: name });
  }
  await grant("reader", { permType: Permission_Type.READ, ...prefixRange("a/") });
  await client.call(Auth.authEnable, {});
}

test("history reads require read permission on the whole range, and purge requires delete permission", async (t) => {
  const cluster = await startCluster(t, { size: 1 });
  const anonymous = connect(t, cluster);
  await anonymous.kv.put({ key: "a/1", value: "one" });
  await anonymous.kv.put({ key: "b", value: "hidden" });
  await enableAuth(anonymous);
  const connectAs = (name: string): Client =>
    connect(t, cluster, {
      authToken: (client) => passwordToken(client, { name, password: "secret" }, 5000),
    });
  const [root, reader] = [connectAs("root"), connectAs("reader")];
  await root.kv.put({ key: "a/1", value: "two" });

  const visible = await collectChanges(reader.history.changes(prefixRange("a/")));
  assert.deepEqual(visible, ["2 a/1 one ", "4 a/1 two root"]);
  const isDenied = (error: EtcdError): boolean => error.is(EtcdErrors.permissionDenied);
  for (const range of [allKeys(), fromKey("a/"), { key: "b" }]) {
    await assert.rejects(collectChanges(reader.history.changes(range)), isDenied);
    await assert.rejects(reader.history.rangeAt({ ...range, revision: 2 }), isDenied);
  }
  await assert.rejects(reader.history.purge(prefixRange("a/")), isDenied);
  await root.history.purge(prefixRange("a/"));
  const isUserEmpty = (error: EtcdError): boolean => error.is(EtcdErrors.userEmpty);
  await assert.rejects(anonymous.history.rangeAt({ key: "a/1" }), isUserEmpty);
});
