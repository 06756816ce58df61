/** Tests `kvorumctl status` against real members that are healthy, stopped or hung. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";

const cluster = await startCluster({ after }, { size: 3 });
await cluster.leader();
// `status` discovers the other members from one endpoint.
const ctl = kvorumctl(cluster.member(0).endpoint);

const VERDICT =
  cluster.kind === "etcd"
    ? [
        "No problems found, but not everything was checked.",
        "Not checked on m0, m1, m2 (only closed connections are reported): links",
        "Not checked on m0, m1, m2 (no test of its disk and files is reported): faults",
      ]
    : ["All is well."];

/** Masks the values that vary between runs. */
const maskVolatile = (text: string): string =>
  text
    .replaceAll(/(?:kvorum|etcd) \d+\.\d+\.\d+/g, "RELEASE")
    .replaceAll(/[\d.]+ k?B/g, "SIZE")
    .replaceAll(/(?:\b\d+[smh]|now) +(?:leveldb|rocksdb|-)$/gm, "AGE  ENGINE")
    .replaceAll(/leader|follower/g, "ROLE")
    .replaceAll(/ {2,}/g, "  ");

test("a healthy cluster is shown as a table of its members", async () => {
  const result = await ctl.run(["status"]);
  assert.equal(
    maskVolatile(result.stdout),
    [
      "MEMBER  ROLE  HEALTH  BEHIND  SIZE  VERSION  UP  ENGINE",
      ...["m0", "m1", "m2"].map((name) => `${name}  ROLE  ok  0  SIZE  RELEASE  AGE  ENGINE`),
      "",
      "The cluster tolerates 1 failure now.",
      ...VERDICT,
      "",
    ].join("\n"),
  );
  assert.deepEqual([result.code, result.stderr], [0, ""]);
});

test("a stopped member is shown with a suggested next step", async (t) => {
  const stopped = cluster.member(2);
  await stopped.stop();
  t.after(() => stopped.start());
  await cluster.leader();
  const result = await ctl.run(["status"]);
  assert.match(result.stdout, /^m2 +- +down +- +- +- +- +-$/m);
  assert.match(result.stdout, /^The cluster tolerates no failure now\.$/m);
  assert.match(result.stdout, /^m2: down: connection refused[^]*if one more\n? +fails/m);
  assert.match(result.stdout, /^ {4}on its host: systemctl restart \w+$/m);
  assert.deepEqual([result.code, result.stderr], [7, ""]);
  assert.ok(result.stdout.split("\n").every((line) => line.length <= 80));
  const json = await ctl.run(["status", "-w", "json"]);
  const { healthy, members } = JSON.parse(json.stdout) as {
    healthy: boolean;
    members: { name: string; health: string }[];
  };
  assert.equal(healthy, false);
  assert.equal(members.find(({ name }) => name === "m2")?.health, "down");
});

test("--watch shows a change and exits on q", async (t) => {
  const [node = "", ...program] = ctl.command;
  const args = [...program, `--endpoints=${ctl.endpoints}`, "status", "--watch"];
  const child = startCommand(node, args, { pty: true, env: minimalEnv({ TERM: "xterm" }) });
  let screen = "";
  child.stdout?.on("data", (chunk: Buffer) => (screen += chunk.toString()));
  await waitFor(() => screen.includes(VERDICT[0]!), "the healthy cluster");
  await cluster.member(1).stop();
  t.after(() => cluster.member(1).start());
  await waitFor(() => /m1: down: [^]*\(since/.test(screen), "the stopped member");
  const closed = new Promise((resolve) => child.once("close", resolve));
  child.stdin?.write("q");
  assert.equal(await closed, 0);
});

test("--watch without a terminal prints a hint", async () => {
  const result = await ctl.run(["status", "--watch"]);
  assert.deepEqual([result.code, result.stdout], [4, ""]);
  assert.match(
    result.stderr,
    /^Error: status --watch requires a terminal, but .* is not one; .*\n$/,
  );
});
