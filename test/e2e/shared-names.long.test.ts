import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { InitCluster } from "../harness/init-cluster.ts";
import { waitFor } from "../harness/wait-for.ts";
import { releasedBuild } from "../upgrade/released-build.ts";
import { RELEASES } from "../upgrade/releases.ts";

test("names reach a member that was down, and survive a rotation, a restore and a rescue", async (t) => {
  const cluster = await InitCluster.start(t);
  const { host, members } = cluster;
  await cluster.invite("m2");
  const m3 = await cluster.invite("m3");
  await members.get("m3")!.stop();
  const add = ["cert", "name", "add", "store.test"];
  const partial = await host.run("kvorumctl", [...add, "--timeout=3s"]);
  assert.equal(partial.code, 1);
  assert.match(partial.stderr, /the change is saved, but .*the certificate of m3 /);
  await members.get("m1")!.stop();
  await cluster.restart("m3");
  const throughM3 = ["--context=kvorum", `--endpoints=https://127.0.0.1:${m3.client}`];
  const status = await host.run("kvorumctl", ["status", "-o", "json", ...throughM3]);
  assert.match(status.stdout, /lacks the shared name store.test/);
  await cluster.restart("m1");
  assert.deepEqual(await host.json(...add), { changed: false, names: ["store.test"] });
  await host.ctl("cert", "rotate-ca");
  await host.ctl("cert", "rotate-ca", "--finish", "--force");
  assert.ok(await cluster.serves(m3.client, "store.test"));
  await host.ctl("cert", "status");

  await host.ctl("snapshot", "save", "saved.db");
  for (const member of members.values()) await member.kill();
  await host.ctl("cluster", "rescue", host.dataDir, "--yes");
  await cluster.restart("m1");
  assert.ok(await cluster.serves((await cluster.invite("m4")).client, "store.test"));

  const restored = await InitCluster.start(t, [`--restore=${join(host.dir, "saved.db")}`]);
  assert.ok(await restored.serves(restored.host.clientPort, "store.test"));
  assert.ok(await restored.serves((await restored.invite("m2")).client, "store.test"));
});

test("the --san of a 0.6.0 cluster is shared once it is upgraded", async (t) => {
  const build = await releasedBuild(RELEASES.find(({ version }) => version === "0.6.0")!);
  if (build.skip !== false) return t.skip(build.skip);
  const cluster = await InitCluster.start(t, ["--san=store.test"], join(build.dir, "bin"));
  const { host } = cluster;
  host.bin = undefined;
  await cluster.restart("m1");
  const second = await cluster.invite("m2");
  await waitFor(() => cluster.serves(second.client, "store.test"), "the name on the new member");
  assert.deepEqual(await host.json("cert", "name", "add", "a.test"), {
    changed: true,
    names: ["a.test", "store.test"],
  });
  assert.ok(await cluster.serves(second.client, "a.test"));
  await host.ctl("cert", "name", "remove", "store.test");
  for (const port of [host.clientPort, second.client])
    assert.ok(!(await cluster.serves(port, "store.test")));
});
