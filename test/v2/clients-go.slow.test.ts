/** Runs a session with the Go v2 client, `go.etcd.io/etcd/client/v2`. The Go program checks the responses itself. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";
import { startV2Cluster } from "../harness/v2-cluster.ts";

const tools = await goTools("v2session");

test("the Go client works with a three-member cluster", { skip: tools.skip }, async (t) => {
  assert.ok(tools.skip === false);
  const cluster = await startV2Cluster(3);
  t.after(() => cluster.dispose());
  const endpoints = cluster.members.map(({ clientUrl }) => clientUrl).join(",");
  const options = { timeoutMs: 70_000 };
  const { code, stderr } = await runCommand(
    tools.path.v2session,
    ["-endpoints", endpoints],
    options,
  );
  assert.equal(code, 0, stderr);
});
