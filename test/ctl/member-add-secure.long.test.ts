/** Follows the advice of `member add` on a cluster from `kvorum init`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { choosePorts, InitCluster, loopbackUrl } from "../harness/init-cluster.ts";
import { waitFor } from "../harness/wait-for.ts";

const wordsOf = (text: string, pattern: RegExp): string[] => {
  assert.match(text, pattern);
  return text.match(pattern)!.flatMap((line) => line.trim().split(" "));
};

test("the advice starts a second voter, which the quorum needs, and then a learner", async (t) => {
  const cluster = await InitCluster.start(t);
  const { host } = cluster;
  const [m2, m3] = [await choosePorts(), await choosePorts()];
  const add = (name: string, port: number, ...flags: string[]) =>
    host.run("kvorumctl", ["member", "add", name, `--peer-urls=${loopbackUrl(port)}`, ...flags]);

  assert.match((await add("m2", m2.peer, "--dry-run")).stderr, /member invite --name m2/);
  const plaintext = `member add m2 --learner --dry-run --peer-urls=http://127.0.0.1:${m2.peer}`;
  const advice = await host.run("kvorumctl", plaintext.split(" "));
  assert.match(advice.stderr, /--initial-advertise-peer-urls https:/);
  const voter = await add("m2", m2.peer);
  assert.match(voter.stdout, /^Member .*\n\n(?:ETCD_\w+=".*"\n){4}$/);
  const issue = wordsOf(voter.stderr, /cert issue-member .*/g);
  const issued = await host.ctl(...issue.map((word) => word.replace("DATA_DIR", host.dataDir)));
  const settings = [...voter.stdout.matchAll(/^ETCD_(\w+)="(.*)"/gm)].map(
    ([, name = "", value]) => `--${name.toLowerCase().replaceAll("_", "-")}=${value}`,
  );
  await cluster.startNew("m2", m2, [...wordsOf(issued, /^ +--.*/gm), ...settings]);
  assert.doesNotMatch((await add("m2", m2.peer, "--if-not-exists")).stderr, /certificate/);

  // The advice rests on the first member that responds, and m2 learns of the signers only after its start.
  const viaM2 = ["--learner", "--dry-run", `--endpoints=${loopbackUrl(m2.client)}`];
  const advises = async () => /member invite/.test((await add("m3", m3.peer, ...viaM2)).stderr);
  await waitFor(advises, "m2 to learn of the signers");
  const { stderr } = await add("m3", m3.peer, "--learner", "--if-not-exists");
  const line = await host.ctl(...wordsOf(stderr, /member invite .*/g));
  await cluster.startNew("m3", m3, [
    ...wordsOf(line, /--join .*/g),
    ...wordsOf(stderr, /--initial-advertise.*/g),
  ]);

  const shared = await host.run("kvorumctl", ["cert", "name", "add", "store.test"]);
  assert.equal(shared.code, 1);
  assert.match(shared.stderr, /m2 lacks the shared name store.test \(the cluster does not renew/);
});
