/** Members must restart after the platform has changed the modes or owner of their files. */
import assert from "node:assert/strict";
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { runCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { ContainerHost, newVolume, containerSkipReason } from "./containers.ts";
import { applyFsGroup } from "./fs-group.ts";
import { expectOutput, waitUntilHealthy } from "./image.ts";
import { hostAsImage } from "./images.ts";
import { createSecureCluster, joinByInvitation } from "../harness/secure-cluster.ts";

test("data, WAL and CA key are usable after fsGroup or chmod -R 755", async (t) => {
  const { cluster, ctl, secretsDir } = await createSecureCluster({
    size: 1,
    flags: { "share-ca-key": "true" },
  });
  t.after(() => cluster.dispose());
  const first = cluster.member(0);
  first.flags["wal-dir"] = join(cluster.dir, "wal");
  await first.start();
  await ctl.out("put", "key", "value");
  const invited = await joinByInvitation(cluster, ctl);
  await cluster.dispose();

  for (const dir of [cluster.dir, secretsDir]) applyFsGroup(dir, process.getgid!());
  assert.equal((await runCommand("chmod", ["-R", "755", invited.dataDir])).code, 0);
  await cluster.startAll();
  assert.equal(await ctl.out("get", "key"), "key\nvalue\n");
  for (const member of cluster.members) {
    assert.ok(member.hasLogged("700 is recommended"));
    assert.ok(member.hasLogged("other users can read the CA key"));
  }

  await first.kill();
  chmodSync(first.flags["ca-key-file"]!, 0o644);
  await assert.rejects(first.start(), /set defaultMode: 0400/);
});

test("a pod running as another user in the same group can serve and rescue the data", {
  skip: (await containerSkipReason()) ?? false,
}, async (t) => {
  const image = hostAsImage();
  const host = await ContainerHost.start(image);
  t.after(() => host.kill());
  const volume = newVolume("0:0");
  const volumes = { "/var/lib/kvorum": volume };
  for (const [user, previous] of [
    ["3001:2379", ""],
    ["3002:2379", "user\n3001:2379\n"],
  ] as const) {
    applyFsGroup(volume, 2379);
    const pod = host.run({ name: "kvorum", user, volumes });
    await waitUntilHealthy(pod, image);
    await expectOutput(pod, ["kvorumctl", "put", "--prev-kv", "user", user], `OK\n${previous}`);
    assert.equal(await pod.stop(), 0, pod.log());
  }
  const rescue = 'kvorumctl cluster rescue --yes data; echo "exit $?"';
  const job = host.run({
    name: "job",
    user: "3002:2379",
    volumes,
    entrypoint: ["sh", "-c", rescue],
  });
  await waitFor(() => /^exit \d+$/m.test(job.log()), "the rescue to finish", { timeoutMs: 60_000 });
  assert.match(job.log(), /^exit 0$/m);
});
