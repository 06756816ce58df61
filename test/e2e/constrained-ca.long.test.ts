/** Clusters whose CA has name constraints, as Go's verifier in etcdctl sees them. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  TestCa,
  type TestConstraints,
} from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { goTools } from "../harness/go-tools.ts";
import { InitHost } from "../harness/init-host.ts";
import { runCommand, type RunResult } from "../harness/run-command.ts";
import { ManagedCluster } from "./managed-cluster.ts";

const tools = await goTools("etcdctl");
const LOCAL: TestConstraints = {
  permitted: [{ dNSName: "localhost" }, { iPAddress: "127.0.0.0/8" }],
};

/** Returns init's flags for an intermediate CA. Either it or its root has the constraints. With `self`, it has no root. */
function caFlags(
  constraints: TestConstraints,
  holder: "root" | "intermediate" | "self" = "intermediate",
): string[] {
  const root = new TestCa("root CA", undefined, holder === "root" ? constraints : undefined);
  const ca = new TestCa(
    "team CA",
    holder === "self" ? undefined : root,
    holder === "root" ? undefined : constraints,
  );
  const dir = makeTempDir("ca");
  writeFileSync(join(dir, "ca.pem"), ca.cert + root.cert);
  writeFileSync(join(dir, "key.pem"), ca.key, { mode: 0o600 });
  return [`--ca-file=${dir}/ca.pem`, `--ca-key-file=${dir}/key.pem`];
}

function etcdctl(dir: string, endpoint: string, user = "root"): Promise<RunResult> {
  assert.ok(tools.skip === false);
  const tls = ["--cacert=ca.pem", `--cert=${user}.pem`, `--key=${user}-key.pem`];
  return runCommand(tools.path.etcdctl, [`--endpoints=${endpoint}`, ...tls, "put", "a", "1"], {
    cwd: dir,
  });
}

const CASES = [
  ["DNS and IP ranges", LOCAL, "intermediate"],
  ["a constrained root", LOCAL, "root"],
  ["a URI domain", { permitted: [{ uniformResourceIdentifier: ".corp.test" }] }, "intermediate"],
  [
    "only exclusions",
    { excluded: [{ dNSName: "corp.test" }, { iPAddress: "10.0.0.0/8" }] },
    "root",
  ],
] as const;

for (const [title, constraints, holder] of CASES) {
  test(`etcdctl connects under a CA with ${title}`, { skip: tools.skip }, async () => {
    const host = await InitHost.create();
    const init = await host.init(...caFlags(constraints, holder));
    assert.equal(init.code, 0, init.stderr);
    await host.withMember([`--config-file=${host.configFile}`], async () => {
      await host.ctl("cert", "issue", "--update-context");
      const result = await etcdctl(
        join(host.dir, "home/kvorum"),
        `https://127.0.0.1:${host.clientPort}`,
      );
      assert.equal(result.code, 0, result.stderr);
      assert.doesNotMatch((await host.run("kvorumctl", ["doctor"])).stdout, /Go clients/);
    });
  });
}

test("members join under a constrained intermediate CA", { skip: tools.skip }, async (t) => {
  const cluster = await ManagedCluster.start({ initFlags: caFlags(LOCAL) });
  t.after(() => cluster.stop());
  const result = await etcdctl(join(cluster.dir, "kvorum"), cluster.urls.get("m3")!);
  assert.equal(result.code, 0, result.stderr);
});
