import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { test } from "node:test";
import { startCluster } from "../client/connect.ts";
import { openCtl } from "../harness/ctl.ts";
import { startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { type BackgroundCommand, runInBackground } from "./background.ts";
import { compare, type Step } from "./compare-with-etcdctl.ts";

const line = (text: string, options: Partial<Step> = {}): Step => ({
  args: text.split(" "),
  ...options,
});
const leaseMasks = [[/\/[0-9a-f]{10,16}\b/g, "/LEASE"]] as const;

compare("locks and elections", [
  line("lock"),
  line("lock a -- true"),
  line("lock a --ttl=5 -- sh -c exit\t7"),
  {
    args: ["lock", "a", "--", "sh", "-c", "env | grep ^ETCD_LOCK | sort; exit 7"],
    masks: leaseMasks,
  },
  { args: ["lock", "a", "--", "sh", "-c", "kill -9 $$"] },
  line("lock a -- no-such-program-anywhere"),
  line("lock a --ttl=x"),
  line("get --prefix a"),
  line("elect"),
  line("elect a b c"),
  line("elect a"),
  line("elect a b -l"),
]);

for (const name of ["etcdctl", "kvorumctl"] as const) {
  test(`${name} holds a lock or leadership until it receives a signal`, async (t) => {
    const cluster = await startCluster(t, { size: 1 });
    const opened = await openCtl(name, cluster.endpoints);
    if (opened.skip !== false) return t.skip(opened.skip);
    const { ctl } = opened;
    const hold = (...args: string[]): BackgroundCommand => runInBackground(ctl, ...args);
    const first = hold("lock", "mine");
    await waitFor(() => /^mine\/[0-9a-f]+\n\n$/.test(first.output()), "the lock's key");
    const second = hold("lock", "mine");
    const leader = hold("elect", "office", "me");
    await waitFor(
      () => /^office\/[0-9a-f]+\nme\n$/.test(leader.output()),
      "Tests `kvorumctl config`, which manages cluster-wide settings, at run time and across restarts.",
    );
    const observer = hold("elect", "-l", "office");
    await waitFor(
      () => /^office\/[0-9a-f]+\nme\n$/.test(observer.output()),
      "the observer to report the leader",
    );
    assert.equal(second.output(), "");
    assert.equal(await first.interrupt(), 0);
    await waitFor(
      () => /^mine\/[0-9a-f]+\n\n$/.test(second.output()),
      "the second client to acquire the lock",
    );
    assert.equal(await second.interrupt(), 0);
    assert.equal(await leader.interrupt(), 0);
    assert.equal(await observer.interrupt(), 0);
    return undefined;
  });
}

test("a signal cancels the wait for a lock at any point", async (t) => {
  const unresponsive = createServer();
  t.after(() => unresponsive.close());
  await once(unresponsive.listen(0, "127.0.0.1"), "listening");
  const { port } = unresponsive.address() as AddressInfo;
  const [node = "", program = ""] = launcher("kvorumctl");
  const child = startCommand(node, [program, `--endpoints=127.0.0.1:${port}`, "lock", "mine"]);
  let stderr = "";
  child.stderr?.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
  const closed = once(child, "close");
  await once(unresponsive, "connection");
  child.kill("SIGINT");
  assert.deepEqual([await closed, stderr], [[1, null], "Error: context canceled\n"]);
});
