/** A Go program built on etcd's stubs contends for locks and elections through all members at once. */
import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";

const tools = await goTools("services");

describe("the Lock and Election services", { skip: tools.skip }, () => {
  test("admit one client at a time, in order, and report every leader", async () => {
    if (tools.skip !== false) return;
    const cluster = await Cluster.start({ size: 3 });
    after(() => cluster.dispose());
    const args = ["-endpoints", cluster.endpoints];
    const { code, stderr } = await runCommand(tools.path.services, args, { timeoutMs: 100_000 });
    assert.equal(code, 0, stderr);
  });
});
