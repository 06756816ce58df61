/** Runs a session with npm's `node-etcd`, a v2 client. Its own tests mock the server, so they cannot be used here. */
import assert from "node:assert/strict";
import { type EventEmitter, once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { npmInstall } from "../harness/npm-install.ts";
import { startV2Cluster } from "../harness/v2-cluster.ts";

interface Node {
  readonly key: string;
  readonly value?: string;
  readonly nodes?: readonly Node[];
  readonly modifiedIndex: number;
}

interface V2Response {
  readonly action: string;
  readonly node: Node;
}

type Callback = (error: (Error & { errorCode?: number }) | null, response: V2Response) => void;

interface Client {
  watcher(key: string, index?: number, options?: object): EventEmitter & { stop(): void };
}

const installed = await npmInstall("node-etcd", "node-etcd@7.0.0", "--ignore-scripts");

/** Loads node-etcd with a stub for `deasync`, the native library that only its synchronous calls need. */
function loadNodeEtcd(dir: string): new (hosts: readonly string[]) => Client {
  const require = createRequire(join(dir, "package.json"));
  const deasyncPath = require.resolve("deasync");
  require.cache[deasyncPath] = { exports: {}, loaded: true, id: deasyncPath } as NodeJS.Module;
  return require("node-etcd") as new (
    hosts: readonly string[],
  ) => Client;
}

test("npm's node-etcd reads, writes and watches keys", {
  skip: "skip" in installed && installed.skip,
}, async (t) => {
  assert.ok("dir" in installed);
  const cluster = await startV2Cluster(1);
  t.after(() => cluster.dispose());
  const Etcd = loadNodeEtcd(installed.dir);
  const client = new Etcd([cluster.member(0).clientUrl]);
  const call = (method: string, ...args: readonly unknown[]): Promise<V2Response> =>
    new Promise((resolve, reject) => {
      const done: Callback = (error, response) =>
        error === null ? resolve(response) : reject(error);
      const methods = client as unknown as Record<string, (...args: unknown[]) => unknown>;
      methods[method]!(...args, done);
    });

  const set = await call("set", "app/a", "1");
  assert.deepEqual([set.action, set.node.key, set.node.value], ["set", "/app/a", "1"]);
  assert.equal((await call("get", "/app/a")).node.value, "1");
  assert.equal((await call("compareAndSwap", "app/a", "2", "1")).action, "compareAndSwap");
  await assert.rejects(call("compareAndSwap", "app/a", "3", "1"), { errorCode: 101 });
  await assert.rejects(call("get", "missing"), { errorCode: 100 });
  await call("mkdir", "app/dir");
  await assert.rejects(call("mkdir", "app/dir"), { errorCode: 102 });
  await call("create", "app/dir", "first");
  const last = await call("create", "app/dir", "second");
  const { node } = await call("get", "app", { recursive: true, sorted: true });
  const queue = node.nodes?.find(({ key }) => key === "/app/dir")?.nodes?.map(({ value }) => value);
  assert.deepEqual(queue, ["first", "second"]);

  const watcher = client.watcher("app", last.node.modifiedIndex, { recursive: true });
  const [historical] = (await once(watcher, "change")) as [V2Response];
  assert.equal(historical.node.value, "second", "historical event");
  const next = once(watcher, "change");
  await call("set", "app/b", "3");
  assert.equal(((await next) as [V2Response])[0].node.key, "/app/b", "live event");
  watcher.stop();

  assert.equal((await call("compareAndDelete", "app/a", "2")).action, "compareAndDelete");
  await assert.rejects(call("rmdir", "app/dir"), { errorCode: 108 });
  assert.equal((await call("rmdir", "app", { recursive: true })).action, "delete");
  for (const method of ["selfStats", "leaderStats", "version"]) assert.ok(await call(method));
});
