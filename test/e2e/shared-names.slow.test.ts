import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { test } from "node:test";
import { InitCluster, loopbackUrl } from "../harness/init-cluster.ts";

test("an invited member gets init's names and compaction, and follows changes of the names", async (t) => {
  const cluster = await InitCluster.start(t, ["--san=store.test"]);
  const { host } = cluster;
  const m2 = await cluster.invite("m2");
  const served = (name: string) =>
    Promise.all([host.clientPort, m2.client, m2.peer].map((port) => cluster.serves(port, name)));
  assert.deepEqual(await served("store.test"), [true, true, false]);
  await host.ctl("cert", "name", "add", "*.lb.test");
  assert.deepEqual(await served("a.lb.test"), [true, true, false]);
  await host.ctl("cert", "name", "remove", "store.test");
  assert.deepEqual(await served("store.test"), [false, false, false]);
  assert.equal(await host.ctl("cert", "name", "list"), "*.lb.test\n");
  assert.match(
    await host.ctl("config", "list", "--context=kvorum", `--endpoints=${loopbackUrl(m2.client)}`),
    /auto-compaction-retention +1h/,
  );

  const read = (name: string) => readFileSync(join(host.dataDir, `joined/${name}-file.pem`));
  const dialPeer = async (prefix: string): Promise<void> => {
    const tls = { ca: read("trusted-ca"), cert: read(`${prefix}cert`), key: read(`${prefix}key`) };
    const request = get(`${loopbackUrl(m2.peer)}/version`, { ...tls, agent: false });
    await once(request, "response");
    request.destroy();
  };
  await dialPeer("peer-");
  await assert.rejects(dialPeer(""));
});
