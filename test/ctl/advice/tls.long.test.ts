/** Follows the advice from an exposed plaintext cluster to mTLS, and that for a cluster's certificates. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { TestCa } from "../../../packages/server/src/transport/tls/testing/test-ca.ts";
import { Cluster } from "../../harness/cluster.ts";
import { Ctl, kvorumctl } from "../../harness/ctl.ts";
import { InitCluster } from "../../harness/init-cluster.ts";
import { follow as paste } from "../../harness/paste.ts";
import type { RunResult } from "../../harness/run-command.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { type Operator, startPlaintextCluster } from "../cluster-tls-fixture.ts";
import { findCommand, unwrap, WAIT, waitForFinding, waitUntilCleared } from "./operator.ts";

/** Resolves to the output of a command once it matches. */
function waitForOutput(run: () => Promise<RunResult>, pattern: RegExp): Promise<string> {
  const read = async (): Promise<string> => {
    const { stdout, stderr } = await run();
    assert.match(unwrap(stdout + stderr), pattern);
    return stdout;
  };
  return waitFor(read, String(pattern), WAIT);
}

/** Returns the arguments of a printed command, without what would run on another host. */
async function findArgs(output: string, start: string): Promise<string[]> {
  const words = await findCommand(output, `kvorumctl ${start}`);
  return words.slice(1, words.includes("--") ? words.indexOf("--") : undefined);
}

test("an exposed plaintext member is secured step by step", async (t) => {
  const { cluster, plain, admin, restart } = await startPlaintextCluster(t, 1);
  const { flags } = cluster.member(0);
  flags["listen-client-urls"] = flags["listen-client-urls"]!.replace("127.0.0.1", "0.0.0.0");
  await restart();
  await plain.out("put key value");
  const follow = async (operator: Operator, output: string, start: string, ...extra: string[]) =>
    operator.out((await findArgs(output, start)).join(" "), ...extra);
  const nextSteps = async (operator: Operator, command: string, finding: RegExp) =>
    follow(
      operator,
      await waitForOutput(() => operator.run(command), finding),
      "cluster tls status",
    );

  await follow(
    plain,
    await nextSteps(plain, "doctor", /exposed to all networks/),
    "cluster tls allow",
  );
  await restart();
  await follow(plain, await nextSteps(plain, "status", /not yet required/), "member update");
  const last = await nextSteps(admin, "status", /not yet required/);
  await follow(admin, last, "cluster tls require", "--observe=0");
  await restart();
  const { stdout } = await admin.run("doctor -o json");
  assert.doesNotMatch(stdout, /"check": ?"(access|tls-mode)"/);
  assert.match(await admin.out("status"), /All is well/);
  assert.equal(await admin.out("get key"), "key\nvalue\n");
  assert.notEqual((await plain.run("get key --command-timeout=1s")).code, 0);
});

test("an exposed TLS port gets authentication, and its expiring certificate a new file", async (t) => {
  const cluster = await Cluster.create({ size: 1, kind: "kvorum" });
  t.after(() => cluster.dispose());
  const [member, ca] = [cluster.member(0), new TestCa()];
  const { certFile, keyFile } = ca.issueFiles(cluster.dir, "server", { days: 5 });
  const url = member.clientUrl.replace("http:", "https:");
  Object.assign(member.flags, {
    "listen-client-urls": url.replace("127.0.0.1", "0.0.0.0"),
    "advertise-client-urls": url,
    "cert-file": certFile,
    "key-file": keyFile,
  });
  await cluster.startAll();
  const base = kvorumctl(url);
  const withFlags = (...flags: string[]) =>
    new Ctl("kvorumctl", [...base.command, `--cacert=${ca.writeFile(cluster.dir)}`, ...flags], url);
  const ctl = withFlags();
  await ctl.out("put", "key", "value");

  await waitForFinding(ctl, /expires in \d days replace the file/);
  ca.issueFiles(cluster.dir, "server", { days: 90 });
  await waitUntilCleared(ctl, "certificates");

  const advice = await waitForFinding(ctl, /exposed to all networks with no auth/, "doctor");
  await paste(advice, "user add root", { input: "pw\npw\n" });
  await paste(advice, "auth enable");
  const root = withFlags("--user=root:pw");
  await waitUntilCleared(root, "access");
  assert.equal(await root.out("get", "key"), "key\nvalue\n");
  assert.notEqual((await ctl.run(["get", "key"])).code, 0);
});

test("a cluster from init renews its clients and replaces its CA as advised", async (t) => {
  const cluster = await InitCluster.start(t);
  const { host } = cluster;
  await host.out("put", "key", "value");
  const waitForStatus = (pattern: RegExp) =>
    waitForOutput(() => host.run("kvorumctl", ["status"]), pattern);
  const follow = async (output: string, start: string, ...extra: string[]) =>
    host.out(...(await findArgs(output, start)), ...extra);
  const assertWell = async (): Promise<void> => {
    await waitForStatus(/All is well/);
    assert.equal(await host.out("get", "key"), "key\nvalue\n");
  };
  const rotate = async (advice: string): Promise<void> => {
    await follow(advice, "cert rotate-ca");
    const next = await waitForStatus(/a CA rotation is unfinished/);
    await follow(next.replace("USER", "root"), "cert issue", "--force");
    await follow(next, "cert rotate-ca --finish");
    await assertWell();
  };

  await t.test("the caller's certificate expires soon", async () => {
    await host.out("cert", "issue", "--update-context", "--ttl=20s");
    const advice = await waitForStatus(/your client certificate \(root\) expires/);
    await follow(advice, "cert issue", "--update-context");
    await assertWell();
  });

  await t.test("a removed member held the CA key", async () => {
    await cluster.invite("m2");
    await host.out("cert", "add-signer", "m2");
    await waitFor(() => host.out("member", "remove", "m2"), "the removal", WAIT);
    await rotate(await waitForStatus(/the removed member m2/));
  });

  await t.test("the CA key is lost", async () => {
    await cluster.members.get("m1")!.stop();
    rmSync(join(host.dataDir, "joined/authority-key-file.pem"));
    await cluster.restart("m1");
    await rotate(await waitForStatus(/no running signer/));
  });
});
