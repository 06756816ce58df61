/** Members bootstrap a cluster through another cluster that acts as the discovery service. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";

const TOKEN = "6c007a14875d53d9bf0ef5a6fc0257c817f0fb83";

test("members find each other through a discovery service, and need it only once", async () => {
  const service = await Cluster.start({ size: 1 });
  after(() => service.dispose());
  const ctl = kvorumctl(service.endpoints);
  await ctl.out("put", `/_etcd/registry/${TOKEN}/_config/size`, "3");
  await ctl.out("user", "add", "root:pass:word");
  await ctl.out("auth", "enable");

  const cluster = await Cluster.create({ size: 3 });
  after(() => cluster.dispose());
  const lateMember = await cluster.newMember("late");
  for (const { flags } of cluster.members) {
    delete flags["initial-cluster"];
    flags["discovery-token"] = TOKEN;
    flags["discovery-endpoints"] = service.endpoints;
    flags["discovery-user"] = "root:pass:word";
  }
  const [first, ...others] = cluster.members.filter((member) => member !== lateMember);
  assert.ok(first);
  first.spawn();
  await first.waitForLog("waiting for peers from discovery service");
  for (const member of others) member.spawn();
  for (const member of [first, ...others]) await member.ready();
  await cluster.clientOf(first).put("a").value("b");
  assert.equal(await cluster.clientOf(others[0]!).get("a").string(), "b");

  lateMember.spawn();
  assert.equal((await lateMember.exited()).code, 1);
  assert.ok(lateMember.hasLogged("discovery: cluster is full"), lateMember.logTail());

  await service.dispose();
  await first.kill();
  await first.start();
  assert.equal(await cluster.clientOf(first).get("a").string(), "b");
});
