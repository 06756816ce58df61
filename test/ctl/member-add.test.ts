/** `member add` asks for confirmation on a terminal if the new voter would be needed for quorum. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../client/connect.ts";
import { runCommand, startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

const SIZED_SHELL = 'stty rows 24 cols 100; exec "$0" "$@"';

test("adding a second voter prompts on a terminal, but not in a script", async (t) => {
  const cluster = await startCluster(t, { size: 1 });
  const endpointsFlag = `--endpoints=${cluster.endpoints}`;
  const add = [
    ...launcher("kvorumctl"),
    endpointsFlag,
    "member",
    "add",
    "m1",
    "--peer-urls=http://127.0.0.1:1",
  ];
  const child = startCommand("sh", ["-c", SIZED_SHELL, ...add], { pty: true });
  let output = "";
  child.stdout?.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const closed = new Promise((resolve) => child.once("close", resolve));
  await waitFor(() => output.includes("[y/N]"), "the prompt");
  assert.match(
    output,
    /^Until m1 starts, the cluster is unavailable: quorum requires 2 of 2 members\.\r\n.*--learner/,
  );
  child.stdin?.write("n\n");
  assert.equal(await closed, 5);
  assert.equal(
    (await cluster.clientOf(cluster.member(0)).cluster.memberList({})).members.length,
    1,
  );
  const [program = "", ...args] = add;
  const script = await runCommand(program, args);
  assert.match(script.stdout, /^Member +\w+ added to cluster/);
  assert.equal(script.code, 0);
  assert.match(script.stderr, /^Warning: the cluster will be unavailable: .*\n$/);
});

test("-y skips the prompt and its advice, but not the warning", async (t) => {
  const { endpoints } = await startCluster(t, { size: 1 });
  const add = `--endpoints=${endpoints} member add m1 --peer-urls=http://127.0.0.1:1 -y`.split(" ");
  const args = ["-c", SIZED_SHELL, ...launcher("kvorumctl"), ...add];
  const { code, stdout } = await runCommand("sh", args, { pty: true });
  assert.equal(code, 0, stdout);
  assert.match(stdout, /the cluster will be unavailable/);
  assert.doesNotMatch(stdout, /prompt|\[y\/N\]/);
});
