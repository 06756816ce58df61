/** Checks that Kvorum voters refuse the requests and releases that would harm etcd members. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openCtl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { findSkipReason, withCluster } from "./mixed-cluster.ts";

test(
  "a Kvorum leader sends etcd 3.5 nothing that it lacks",
  { skip: await findSkipReason("3.5") },
  () =>
    withCluster({ version: "3.5" }, async (mixed) => {
      const [kvorum, etcd, third] = mixed.members as [Member, Member, Member];
      await mixed.adopt(kvorum);
      await mixed.moveLeader(kvorum);
      const ctl = mixed.ctl(kvorum);
      await ctl.out("put", "key", "value");
      for (const [line, reason] of [
        ["config set max-txn-ops 200", /migrate finalize/],
        ["member invite", /migrate finalize/],
        ["member add replica --read-replica --peer-urls=http://127.0.0.1:1", /migrate finalize/],
        ["history purge key --exact --yes", /migrate finalize/],
        ["protect set /app/", /migrate finalize/],
        ["migrate finalize --yes", /still runs etcd.*nothing was changed/],
      ] as const) {
        const { code, stderr } = await ctl.run(line.split(" "));
        assert.notEqual(code, 0, line);
        assert.match(stderr, reason, line);
      }
      const odd = { peerURLs: ["http://[10.0.0.4]:2380"], isLearner: true };
      await waitFor(
        () =>
          assert
            .rejects(mixed.client(kvorum).cluster.memberAdd(odd), /etcd may not accept/)
            .then(() => true),
        "the refusal",
      );

      const etcdctl = await openCtl("etcdctl", mixed.cluster.endpoints);
      assert.ok(etcdctl.skip === false);
      await etcdctl.ctl.out("endpoint", "health", "--cluster");
      await ctl.out("status");
      assert.match(
        (await ctl.run(["doctor"])).stdout,
        /the migration from etcd has not been finalized/,
      );
      assert.match(
        await (await fetch(`${etcd.clientUrl}/version`)).text(),
        /"etcdcluster":"3\.5\.0"/,
      );

      // etcd shuts down when a peer answers with 403 or 410.
      const removedId = await mixed.idOf(third);
      await mixed.replace(third, "etcd");
      const [clusterId, id] = [
        (await mixed.status(etcd)).header!.clusterId,
        await mixed.idOf(kvorum),
      ];
      const ids = { "x-server-from": removedId, "x-etcd-cluster-id": clusterId, "x-raft-to": id };
      const headers = {
        ...Object.fromEntries(
          Object.entries(ids).map(([name, value]) => [name, value.toString(16)]),
        ),
        "x-server-version": "3.5.37",
      };
      for (const [method, path] of [
        ["GET", `/raft/stream/message/${removedId.toString(16)}`],
        ["POST", "/raft"],
        ["POST", "/raft/snapshot"],
      ] as const) {
        assert.equal((await fetch(kvorum.peerUrl + path, { method, headers })).status, 404, path);
      }
      await mixed.checkHashes();
    }),
);
