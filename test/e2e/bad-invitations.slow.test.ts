/** An unusable invitation produces a one-sentence error, and changes neither the cluster nor the joining host. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { createClient } from "@kvorum/client";
import { EtcdError, Invitations } from "@kvorum/proto";
import { VERSION } from "@kvorum/proto/version";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import { serverKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import {
  listMembers,
  waitForPromotion,
  joinError,
  removeMember,
  memberFromCommand,
} from "./invitation-helpers.ts";

const skip = serverKind() !== "kvorum" && "etcd does not support invitations";

/** Decodes the token in a join command. Its field `x` is the expiry in seconds, and `e` the endpoints. */
function decodeToken(line: string): object {
  const [, encoded = ""] = line.trim().split("kvorum1_");
  return JSON.parse(Buffer.from(encoded, "base64url").toString()) as object;
}

describe("unusable invitations", { skip }, () => {
  let cluster: Cluster;
  let ctl: Ctl;
  const invite = (...flags: string[]): Promise<string> => ctl.out("member", "invite", ...flags);

  before(async () => {
    cluster = await Cluster.start({ size: 1 });
    ctl = kvorumctl(cluster.endpoints);
  });
  after(() => cluster.dispose());

  /** Asserts that the join command fails with `reason`, and leaves the cluster and the directory unchanged. */
  async function assertRejects(line: string, reason: RegExp, dir = makeTempDir("refused")) {
    const members = await listMembers(ctl);
    const files = readdirSync(dir, { recursive: true });
    assert.match(await joinError(line, dir), reason);
    assert.deepEqual(await listMembers(ctl), members);
    assert.deepEqual(readdirSync(dir, { recursive: true }), files);
  }

  test("join is rejected if the invitation is used, expired, or for another cluster", async () => {
    const line = await invite();
    const first = memberFromCommand(line);
    after(() => (first.running ? first.kill() : undefined));
    first.spawn();
    const second = await waitForPromotion(ctl, "m2");
    await assertRejects(line, /^cannot join the cluster: the invitation has already been used/);
    await removeMember(ctl, second);
    await assertRejects(line, /the invitation has already been used/);
    await first.exited();

    const shortLived = await invite("--ttl=1s");
    const { x: expirySeconds } = decodeToken(shortLived) as { readonly x: number };
    await waitFor(() => Date.now() > (expirySeconds + 1) * 1000, "the invitation to expire");
    await assertRejects(shortLived, /the invitation expired at 2.*: create a new one$/);

    const other = await Cluster.start({ size: 1 });
    after(() => other.dispose());
    const otherInvitation = await kvorumctl(other.endpoints).out("member", "invite");
    const redirected = JSON.stringify({
      ...decodeToken(otherInvitation),
      e: [cluster.member(0).clientUrl],
    });
    const redirectedCommand = `kvorum --join kvorum1_${Buffer.from(redirected).toString("base64url")}`;
    await assertRejects(redirectedCommand, /for a different cluster/);
  });

  test("join waits while a learner added with `member add` has a different peer URL", async () => {
    const url = "http://127.0.0.1:1";
    await ctl.out("member", "add", "m9", "--learner", `--peer-urls=${url}`);
    const joiner = memberFromCommand(await invite());
    after(() => (joiner.running ? joiner.kill() : undefined));
    joiner.spawn();
    await joiner.waitForLog(
      `is waiting for the learner at ${url}; if that is this machine, start it with --initial-advertise-peer-urls=${url}`,
    );
    await joiner.kill();
    const learner = (await listMembers(ctl)).find(({ isLearner }) => isLearner);
    assert.ok(learner !== undefined);
    await removeMember(ctl, learner);
  });

  test("join is rejected if the token is truncated", async () => {
    const line = (await invite()).trim();
    await assertRejects(
      line.slice(0, -9),
      /^--join: the token "kvorum1_.*" is truncated or malformed; copy the output/,
    );
  });

  test("invite and join are rejected if the name is already in use", async () => {
    const { name } = cluster.member(0);
    const { code, stderr } = await ctl.run(["member", "invite", `--name=${name}`]);
    assert.notEqual(code, 0);
    assert.match(stderr, /^Error: .*the cluster already has a member named "m0"/m);
    const line = (await invite()).trim();
    await assertRejects(`${line} --name=${name}`, /has a member named "m0": choose another/);
  });

  test("join is rejected if the new host's clock is off by a year", async () => {
    const client = createClient({ endpoints: [cluster.endpoints] });
    after(() => client.close());
    const yearMs = 365 * 24 * 3600 * 1000;
    const join = (time: number) =>
      client.call(Invitations.join, {
        name: "late",
        peerUrls: ["127.0.0.1:1"],
        release: VERSION,
        time,
      });
    const members = await listMembers(ctl);
    for (const [time, direction] of [
      [Date.now() - yearMs, "behind"],
      [Date.now() + yearMs, "ahead of"],
    ] as const) {
      await assert.rejects(join(time), (error) => {
        assert.ok(error instanceof EtcdError);
        assert.equal(
          error.message,
          `the new host's clock is 365 days ${direction} the cluster's: correct it, then rerun the command`,
        );
        return true;
      });
    }
    assert.deepEqual(await listMembers(ctl), members);
  });

  test("join is rejected if the data directory already has a member", async () => {
    const line = (await invite()).trim();
    const dir = makeTempDir("used");
    mkdirSync(join(dir, "own/member/wal"), { recursive: true });
    await assertRejects(
      `${line} --data-dir=own`,
      /^data directory own already contains a member: /,
      dir,
    );
    mkdirSync(join(dir, "etcd/member/snap"), { recursive: true });
    writeFileSync(join(dir, "etcd/member/snap/db"), "");
    await assertRejects(`${line} --data-dir=etcd`, /already contains an etcd member: .*aside/, dir);
    assert.ok(existsSync(join(dir, "own/member/wal")));
  });
});
