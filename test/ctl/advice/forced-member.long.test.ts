import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../../client/connect.ts";
import { kvorumctl } from "../../harness/ctl.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { unwrap, WAIT, waitForFinding } from "./operator.ts";

test("a member that ignores --force-new-cluster recovers as status advises", async (t) => {
  const cluster = await startCluster(t, { size: 1, kind: "kvorum" });
  const member = cluster.member(0);
  const ctl = kvorumctl(member.endpoint);
  const restart = async (isForced: boolean): Promise<void> => {
    await member.stop();
    member.flags["force-new-cluster"] = String(isForced);
    member.spawn();
  };
  await restart(true);
  await member.ready();
  await ctl.out("put", "key", "value");
  const lost = await cluster.newMember("lost");
  await ctl.out("member", "add", lost.name, `--peer-urls=${lost.peerUrl}`);
  await restart(true);
  assert.match(
    unwrap(await waitForFinding(ctl, /ignored --force-new-cluster/)),
    /start it once without the flag, and then again with it/,
  );

  await restart(false);
  await waitForFinding(ctl, /no leader, .* 1 of 2 voters/);
  await restart(true);
  await waitFor(() => ctl.out("status"), "a healthy cluster", WAIT);
  assert.equal(await ctl.out("get", "key"), "key\nvalue\n");
});
