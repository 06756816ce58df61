/** `member update` of all members while etcd and Kvorum share the cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { newUrl, peerUrlFlags } from "../diff/runbooks/runbook.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { findSkipReason, withCluster } from "./mixed-cluster.ts";

const skip = await findSkipReason("3.7");

test("links to etcd and its lease requests survive the updates", { skip }, () =>
  withCluster({}, async (mixed) => {
    const [first, etcd, last] = mixed.members as [Member, Member, Member];
    const writeEverywhere = async (): Promise<void> => {
      for (const member of mixed.members) {
        await waitFor(
          () => mixed.ctl(member).out("put", "key", "value"),
          `a put on ${member.name}`,
          mixed.wait,
        );
      }
    };
    for (const member of [first, last]) await mixed.adopt(member);
    await mixed.moveLeader(etcd);
    const urls = new Map<Member, string>();
    for (const member of mixed.members) {
      urls.set(member, await newUrl());
      await mixed.ctl(etcd).out("member", "update", member.name, `--peer-urls=${urls.get(member)}`);
    }
    await writeEverywhere();
    const [, lease = ""] = (await mixed.ctl(first).out("lease", "grant", "600")).split(" ");
    assert.match(await mixed.ctl(first).out("lease", "keep-alive", "--once", lease), /TTL\(600\)/);
    assert.match((await mixed.ctl(first).run(["status"])).stdout, /m1: is reached at/);
    for (const [member, url] of urls) {
      await member.stop();
      Object.assign(member.flags, peerUrlFlags(url));
      await member.start();
      await writeEverywhere();
    }
  }),
);
