/** Changes of peer and client URLs. */
import { cpSync } from "node:fs";
import type { Member } from "../../harness/member.ts";
import { clientUrlFlags, newUrl, peerUrlFlags, runbook, type Site } from "./runbook.ts";

async function updateAll(site: Site): Promise<(member: Member) => Record<string, string>> {
  const urls = new Map<Member, string>();
  for (const member of site.running) {
    urls.set(member, await newUrl());
    await site.update(member, urls.get(member)!);
    await site.checkServing();
  }
  return (member) => peerUrlFlags(urls.get(member)!);
}

runbook("all peer URLs are updated, and the members restart one at a time", async (site) => {
  await site.roll(await updateAll(site));
});

runbook("all peer URLs are updated, and the members restart at once", async (site) => {
  const getFlags = await updateAll(site);
  await site.killAll();
  for (const member of site.cluster.members) await site.restart(member, getFlags(member));
});

runbook("all peer URLs are updated twice, and then reverted", async (site) => {
  await updateAll(site);
  await updateAll(site);
  for (const member of site.running) await site.update(member, member.peerUrl);
  await site.roll(() => ({}));
});

runbook("a member restarts at its new URL before the update", async (site) => {
  const [member, url] = [site.cluster.member(2), await newUrl()];
  await site.restart(member, peerUrlFlags(url));
  await site.checkServing();
  await site.update(member, url);
});

runbook("a member is down while the others change their URLs", async (site) => {
  const absent = site.cluster.member(2);
  await absent.stop();
  await site.roll(await updateAll(site));
  absent.spawn();
});

runbook("a member joins between the update of another and its restart", async (site) => {
  const [updated, url] = [await site.cluster.leader(), await newUrl()];
  await site.update(updated, url);
  const added = await site.cluster.newMember("m3");
  await site.add(added);
  await added.start();
  await site.checkServing();
  await site.restart(updated, peerUrlFlags(url));
});

runbook("a member's data directory is carried to another machine", async (site) => {
  const [member, url] = [site.cluster.member(2), await newUrl()];
  await member.stop();
  const copy = `${member.dataDir}.copy`;
  cpSync(member.dataDir, copy, { recursive: true });
  member.wipe();
  await site.update(member, url);
  await site.restart(member, {
    "data-dir": copy,
    ...peerUrlFlags(url),
    ...clientUrlFlags(await newUrl()),
  });
});

runbook("a restart publishes a new client URL", async (site) => {
  await site.roll(({ clientPort }) => clientUrlFlags(`http://localhost:${clientPort}`));
});
