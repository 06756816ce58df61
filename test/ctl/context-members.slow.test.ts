/** A context that lists one member follows its cluster. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { ContextRunner } from "./context-runner.ts";
import { startRecordingRelay } from "./recording-relay.ts";

const cluster = await Cluster.start({ size: 3, flags: { "strict-reconfig-check": "false" } });
after(() => cluster.dispose());
const [first, second] = [cluster.member(0), cluster.member(1)];
const ctl = new ContextRunner();
await ctl.use("own", `--endpoints=${first.endpoint}`);
const saved = readFileSync(ctl.file, "utf8");

test("concurrent commands learn the members, and leave the contexts file alone", async () => {
  await Promise.all([1, 2, 3, 4].map((n) => ctl.out(`put a ${n}`)));
  assert.ok((await ctl.out("context show")).includes(second.clientUrl));
  assert.equal(readFileSync(ctl.file, "utf8"), saved);
});

test("a command for one member reaches only that one", async () => {
  for (const line of ["defrag", "endpoint status", "endpoint hashkv"]) {
    assert.deepEqual((await ctl.out(line)).match(/127.0.0.1:\d+/g), [first.endpoint]);
  }
});

test("a snapshot comes from the context's own member, even if that leads", async () => {
  for (const { endpoint } of cluster.members) {
    const own = new ContextRunner();
    await own.use("own", `--endpoints=${endpoint}`);
    await own.out("get a");
    const { code, stderr } = await own.run(
      `snapshot save ${makeTempDir("snapshots")}/ --require-quorum`,
    );
    assert.equal(code, 0, stderr);
    assert.deepEqual([...new Set(stderr.match(/127.0.0.1:\d+/g))], [endpoint]);
  }
});

test("a removal updates the contexts that can learn, and names the others", async (t) => {
  const other = new ContextRunner();
  const tunnel = await startRecordingRelay(t, first.clientPort);
  await other.out(`context add unused --endpoints=${first.endpoint}`);
  await other.use("tunnel", `--endpoints=${tunnel.endpoint}`);
  const { code, stderr } = await other.run(`member remove ${first.name}`);
  assert.equal(code, 0, stderr);
  assert.deepEqual(stderr.match(/context \w+ reached the removed member/g), [
    "context tunnel reached the removed member",
  ]);
  await first.exited();
  assert.doesNotMatch(await other.out("context show"), /members/);
  await other.out("put a 5 --context=unused");
});

test("commands outlive a member that was removed from another host", async () => {
  for (const flags of ["", " --require-quorum"]) {
    const { code, stderr } = await ctl.run(`snapshot save ${makeTempDir("snapshots")}/${flags}`);
    assert.equal(code, 0, stderr);
  }
  await ctl.out("put a 6");
  assert.ok(!(await ctl.run("status")).stdout.includes(first.endpoint));
  const quick = "--command-timeout=300ms";
  await ctl.assertRejects(`get a --consistency=s ${quick}`, /no member advertises/);
  await ctl.assertRejects(`get a --endpoints=${first.endpoint} ${quick}`, /deadline exceeded/);
});
