/** Recovery from disasters in the middle of a migration. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { waitUntilArchived } from "../backup/archive-commands.ts";
import { goTools } from "../harness/go-tools.ts";
import type { Member } from "../harness/member.ts";
import { runCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { ETCD_VERSIONS, findSkipReason, withCluster } from "./mixed-cluster.ts";

const ETCDUTL = { "3.5": "etcdutl-3.5", "3.6": "etcdutl-3.6", "3.7": "etcdutl" } as const;

async function restore(
  version: keyof typeof ETCDUTL,
  file: string,
  member: Member,
  ...more: string[]
): Promise<void> {
  const tools = await goTools(ETCDUTL[version]);
  assert.ok(tools.skip === false);
  member.wipe();
  const flags = ["name", "data-dir", "initial-cluster", "initial-advertise-peer-urls"].map(
    (name) => `--${name}=${member.flags[name]}`,
  );
  const { code, stderr } = await runCommand(tools.path[ETCDUTL[version]], [
    "snapshot",
    "restore",
    file,
    ...flags,
    ...more,
  ]);
  assert.equal(code, 0, stderr);
}

for (const version of ETCD_VERSIONS) {
  test(
    `directories that etcdutl ${version} has restored are adopted, and get that cluster version`,
    { skip: await findSkipReason(version) },
    () =>
      withCluster({ version }, async (mixed) => {
        const [first, second, third] = mixed.members as [Member, Member, Member];
        const file = join(mixed.cluster.dir, "snapshot.db");
        const hasVersion = async ({ clientUrl }: Member) =>
          (await (await fetch(`${clientUrl}/version`)).text()).includes(
            `"etcdcluster":"${version}.0"`,
          );
        await waitFor(() => hasVersion(first), "the cluster version before the snapshot");
        await mixed.ctl(first).out("put", "saved", "yes");
        await mixed.ctl(first).out("snapshot", "save", file);
        for (const leader of [first, third]) {
          for (const member of mixed.members) {
            await member.kill();
            await restore(version, file, member, "--bump-revision=1000", "--mark-compacted");
            member.flags["election-timeout"] = member === leader ? "500" : "3000";
          }
          // etcd campaigns as soon as it reaches a peer, so Kvorum is sure to lead only if it starts first.
          const adopted = Promise.all([mixed.adopt(first), mixed.adopt(second)]);
          if (leader === first) await adopted;
          await Promise.all([adopted, third.start()]);
          await waitFor(() => hasVersion(third), "the cluster version");
          await mixed.ctl(second).out("put", "new", "yes");
          assert.equal(await mixed.ctl(first).out("get", "", "--prefix"), "new\nyes\nsaved\nyes\n");
          await mixed.checkHashes();
        }
      }),
  );

  test(
    `etcd ${version} starts on a shadow member's snapshot, and on a point of its backup`,
    { skip: await findSkipReason(version) },
    () =>
      withCluster({ version, size: 1 }, async (mixed) => {
        const etcd = mixed.members[0]!;
        const [archive = "", saved = "", restored = ""] = [
          "archive",
          "saved.db",
          "restored.db",
        ].map((name) => join(mixed.cluster.dir, name));
        const shadow = await mixed.startShadow({ "backup-to": `file://${archive}` });
        const put = async (value: string): Promise<number> => {
          const { revision } = (await mixed.client(etcd).kv.put({ key: "key", value })).header!;
          await waitUntilArchived(mixed.client(shadow), revision);
          return revision;
        };
        await put("first");
        const revision = await put("second");
        await put("third");
        await mixed.ctl(shadow).out("snapshot", "save", saved);
        await mixed
          .ctl(shadow)
          .out(
            "backup",
            "restore",
            `--from=${archive}`,
            `--to=${revision}`,
            `--output=${restored}`,
          );
        await shadow.kill();
        for (const [file, value] of [
          [saved, "third"],
          [restored, "second"],
        ] as const) {
          await etcd.stop();
          await restore(version, file, etcd);
          await etcd.start();
          assert.equal(await mixed.ctl(etcd).out("get", "key"), `key\n${value}\n`);
          await mixed.ctl(etcd).out("put", "key", "new");
        }
      }),
  );
}

test(
  "a Kvorum member that forces a new cluster leaves etcd's members running, and can still go back",
  { skip: await findSkipReason("3.7") },
  () =>
    withCluster({}, async (mixed) => {
      const [kvorum, second, third] = mixed.members as [Member, Member, Member];
      await mixed.adopt(kvorum);
      await mixed.ctl(kvorum).out("put", "before", "yes");
      for (const member of [second, third, kvorum]) await member.kill();
      kvorum.flags["force-new-cluster"] = "true";
      await kvorum.start();
      await mixed.ctl(kvorum).out("put", "rescued", "yes");
      await Promise.all([second.start(), third.start()]);
      await mixed.ctl(second).out("put", "etcd", "yes");
      assert.equal(
        await mixed.ctl(kvorum).out("get", "", "--prefix", "--keys-only"),
        "before\n\nrescued\n\n",
      );
      assert.equal(
        await mixed.ctl(third).out("get", "", "--prefix", "--keys-only"),
        "before\n\netcd\n\n",
      );

      for (const member of [second, third]) await member.kill();
      await mixed.join(second, "etcd");
      await mixed.checkHashes();
      await mixed.ctl(second).out("put", "after", "yes");
    }),
);
