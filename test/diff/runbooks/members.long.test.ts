/** Runtime reconfiguration: adding, promoting, removing and replacing members. */
import assert from "node:assert/strict";
import { newUrl, peerUrlFlags, runbook } from "./runbook.ts";

runbook(
  "one member grows to three, which shrink to one again",
  async (site) => {
    for (const name of ["m1", "m2"]) {
      const member = await site.cluster.newMember(name);
      await site.add(member);
      await member.start();
      await site.checkServing();
    }
    for (const member of site.running.slice(1)) {
      await site.retry(["member", "remove", await site.idOf(member)]);
      await member.exited();
      await site.checkServing();
    }
  },
  { size: 1 },
);

runbook("a learner is promoted only once it has caught up", async (site) => {
  const learner = await site.cluster.newMember("m3");
  const id = await site.add(learner, "--learner");
  await site.see(["member", "add", "m4", "--learner", `--peer-urls=${await newUrl()}`]);
  for (const other of [id, await site.idOf(site.cluster.member(1)), "12345"]) {
    await site.see(["member", "promote", other]);
  }
  await learner.start();
  await site.see(["get", "step/0", "--consistency=s"], learner);
  await site.retry(["member", "promote", id]);
});

runbook("the leader is removed, and cannot return with its data", async (site) => {
  const [kept, leader] = [site.cluster.member(0), site.cluster.member(2)];
  const id = await site.idOf(leader);
  await site.retry(["move-leader", id], await site.cluster.leader());
  await site.retry(["member", "remove", id], kept);
  site.transcript.push(`removed: exit ${(await leader.exited()).code}`);
  await site.checkServing();
  leader.spawn();
  await leader.exited();
});

runbook("a failed machine is replaced under its name and URL", async (site) => {
  const failed = site.cluster.member(2);
  await failed.kill();
  failed.wipe();
  await site.retry(["member", "remove", await site.idOf(failed)]);
  await site.add(failed);
  await failed.start();
});

runbook(
  "a new member refuses wrong settings, and then starts with the right ones",
  async (site) => {
    const member = await site.cluster.newMember("m3");
    await site.add(member);
    const printed = { ...member.flags };
    const [list, url] = [printed["initial-cluster"]!, await newUrl()];
    for (const mistake of [
      {
        "initial-cluster": list
          .split(",")
          .filter((entry) => !entry.startsWith("m1="))
          .join(),
      },
      { "initial-cluster": list.replace(member.peerUrl, url), ...peerUrlFlags(url) },
    ]) {
      await site.restart(member, mistake);
      site.transcript.push(`refused: exit ${(await member.exited()).code}`);
    }
    await site.restart(member, printed);
  },
);

runbook("a member that was added with a wrong URL is corrected before it starts", async (site) => {
  const [member, url] = [await site.cluster.newMember("m3"), await newUrl()];
  const id = await site.add(member);
  assert.ok(await site.see(["member", "update", id, `--peer-urls=${url}`]));
  await site.checkServing();
  const list = member.flags["initial-cluster"]!.replace(member.peerUrl, url);
  await site.restart(member, { "initial-cluster": list, ...peerUrlFlags(url) });
});

runbook("changes that would cost the quorum are refused while a member is down", async (site) => {
  await site.cluster.member(2).kill();
  await site.checkServing();
  await site.see(["member", "add", "m3", `--peer-urls=${await newUrl()}`]);
  await site.see(["member", "remove", await site.idOf(site.cluster.member(1))]);
});
