/** Tests contexts on a three-member cluster with mTLS and auth. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { after, test } from "node:test";
import { createSecureCluster } from "../harness/secure-cluster.ts";
import { ContextRunner, READ_ONLY } from "./context-runner.ts";

const { cluster, caFile, issue } = await createSecureCluster({
  size: 3,
  flags: { "bcrypt-cost": "4" },
});
after(() => cluster.dispose());
await cluster.startAll();

function tlsFlags(user: string): string {
  const { certFile, keyFile } = issue(user);
  return `--cacert=${caFile} --cert=${certFile} --key=${keyFile} --dial-timeout=20s`;
}

const endpointFlag = (index: number): string =>
  `--endpoints=https://${cluster.member(index).endpoint}`;
// The certificate matches no user, so permissions come only from the password.
const tls = tlsFlags("nobody");
const root = `${tls} --user=root:secret`;
for (const line of ["user add root:secret", "user grant-role root root", "auth enable"]) {
  await new ContextRunner().out(`${line} ${endpointFlag(0)} ${tls}`);
}

test("a read-only context without a saved password blocks writes to all members", async () => {
  const ctl = new ContextRunner();
  await ctl.useProd(`${endpointFlag(0)} ${tls} --user=root`);
  rmSync(`${ctl.file}.ids`);
  for (const index of [1, 2]) {
    await ctl.assertRejects(`put a 1 ${endpointFlag(index)} ${root}`, READ_ONLY);
  }
  const alias = endpointFlag(0).replace("127.0.0.1", "localhost");
  await ctl.assertRejects(`defrag --cluster ${alias} ${root}`, READ_ONLY);
  await ctl.out(`put a 1 ${endpointFlag(1)} ${root} --allow-changes`);
});

test("an explicit context works with any member of its cluster", async () => {
  const ctl = new ContextRunner();
  await ctl.useProd(`${endpointFlag(0)} ${root}`);
  await ctl.out(`context add admin ${endpointFlag(0)} ${root}`);
  await ctl.out(`put a 2 --context=admin ${endpointFlag(2)}`);
  await ctl.assertRejects(`put a 3 --context=prod ${endpointFlag(2)}`, READ_ONLY);
  assert.equal(await ctl.out(`get a --print-value-only --context=prod ${endpointFlag(1)}`), "2\n");
});

test("diff --against uses only the named context's user and certificates", async () => {
  const ctl = new ContextRunner();
  await ctl.out(`context add full ${endpointFlag(1)} ${root}`);
  await ctl.out(`context add no-user ${endpointFlag(1)} ${tls}`);
  await ctl.out(`context add no-certificate ${endpointFlag(1)} --cacert=${caFile}`);
  await ctl.out(`diff a --against full --exit-code ${endpointFlag(0)} ${tlsFlags("root")}`);
  await ctl.assertRejects(
    `diff a --against no-user ${endpointFlag(0)} ${root}`,
    /permission denied/,
  );
  await ctl.assertRejects(
    `diff a --against no-certificate ${endpointFlag(0)} ${root}`,
    /certificate/,
  );
});

test("writes to other members stay blocked while the context's endpoint is down", async () => {
  const [addedWhileUp, addedWhileDown] = [new ContextRunner(), new ContextRunner()];
  await addedWhileUp.useProd(`${endpointFlag(0)} ${tls}`);
  await cluster.member(0).stop();
  await addedWhileDown.useProd(`${endpointFlag(0)} ${tls}`);
  for (const ctl of [addedWhileUp, addedWhileDown]) {
    await ctl.assertRejects(`put a 4 ${endpointFlag(1)} ${root}`, READ_ONLY);
  }
});
