/** Rolling a prefix back while clients hold and release locks in it. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { DoubleBarrier, Group, Mutex, prefixRange, Session } from "@kvorum/client";
import { KeyWriter } from "../../packages/ctl/src/ui/keys/key-writer.ts";
import { bytes, connect, startCluster, text } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { ContextRunner } from "./context-runner.ts";

const cluster = await startCluster({ after }, { size: 1 });
const client = connect({ after }, cluster);
const runner = new ContextRunner();
const { ID: lease } = await client.lease.grant({ TTL: 600 });

async function ctl(line: string): Promise<{ stdout: string; stderr: string }> {
  const result = await runner.run(line, { ETCDCTL_ENDPOINTS: cluster.endpoints });
  assert.equal(result.code, 0, `${line}: ${result.stderr}`);
  return result;
}

async function put(key: string, value: string, ID = 0n): Promise<number> {
  return (await client.kv.put({ key, value, lease: ID })).header!.revision;
}

async function contents(prefix: string): Promise<string> {
  const { kvs } = await client.kv.range(prefixRange(prefix));
  return kvs.map(({ key, value }) => `${text(key).slice(prefix.length)}=${text(value)}`).join(" ");
}

/** Each function records the state of a prefix, and returns the command that restores it. */
const ROLLBACKS: Record<string, (prefix: string, revision: number) => Promise<string>> = {
  undo: (prefix, revision) => Promise.resolve(`undo --prefix ${prefix} --to ${revision}`),
  restore: async (prefix) => {
    const file = join(makeTempDir("undo-leases"), "snapshot.db");
    await ctl(`snapshot save ${file}`);
    return `snapshot restore ${file} --live --prefix ${prefix}`;
  },
};

for (const [name, record] of Object.entries(ROLLBACKS)) {
  test(`${name} changes the keys of live leases only with --include-leased`, async () => {
    const prefix = `/${name}/`;
    const { ID: expired } = await client.lease.grant({ TTL: 600 });
    await put(`${prefix}released`, "old", lease);
    await put(`${prefix}taken-over`, "old", expired);
    await put(`${prefix}deleted`, "old");
    const line = await record(prefix, await put(`${prefix}changed`, "old"));
    await client.lease.revoke(expired);
    await client.kv.deleteRange(prefixRange(prefix));
    await put(`${prefix}taken-over`, "new", lease);
    await put(`${prefix}held`, "new", lease);
    await put(`${prefix}changed`, "new");
    await put(`${prefix}created`, "new");

    assert.match(
      (await ctl(`${line} --only-deleted`)).stdout,
      /1 created, 4 newer kept, 1 skipped/,
    );
    assert.equal(
      await contents(prefix),
      "changed=new created=new deleted=old held=new taken-over=new",
    );

    const { stdout, stderr } = await ctl(`${line} --without-lease -w json`);
    const keys = ["held", "released", "taken-over"].map((key) => ({ key: prefix + key }));
    assert.deepEqual(JSON.parse(stdout).skipped, { liveLease: { count: 3, keys } });
    assert.match(stderr, /held and 2 keys more .* live lease.* --include-leased/);
    assert.equal(await contents(prefix), "changed=old deleted=old held=new taken-over=new");

    await ctl(`${line} --without-lease --include-leased`);
    assert.equal(await contents(prefix), "changed=old deleted=old released=old taken-over=old");
  });
}

test("undo keeps a mutex, a double barrier and a group's sequence intact", async (t) => {
  const revision = await put("/recipes/data", "old");
  const session = await Session.create(client);
  t.after(() => session.close());
  await new Mutex(session, "/recipes/mutex").lock();
  await new DoubleBarrier(session, "/recipes/barrier", 1).enter();
  const membership = await new Group(client, "/recipes/group").join("worker", {
    sequential: true,
  });
  t.after(() => membership.leave());
  const expected = await contents("/recipes/");
  assert.match(expected, /barrier\/ready=.* group\/= /);
  await put("/recipes/empty/", "");
  await put("/recipes/pod/ready", "true");
  await ctl(`undo --prefix /recipes/ --to ${revision}`);
  assert.equal(await contents("/recipes/"), expected);
});

test("undo of a single leased key proceeds with a warning", async () => {
  await put("/single", "old", lease);
  await put("/single", "new", lease);
  assert.match((await ctl("undo /single")).stderr, /^Warning: the key has a live lease/);
  assert.equal(await contents("/single"), "=old");
});

test("the UI restores a deleted directory without its locks", async () => {
  await put("/ui/data", "old");
  await put("/ui/lock", "me", lease);
  const writer = new KeyWriter({ client, call: (send) => send({}) }, () => assert.fail());
  const deletion = await writer.prepareDelete({ name: bytes("/ui/"), isDirectory: true });
  const restore = await writer.prepareRestore(await deletion.run());
  assert.match(restore.question, /skipping 1 \(possible locks with a live lease\)/);
  await restore.run();
  assert.equal(await contents("/ui/"), "data=old");
  const undo = await writer.prepareUndo({ name: bytes("/ui/lock"), isDirectory: false });
  assert.match(undo.question, /live lease, may be a lock/);
  await undo.run();
});
