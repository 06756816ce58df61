/** Tests `group` and `semaphore` with real processes, some of which are killed. */
import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";
import { type BackgroundCommand, runInBackground } from "./background.ts";

const cluster = await startCluster({ after }, { size: 1 });
const ctl = kvorumctl(cluster.endpoints);

const waitForOutput = (command: BackgroundCommand, text: string): Promise<boolean> =>
  waitFor(() => command.output() === text, JSON.stringify(text));

describe("kvorumctl group", () => {
  test("a member is listed until its process exits, for any reason", async () => {
    const watch = runInBackground(ctl, "group", "members", "--watch", "web");
    const first = runInBackground(ctl, "group", "join", "web/a", "10.0.0.1:80", "--ttl=3");
    await waitForOutput(first, "web/a\n10.0.0.1:80\n");
    const second = runInBackground(ctl, "group", "join", "--sequential", "web/b");
    await waitForOutput(second, "web/b-0000000001\n\n");
    assert.equal(
      await ctl.out("group", "members", "web"),
      "a             10.0.0.1:80\nb-0000000001\n",
    );
    await first.interrupt("SIGKILL");
    await waitForOutput(watch, "joined a 10.0.0.1:80\njoined b-0000000001\nleft a\n");
    assert.equal(await ctl.out("group", "members", "web/"), "b-0000000001\n");
    assert.equal(await second.interrupt(), 0);
    assert.equal(await ctl.out("group", "members", "web"), "");
    assert.equal(await watch.interrupt(), 0);
  });

  test("group join passes the member name to its child and returns the child's exit code", async () => {
    const script = 'echo "$ETCD_MEMBER_NAME $ETCD_MEMBER_KEY"; exit 7';
    const flags = ["--sequential", "jobs/worker", "--", "sh", "-c", script];
    const { code, stdout } = await ctl.run(["group", "join", ...flags]);
    const name = "worker-0000000001";
    assert.deepEqual([code, stdout], [7, `${name} jobs/${name}\n`]);
    assert.equal(await ctl.out("group", "members", "jobs"), "");
  });
});

test("kvorumctl semaphore admits the next waiter when a holder is killed", async () => {
  const hold = (): BackgroundCommand => runInBackground(ctl, "semaphore", "slots", "2", "--ttl=3");
  const waitForSlot = (command: BackgroundCommand): Promise<boolean> =>
    waitFor(() => /^slots\/[0-9a-f]+\n\n$/.test(command.output()), "the key");
  const [first, second] = [hold(), hold()];
  await Promise.all([waitForSlot(first), waitForSlot(second)]);
  const third = hold();
  const count = (): Promise<string> => ctl.out("count", "slots/");
  await waitFor(async () => (await count()) === "3\n", "three keys in the queue");
  assert.equal(third.output(), "");
  await first.interrupt("SIGKILL");
  await waitForSlot(third);
  assert.deepEqual([await second.interrupt(), await third.interrupt("SIGTERM")], [0, 0]);
  assert.equal(await count(), "0\n");
});
