/** One endpoint leads to three members, and the one that is sending a snapshot fails. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { test } from "node:test";
import { runInBackground } from "../ctl/background.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Scene } from "./scene.ts";
import { findSkipReason } from "./topologies.ts";

/** The file exceeds the client's flow control window, so the member cannot have sent all of it when it fails. */
const MEGABYTES = 10;

for (const topology of ["one name", "a TCP balancer", "one HAProxy"] as const) {
  for (const state of ["dead", "frozen"] as const) {
    test(`a download through ${topology} starts again if its member is ${state}`, async (t) => {
      const reason = await findSkipReason(topology);
      if (reason !== false) return t.skip(reason);
      const scene = await Scene.start(t, "certificate");
      const { admin, cluster } = scene;
      let revision = 0;
      for (let i = 0; i < MEGABYTES; i++) {
        const request = { key: `large/${i}`, value: randomBytes(1_000_000) };
        revision = (await admin.kv.put(request)).header!.revision;
      }
      await scene.useTopology(topology, cluster.member(0));
      const [ctl, file] = [scene.ctl(cluster.member(0)), join(cluster.dir, "backup.db")];

      scene.limitClientTraffic(2_000_000);
      const save = runInBackground(ctl, "snapshot", "save", file, "--require-quorum");
      t.after(() => save.interrupt("SIGKILL"));
      await waitFor(() => save.errors().includes("fetching snapshot"), "the first chunk");
      const sender = await waitFor(
        () => cluster.members.find((member) => member.hasLogged("sending database snapshot")),
        "a member to report the download",
      );
      await (state === "dead" ? sender.kill() : sender.pause());
      scene.limitClientTraffic(Infinity);

      assert.equal(await save.exited, 0, save.errors());
      const status = JSON.parse(await ctl.out("snapshot", "status", file, "-ojson"));
      assert.deepEqual([status.revision, status.confirmed], [revision, true]);
      assert.notEqual(status.memberName, sender.name);
    });
  }
}
