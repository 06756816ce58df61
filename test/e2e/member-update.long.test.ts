/** Changes of peer URLs with `cluster roll`, with TLS, over slow links, and beside the last release. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { findCommand, WAIT, waitForFinding } from "../ctl/advice/operator.ts";
import { newUrl, peerUrlFlags, toHttps } from "../diff/runbooks/runbook.ts";
import { ClusterCertificates } from "../harness/cluster-certificates.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { startLinkRelay } from "../harness/link-relay.ts";
import type { Member } from "../harness/member.ts";
import { startRestartService } from "../harness/restart-service.ts";
import { runCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Writer } from "../harness/writer.ts";
import { releasedBuild } from "../upgrade/released-build.ts";
import { LAST_RELEASE } from "../upgrade/releases.ts";

async function start(t: TestContext, flags: Record<string, string> = {}) {
  const cluster = await Cluster.start({ size: 3, kind: "kvorum", flags });
  t.after(() => cluster.dispose());
  const ctl = kvorumctl(cluster.endpoints);
  const certificates = new ClusterCertificates(cluster.dir);
  const tls = Object.entries(certificates.memberFlags(certificates.root));
  return {
    cluster,
    ctl,
    peerTls: Object.fromEntries(tls.filter(([flag]) => flag.startsWith("peer-"))),
    update: ({ name }: Member, url: string) =>
      ctl.out("member", "update", name, `--peer-urls=${url}`),
    waitUntilHealthy: () => waitFor(() => ctl.out("status"), "a healthy cluster", WAIT),
  };
}

async function restart(member: Member, flags: object): Promise<void> {
  await member.stop();
  Object.assign(member.flags, flags);
  member.spawn();
}

test("a roll completes the updates, and a dry run accepts each member's new flags", async (t) => {
  const { cluster, ctl, peerTls, update, waitUntilHealthy } = await start(t);
  for (const member of cluster.members) await restart(member, peerTls);
  await waitUntilHealthy();
  for (const member of cluster.members) await update(member, toHttps(member.peerUrl));
  const service = await startRestartService(async (name) => {
    const member = cluster.members.find((one) => one.name === name)!;
    Object.assign(member.flags, peerUrlFlags(toHttps(member.peerUrl)));
    const [program = "", ...args] = member.argv;
    const { code, stdout, stderr } = await runCommand(program, [...args, "--dry-run"]);
    assert.equal(code, 0, stdout + stderr);
    await restart(member, {});
  });
  t.after(service.close);
  const { code, stderr } = await ctl.run(
    ["cluster", "roll", "--settle=1s", ...service.command],
    WAIT,
  );
  assert.deepEqual(service.errors, []);
  assert.equal(code, 0, stderr);
  await waitUntilHealthy();
});

test("after the updates, a rescue still finds the running members, and a removed member still exits", async (t) => {
  const { cluster, ctl, update } = await start(t);
  const member = cluster.member(2);
  for (const other of cluster.members) await update(other, await newUrl());
  await member.stop();
  const rescue = await ctl.run(["cluster", "rescue", member.dataDir, "--yes"]);
  assert.match(rescue.stderr, /the cluster still has a quorum/);
  const [program = "", ...args] = member.argv;
  assert.match(
    (await runCommand(program, [...args, "--force-new-cluster"])).stderr,
    /still responding/,
  );
  await waitFor(() => ctl.out("member", "remove", member.name), "the removal");
  member.spawn();
  await member.exited(WAIT.timeoutMs);
  assert.ok(member.hasLogged("removed"), member.logTail());
});

test("with --auto-join, a member replaces its lost disk between the updates and the restarts", async (t) => {
  const { cluster, update } = await start(t, { "auto-join": "true" });
  const lost = cluster.member(2);
  for (const member of cluster.members.slice(0, 2)) await update(member, await newUrl());
  await lost.kill();
  lost.wipe();
  lost.spawn();
  await lost.ready(WAIT.timeoutMs);
  assert.equal(await waitFor(() => kvorumctl(lost.endpoint).out("put", "a", "b"), "a put"), "OK\n");
});

test("no second member may stop while the first is alone with TLS", async (t) => {
  const { cluster, ctl, peerTls, update } = await start(t);
  for (const member of cluster.members) await update(member, toHttps(member.peerUrl));
  const first = cluster.member(0);
  await restart(first, { ...peerTls, ...peerUrlFlags(toHttps(first.peerUrl)) });
  const output = await waitForFinding(ctl, /m1: cannot send to m0/);
  assert.doesNotMatch(output, /member replace|rescue/);
  assert.match((await ctl.run(["member", "ok-to-stop", "m1"])).stdout, /quorum requires 2/);
  await ctl.out("member", "ok-to-stop", "m0", "--wait");
});

test("after the flags have changed the scheme, the advised move restores the quorum", async (t) => {
  const { cluster, ctl, peerTls, waitUntilHealthy } = await start(t);
  for (const scheme of ["https", "http"]) {
    await Promise.all(cluster.members.map((member) => member.kill()));
    for (const member of cluster.members) {
      Object.assign(
        member.flags,
        peerTls,
        peerUrlFlags(`${scheme}://127.0.0.1:${member.peerPort}`),
      );
      member.spawn();
    }
    // A member appears by its ID if the kill came before the commit of its name was durable.
    const output = await waitForFinding(ctl, /member move (?:\w+=\S+:\d+ ){3}/);
    const [, ...args] = await findCommand(output, "kvorumctl member move");
    for (const { dataDir } of cluster.members)
      await ctl.out(...args.map((word) => (word === "DIR" ? dataDir : word)));
    await waitUntilHealthy();
    assert.equal(
      (await ctl.out("member", "list")).match(new RegExp(`m\\d, ${scheme}:`, "g"))?.length,
      3,
    );
  }
});

test("no write fails while slow links are replaced by others", async (t) => {
  const { cluster, update, waitUntilHealthy } = await start(t);
  const writer = Writer.to(cluster, {
    concurrency: 20,
    intervalMs: 20,
    isStrict: true,
    timeoutMs: 30_000,
  });
  try {
    for (const member of [...cluster.members, ...cluster.members]) {
      const relay = await startLinkRelay(
        { host: "127.0.0.1", port: member.peerPort },
        { roundTripMs: 300 },
      );
      t.after(() => relay.close());
      await update(member, `http://127.0.0.1:${relay.port}`);
      await waitUntilHealthy();
      await writer.waitForPuts(40);
    }
    await writer.verify();
  } finally {
    await writer.stop();
  }
});

test("beside the last release, each member is updated and restarted in turn", async (t) => {
  const build = await releasedBuild(LAST_RELEASE);
  if (build.skip !== false) return t.skip(build.skip);
  const cluster = await Cluster.create({ size: 3, kind: "kvorum" });
  t.after(() => cluster.dispose());
  cluster.member(1).command = build.command;
  await cluster.startAll();
  for (const member of cluster.members) {
    const url = await newUrl();
    const ctl = kvorumctl(cluster.members.find((other) => other !== member)!.endpoint);
    await waitFor(
      () => ctl.out("member", "update", member.name, `--peer-urls=${url}`),
      "the update",
    );
    await restart(member, peerUrlFlags(url));
    await member.ready();
    assert.equal(await kvorumctl(member.endpoint).out("put", "key", url), "OK\n");
  }
});
