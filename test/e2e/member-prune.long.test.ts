/** Scales a cluster down with `member prune`. Each test continues with the previous one's cluster. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";

const cluster = await Cluster.start({ size: 5, kind: "kvorum" });
after(() => cluster.dispose());
const ctl = kvorumctl(cluster.endpoints);
const prune = ["member", "prune", "--from=m0,m1,m2,m3,m4", "--to=m0,m1"];

async function names(): Promise<string[]> {
  const { members } = await ctl.json<{ members: { name: string }[] }>("member", "list");
  return members.map(({ name }) => name).toSorted();
}

test("nothing is removed while the remaining voters would have no quorum", async () => {
  await cluster.member(1).stop();
  const { code, stderr } = await ctl.run([...prune, "--timeout=8s"], { timeoutMs: 60_000 });
  assert.equal(code, 1);
  assert.match(
    stderr,
    /gave up after 8s: the remaining voters would have no quorum; start m1; until then, m\d/,
  );
  assert.equal((await names()).length, 5);
  await cluster.member(1).start();
});

test("a failed member and the leader are removed, and a rerun changes nothing", async () => {
  await ctl.out("member", "wait", "m1");
  await ctl.out("move-leader", "m2");
  await cluster.member(4).stop();
  assert.match(await ctl.out(...prune, "--dry-run"), /^Would remove m4 .*\n.* m3 .*\n.* m2 .*\n$/);
  const { stdout, stderr } = await ctl.run(prune, { timeoutMs: 120_000 });
  assert.match(stdout, /^Removed m4 .*\nRemoved m3 .*\nRemoved m2 .*\n$/, stderr);
  assert.deepEqual(await names(), ["m0", "m1"]);
  assert.deepEqual(await ctl.json(...prune), { changed: false, members: [] });
});

test("a list that does not shrink needs no cluster", async () => {
  await Promise.all([0, 1].map((index) => cluster.member(index).stop()));
  for (const from of ["", "m0,m1"]) {
    assert.match(await ctl.out("member", "prune", `--from=${from}`, "--to=m0,m1,m2"), /^No member/);
  }
});
