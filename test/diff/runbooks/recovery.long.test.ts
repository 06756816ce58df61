/** Disaster recovery and maintenance. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { waitFor } from "../../harness/wait-for.ts";
import { newUrl, peerUrlFlags, peerUrlOf, runbook, type Site, WAIT } from "./runbook.ts";

async function getRevision(site: Site): Promise<number> {
  return (await site.ctl().json<{ header: { revision: number } }>("get", "x")).header.revision;
}

async function saveAndLoseAll(site: Site): Promise<string> {
  const file = join(site.cluster.dir, "backup.db");
  await site.retry(["snapshot", "save", file]);
  const status = await site.offline("snapshot", "status", file, "-w", "json");
  assert.equal((JSON.parse(status) as { revision: number }).revision, await getRevision(site));
  await site.retry(["put", "step/lost", "x"]);
  await site.killAll();
  for (const member of site.cluster.members) member.wipe();
  return file;
}

/** Starts the members without their `--initial-*` flags, which only the restore gets. */
async function restoreAll(site: Site, file: string, ...flags: string[]): Promise<void> {
  const { members } = site.cluster;
  const list = members.map((member) => `${member.name}=${peerUrlOf(member)}`).join();
  for (const member of members) {
    const identity = [
      `--name=${member.name}`,
      `--initial-advertise-peer-urls=${peerUrlOf(member)}`,
    ];
    const cluster = [`--initial-cluster=${list}`, "--initial-cluster-token=restored"];
    await site.offline(
      "snapshot",
      "restore",
      file,
      `--data-dir=${member.dataDir}`,
      ...identity,
      ...cluster,
      ...flags,
    );
    for (const flag of Object.keys(member.flags))
      if (flag.startsWith("initial-")) delete member.flags[flag];
  }
  await site.cluster.startAll();
}

runbook("a snapshot is restored on members with other addresses", async (site) => {
  const file = await saveAndLoseAll(site);
  for (const { flags } of site.cluster.members) Object.assign(flags, peerUrlFlags(await newUrl()));
  await restoreAll(site, file);
});

runbook("a restore with a revision bump ends the old watches", async (site) => {
  const revision = await getRevision(site);
  await restoreAll(
    site,
    await saveAndLoseAll(site),
    "--bump-revision=1000000000",
    "--mark-compacted",
  );
  site.transcript.push(`bumped by ${(await getRevision(site)) - revision}`);
  await site.see(["get", "step/0", `--rev=${revision}`]);
  await site.see(["watch", "step/0", `--rev=${revision + 1}`]);
});

runbook(
  "a snapshot is restored with the defaults, and the member is then updated and joined",
  async (site) => {
    const [first, second] = [site.cluster.member(0), site.cluster.member(1)];
    await site.offline(
      "snapshot",
      "restore",
      await saveAndLoseAll(site),
      `--data-dir=${first.dataDir}`,
    );
    await site.restart(first, { "initial-cluster": `m0=${first.peerUrl}` });
    await first.ready();
    await site.see(["member", "list"]);
    await site.update(first, first.peerUrl);
    await site.add(second);
    await second.start();
  },
);

runbook(
  "a survivor forces a new cluster at a new address, and the others are added again",
  async (site) => {
    const [survivor, url] = [site.cluster.member(0), await newUrl()];
    await survivor.stop();
    await site.killAll();
    await site.restart(survivor, { "force-new-cluster": "true", ...peerUrlFlags(url) });
    await site.checkServing();
    await site.update(survivor, url);
    await site.restart(survivor, { "force-new-cluster": "false" });
    for (const member of site.cluster.members.slice(1)) {
      member.wipe();
      await site.add(member);
      await member.start();
    }
  },
);

runbook(
  "the history is compacted, and members are defragmented online and offline",
  async (site) => {
    await site.see(["compact", "3"]);
    await site.see(["get", "step/0", "--rev=2"]);
    await site.see(["compact", "3"]);
    await site.see(["defrag", "--cluster"]);
    const member = site.cluster.member(2);
    await member.stop();
    await site.offline("defrag", `--data-dir=${member.dataDir}`);
    await site.restart(member, { "feature-gates": "InitialCorruptCheck=true" });
  },
);

runbook("periodic compaction is turned on by a rolling restart", async (site) => {
  await site.roll(() => ({ "auto-compaction-retention": "1s" }));
  const read = ["get", "step/0", "--rev=2"];
  await waitFor(async () => (await site.ctl().run(read)).code !== 0, "a compaction", WAIT);
  await site.see(read);
});

const SMALL_QUOTA = { flags: { "quota-backend-bytes": String(16 * 1024 * 1024) } };

async function exceedQuota(site: Site): Promise<void> {
  const input = () => randomBytes(750_000).toString("base64");
  const isRejected = async () =>
    (await site.ctl().run(["put", "big"], { input: input() })).stderr.includes("space exceeded");
  await waitFor(isRejected, "the quota", { ...WAIT, intervalMs: 0 });
  await waitFor(async () => /NOSPACE/.test(await site.retry(["alarm", "list"])), "the alarm");
  await site.see(["put", "small", "x"]);
  await site.see(["get", "step/0"]);
  await site.see(["del", "step/1"]);
}

runbook(
  "an exceeded quota is cleared by compaction and defragmentation",
  async (site) => {
    await exceedQuota(site);
    await site.retry(["compact", String(await getRevision(site)), "--physical"]);
    await site.see(["defrag", "--cluster"]);
    await site.retry(["alarm", "disarm"]);
    await site.see(["put", "small", "x"]);
  },
  SMALL_QUOTA,
);

runbook(
  "an exceeded quota is raised",
  async (site) => {
    await exceedQuota(site);
    for (const member of site.running) {
      await site.restart(member, { "quota-backend-bytes": String(64 * 1024 * 1024) });
      await member.ready();
    }
    await site.retry(["alarm", "disarm"]);
  },
  SMALL_QUOTA,
);
