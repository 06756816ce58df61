/** Commands accept a member name where etcdctl requires an ID. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

const cluster = await startCluster({ after }, { size: 3 });
const ctl = kvorumctl(cluster.endpoints);

const getMemberId = async (index: number): Promise<string> =>
  BigInt((await cluster.statusOf(cluster.member(index))).id).toString(16);

async function rename(index: number, name: string): Promise<void> {
  const member = cluster.member(index);
  await member.stop();
  Object.assign(member.flags, { name, "initial-cluster": `${name}=${member.peerUrl}` });
  await member.start();
}

test("move-leader and member update accept names", async () => {
  const leader = await cluster.leader();
  const next = cluster.members.findIndex((member) => member !== leader);
  const { name, peerUrl } = cluster.member(next);
  const id = await getMemberId(next);
  assert.match(await ctl.out("move-leader", name), new RegExp(`^Leadership .* to ${id}\\n$`));
  assert.match(
    await ctl.out("member", "update", name, `--peer-urls=${peerUrl}`),
    new RegExp(`^Member +${id} updated in cluster +[0-9a-f]+\\n$`),
  );
});

test("an unknown name lists the valid names before the error that scripts match", async () => {
  for (const args of [
    ["member", "remove", "m7"],
    ["member", "promote", "m7"],
    ["move-leader", "m7"],
  ]) {
    const result = await ctl.run(args);
    assert.match(
      result.stderr,
      /^Error: m7: no member has this name; the members are m0, m1, m2\nError: .*parsing "m7": invalid syntax/,
    );
    assert.deepEqual([result.code, result.stdout], [128, ""]);
  }
  const promoted = await ctl.run(["member", "promote", "m1"]);
  assert.match(
    promoted.stderr,
    /^Error: cannot promote m1 \(\w+\): it is already a voter\nError: etcdserver: can only promote a learner member\n$/,
  );
});

test("a hexadecimal name is parsed as an ID, and a duplicate name is rejected", async () => {
  await rename(1, "cafe");
  const hex = await ctl.run(["member", "remove", "cafe"]);
  assert.match(
    hex.stderr,
    new RegExp(`^Error: cafe: no member has this ID .* has ID ${await getMemberId(1)}\\n`),
  );
  assert.match(hex.stderr, /\nError: etcdserver: member not found\n$/);
  await rename(2, "m0");
  const duplicates = await ctl.run(["member", "remove", "m0"]);
  assert.equal(duplicates.stdout, "");
  assert.match(
    duplicates.stderr,
    /^Error: 2 members are named m0: specify one by ID, \w+ or \w+\n$/,
  );
  assert.equal((await ctl.json<{ members: object[] }>("member", "list")).members.length, 3);
});

test("a member can be removed by name", async () => {
  await rename(2, "m2");
  const id = await getMemberId(2);
  // The cluster rejects the removal until the members have been connected for a few seconds. If the member is
  // the leader, it may exit before it responds.
  const isRemoved = async (): Promise<boolean> => {
    const { stdout } = await ctl.run(["member", "remove", "m2"]);
    if (stdout !== "") assert.match(stdout, new RegExp(`^Member +${id} removed from`));
    return !(await ctl.out("member", "list")).includes(id);
  };
  await waitFor(isRemoved, "the removal of m2");
});
