/** The everyday commands on three members. The suites that compare them with etcdctl need Go, so they are in later tiers. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { engineFlags } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { runInBackground } from "./background.ts";

const cluster = await Cluster.start({ size: 3, kind: "kvorum" });
after(() => cluster.dispose());
const ctl = kvorumctl(cluster.endpoints);

test("every member serves a put, until the key is deleted", async () => {
  assert.equal(await ctl.out("put", "color", "red"), "OK\n");
  for (const { endpoint } of cluster.members) {
    assert.equal(await kvorumctl(endpoint).out("get", "color"), "color\nred\n");
  }
  assert.equal(await ctl.out("del", "color"), "1\n");
  assert.equal(await ctl.out("get", "color"), "");
});

test("watch prints past events, and then new ones", async (t) => {
  await ctl.out("put", "jobs/1", "queued");
  const watch = runInBackground(ctl, "watch", "--prefix", "jobs/", "--rev=1");
  t.after(() => watch.interrupt());
  await waitFor(() => watch.output().includes("queued"), "the past event");
  await ctl.out("put", "unwatched", "value");
  await ctl.out("del", "jobs/1");
  await waitFor(() => watch.output().endsWith("\n\n"), "the new event");
  assert.equal(watch.output(), "PUT\njobs/1\nqueued\nDELETE\njobs/1\n\n");
});

test("a lease is renewed, and revoking it deletes its keys", async () => {
  const [, id = ""] = (await ctl.out("lease", "grant", "600")).split(" ");
  await ctl.out("put", "session", "open", `--lease=${id}`);
  assert.match(await ctl.out("lease", "keep-alive", "--once", id), /keepalived with TTL\(600\)/);
  assert.match(await ctl.out("lease", "timetolive", "--keys", id), /attached keys\(\[session\]\)/);
  await ctl.out("lease", "revoke", id);
  assert.equal(await ctl.out("get", "session"), "");
});

test("a restored snapshot has the data of the time when it was saved", async (t) => {
  const file = join(cluster.dir, "snapshot.db");
  await ctl.out("put", "saved", "before");
  await kvorumctl((await cluster.leader()).endpoint).out("snapshot", "save", file);
  await ctl.out("put", "saved", "after");

  const restored = await Cluster.create({ size: 1, kind: "kvorum" });
  t.after(() => restored.dispose());
  const flags = ["name", "data-dir", "initial-cluster", "initial-advertise-peer-urls"].map(
    (name) => `--${name}=${restored.member(0).flags[name]}`,
  );
  await ctl.out("snapshot", "restore", file, ...flags, ...engineFlags());
  await restored.startAll();
  assert.equal(await kvorumctl(restored.endpoints).out("get", "saved"), "saved\nbefore\n");
});

test("a member is removed, added as a learner and promoted, and then outlives the leader", async () => {
  await ctl.out("put", "kept", "value");
  const leader = await cluster.leader();
  const member = cluster.members.find((other) => other !== leader)!;
  // Membership changes are rejected until the voters have been connected for five seconds.
  const change = (...args: string[]): Promise<string> =>
    waitFor(() => kvorumctl(leader.endpoint).out("member", ...args), `member ${args[0]}`, {
      intervalMs: 500,
    });
  await member.stop();
  await change("remove", member.name);
  member.wipe();
  await change("add", member.name, "--learner", `--peer-urls=${member.peerUrl}`);
  member.flags["initial-cluster-state"] = "existing";
  await member.start();
  await change("promote", member.name);

  await leader.kill();
  const read = (): Promise<string> => kvorumctl(member.endpoint).out("get", "kept");
  assert.equal(await waitFor(read, "a new leader"), "kept\nvalue\n");
});
