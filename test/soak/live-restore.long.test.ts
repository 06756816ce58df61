import assert from "node:assert/strict";
import { test } from "node:test";
import { LONG_WAIT, waitUntilArchived } from "../backup/archive-commands.ts";
import { directoryLocation } from "../backup/archive-location.ts";
import { waitFor } from "../harness/wait-for.ts";
import { deploy } from "./deployment.ts";
import { findKubeApiserver, KubeApiserver } from "./kube-apiserver.ts";

const program = await findKubeApiserver();
const skip = program === undefined && "needs micromamba, or KUBE_APISERVER";

test("kube-apiserver keeps running through a live restore, and its clients see the restored state", {
  skip,
}, async (t) => {
  const deployment = await deploy({ "backup-to": directoryLocation().url });
  const { cluster, root, app, ctl } = deployment;
  const apiserver = new KubeApiserver(deployment);
  t.after(async () => {
    apiserver.stop();
    for (const client of [root, app]) client.close();
    await cluster.dispose();
  });
  await waitUntilArchived(root, 1);
  await apiserver.start(program!, 2_000);
  const store = (name: string, payload: string, resourceVersion?: string) =>
    apiserver.store({ metadata: { name, resourceVersion }, data: { payload } });
  const informer = apiserver.inform();
  const waitForState = async (expected: Record<string, string>): Promise<void> => {
    const isReached = async (): Promise<boolean> => {
      assert.deepEqual(await apiserver.list(), expected);
      assert.deepEqual(await apiserver.list("?resourceVersion=0"), expected);
      assert.deepEqual(informer.payloads, expected);
      return true;
    };
    await waitFor(isReached, "the list, the watch cache and the informer", LONG_WAIT);
  };

  const changed = await store("changed", "old");
  const revision = (await store("deleted", "old")).metadata.resourceVersion!;
  const stale = await store("changed", "new", changed.metadata.resourceVersion);
  await apiserver.remove("deleted");
  await waitUntilArchived(root, Number((await store("added", "new")).metadata.resourceVersion));
  await waitForState({ changed: "new", added: "new" });
  assert.equal(informer.lists, 1);

  await ctl.out("backup", "restore", "--live", `--to=${revision}`, "--yes", "--no-save-previous");
  await waitForState({ changed: "old", deleted: "old" });
  assert.ok(informer.lists > 1);

  const conflicting = await store("changed", "stale", stale.metadata.resourceVersion);
  assert.equal(conflicting.data.payload, "old");
  const lists = informer.lists;
  await store("changed", "after", conflicting.metadata.resourceVersion);
  await store("added", "after");
  await waitForState({ changed: "after", deleted: "old", added: "after" });
  assert.equal(informer.lists, lists, "the new watch has ended too");
  await waitFor(() => apiserver.isReady(), "/readyz", LONG_WAIT);
});
