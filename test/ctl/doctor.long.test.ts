/** Tests `kvorumctl doctor` against real three-member clusters that are healthy or have a single fault. */
import assert from "node:assert/strict";
import { connect } from "node:http2";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { WatchCreateRequest, WatchRequest } from "@kvorum/proto";
import { startCluster } from "../client/connect.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import type { ServerKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { faultFlag, listFindings, getDoctorReport, restartWith } from "./doctor-helpers.ts";

const tools = await goTools("etcd");

/** The output for a healthy cluster shortly after startup, by server kind. */
const HEALTHY: Readonly<Record<ServerKind, string>> = {
  kvorum:
    "All is well.\nNot checked on m0, m1, m2 (available six hours after the member starts): growth\n",
  etcd: "No problems found, but not everything was checked.\nNot checked on m0, m1, m2 (only closed connections are reported): links\nNot checked on m0, m1, m2 (no test of its disk and files is reported): faults\nNot checked on m0, m1, m2 (not in the metrics): damage, growth, memory\n",
};

for (const kind of ["kvorum", "etcd"] as const) {
  describe(kind, { skip: kind === "etcd" && tools.skip }, () => {
    let cluster: Cluster;
    before(async () => {
      cluster = await Cluster.start({ size: 3, kind });
      await cluster.leader();
    });
    after(() => cluster.dispose());
    /** Doctor discovers the other members from one endpoint. */
    const runDoctor = () => listFindings(cluster.member(0).endpoint);

    test("a healthy cluster has no findings", async () => {
      const { stdout, stderr, code } = await waitFor(async () => {
        const result = await kvorumctl(cluster.member(0).endpoint).run(["doctor"]);
        return result.stdout.includes("too few round trips") ? undefined : result;
      }, "the round trips to be measured");
      const [verdict] = stdout.split("Round trips: ");
      assert.deepEqual([verdict, stderr, code], [HEALTHY[kind], "", 0]);
    });

    test("doctor reports a member that is down", async (t) => {
      await cluster.member(2).stop();
      t.after(() => cluster.member(2).start());
      assert.deepEqual(await runDoctor(), ["m2 down"]);
    });

    // Only the long tier repeats the other findings on etcd.
    if (kind === "etcd" && process.env["KVORUM_TEST_LONG"] === undefined) return;

    test("doctor reports a member with a different quota", async (t) => {
      t.after(
        await restartWith(cluster, cluster.member(2), { "quota-backend-bytes": "1000000000" }),
      );
      const { findings } = await getDoctorReport(cluster.endpoints);
      assert.deepEqual(
        findings.map(({ problem }) => problem),
        ["--quota-backend-bytes differs between members: 2147483648 (m0, m1), 1000000000 (m2)"],
      );
    });

    test("doctor reports a low file descriptor limit", async (t) => {
      const limited = ["sh", "-c", 'ulimit -n 400; exec "$0" "$@"', ...cluster.member(2).command];
      t.after(await restartWith(cluster, cluster.member(2), {}, limited));
      assert.deepEqual(await runDoctor(), ["m2 files"]);
    });

    test("doctor reports a listener on all interfaces without TLS or auth", async (t) => {
      const wildcardUrl = `http://0.0.0.0:${cluster.member(2).clientPort}`;
      t.after(await restartWith(cluster, cluster.member(2), { "listen-client-urls": wildcardUrl }));
      assert.deepEqual(await runDoctor(), ["m2 access"]);
      assert.deepEqual(await listFindings(cluster.endpoints, ["--skip=access"]), []);
    });

    test("doctor reports a watcher that does not read its events", async (t) => {
      const session = connect(cluster.member(0).clientUrl);
      t.after(() => session.destroy());
      const stream = session.request({
        ":method": "POST",
        ":path": "/etcdserverpb.Watch/Watch",
        "content-type": "application/grpc",
        te: "trailers",
      });
      const createRequest = WatchCreateRequest.create({ key: Buffer.from("watched") });
      const message = WatchRequest.encode(WatchRequest.create({ createRequest }));
      const frameHeader = Buffer.alloc(5);
      frameHeader.writeUInt32BE(message.length, 1);
      stream.write(Buffer.concat([frameHeader, message]));
      stream.pause();
      // etcd buffers more than 100 responses for a watcher before it counts it as slow.
      const value = "x".repeat(20_000);
      const client = cluster.clientOf(cluster.member(0));
      for (let i = 0; i < 300; i++) await client.put("watched").value(value);
      assert.deepEqual(await runDoctor(), ["m0 watchers"]);
    });

    test("doctor reports unused leases", async (t) => {
      const { leaseClient } = cluster.clientOf(cluster.member(0));
      const ids: string[] = [];
      t.after(async () => {
        for (const ID of ids) await leaseClient.leaseRevoke({ ID });
      });
      while (ids.length < 1000) {
        const grants = Array.from({ length: 50 }, () => leaseClient.leaseGrant({ TTL: 600 }));
        for (const { ID } of await Promise.all(grants)) ids.push(ID);
      }
      assert.deepEqual(await runDoctor(), ["cluster leases"]);
    });

    test("doctor reports a learner that was never promoted", async () => {
      const learner = await cluster.newMember("m3");
      const client = cluster.clientOf(cluster.member(0));
      await client.cluster.memberAdd({ peerURLs: [learner.peerUrl], isLearner: true });
      const others = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`);
      learner.flags["initial-cluster"] = others.join(",");
      learner.flags["initial-cluster-state"] = "existing";
      await learner.start();
      await waitFor(
        async () => (await runDoctor()).join() === "m3 learners",
        "the learner to catch up",
      );
    });
  });
}

describe("with host faults", () => {
  let cluster: Cluster;
  before(async () => {
    cluster = await Cluster.start({ size: 3, kind: "kvorum" });
    await cluster.leader();
  });
  after(() => cluster.dispose());

  test("doctor reports a clock that is ahead", async (t) => {
    const member = cluster.member(2);
    const [node = "", ...rest] = member.command;
    const command = [node, faultFlag("fast-clock.mjs"), ...rest];
    member.env["CLOCK_AHEAD_DAYS"] = "0.01";
    t.after(await restartWith(cluster, member, {}, command));
    const { findings } = await getDoctorReport(cluster.endpoints);
    assert.match(findings.map(({ problem }) => problem).join(), /^its clock is about 86\d s ahead/);
  });

  test("doctor reports a slow disk", async (t) => {
    // Use a single member, which cannot respond until its own disk write completes.
    const singleMember = await startCluster(t, { size: 1, kind: "kvorum" });
    const member = singleMember.member(0);
    const [node = "", ...rest] = member.command;
    await restartWith(singleMember, member, {}, [node, faultFlag("slow-disk.mjs"), ...rest]);
    for (let i = 0; i < 12; i++) await singleMember.clientOf(member).put("a").value("b");
    assert.deepEqual(await listFindings(singleMember.endpoints), ["m0 disk"]);
  });

  test("doctor reports that the last backup is more than a week old", async () => {
    const env = {
      NODE_OPTIONS: faultFlag("fast-clock.mjs"),
      CLOCK_AHEAD_DAYS: "8",
    };
    const first = await getDoctorReport(cluster.endpoints, [], { env });
    assert.deepEqual(
      first.findings.map(({ check }) => check),
      ["backups"],
    );
    const saveStartMs = Math.floor(Date.now() / 1000) * 1000;
    const memberCtl = kvorumctl(cluster.member(1).endpoint);
    await memberCtl.out("snapshot", "save", join(cluster.dir, "backup.db"));
    const second = await getDoctorReport(cluster.endpoints, [], { env });
    assert.ok(Date.parse(second.findings[0]?.since ?? "") >= saveStartMs);
  });
});
