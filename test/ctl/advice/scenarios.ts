/** Causes each membership finding, and follows its advice. The scenarios of a group run in order on one cluster. */
import assert from "node:assert/strict";
import { readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { freePorts } from "../../harness/free-ports.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { runInBackground } from "../background.ts";
import { Operator, unwrap, WAIT, waitForFinding } from "./operator.ts";

type Scenarios = Readonly<Record<string, (operator: Operator) => Promise<void>>>;

const FAILURES: Scenarios = {
  async "a member is down"(operator) {
    const member = operator.cluster.member(2);
    await member.kill();
    await waitForFinding(operator.ctl, /m2: down: .* on its host: systemctl restart kvorum/);
    await operator.start(member);
  },

  async "a member has lost its disk"(operator) {
    const member = operator.cluster.member(2);
    await member.kill();
    member.wipe();
    await operator.rebuild(await waitForFinding(operator.ctl, /if its data is lost/), member);
  },

  async "a running member has lost a file"(operator) {
    const member = operator.cluster.member(1);
    const wal = join(member.dataDir, "member/wal");
    rmSync(join(wal, readdirSync(wal).find((name) => name.endsWith(".wal"))!));
    const output = await waitForFinding(operator.ctl, /do not restart it yet/);
    await operator.follow(output, "snapshot save");
    await member.kill();
    operator.moveAside(output, member);
    await operator.rebuild(output, member);
  },

  async "a member has bootstrapped a cluster of its own"(operator) {
    const member = operator.cluster.member(2);
    const usual = { ...member.flags };
    await member.kill();
    member.wipe();
    Object.assign(member.flags, {
      "auto-join": "false",
      "initial-cluster": `m2=${member.peerUrl}`,
    });
    await operator.start(member);
    await operator.ctl.withEndpoints(member.endpoint).out("put", "/stray", "only here");
    const output = await waitForFinding(
      operator.ctl,
      /m2: a member of another cluster.* compare the data/,
    );
    await member.stop();
    await operator.follow(output.replace("DATA_DIR", member.dataDir), "snapshot save m2.db");
    await operator.follow(output, "snapshot save m0.db");
    assert.match((await operator.paste(output, "diff")).stdout, /\/stray/);
    operator.moveAside(output, member);
    Object.assign(member.flags, usual);
    await operator.rebuild(output, member);
  },

  async "a member leads alone beside the others"(operator) {
    const { cluster, ctl } = operator;
    const member = cluster.member(2);
    for (const each of cluster.members) await each.kill();
    await ctl.out("cluster", "rescue", member.dataDir, "--yes");
    // Without this record, the member fences nobody.
    rmSync(join(member.dataDir, "member/RESCUES"));
    await Promise.all(cluster.members.slice(0, 2).map((each) => operator.start(each)));
    await operator.start(member);
    await ctl.withEndpoints(member.endpoint).out("put", "/alone", "only here");
    const output = await waitForFinding(ctl.withEndpoints(cluster.endpoints), /2 leaders/);
    await operator.follow(output, "snapshot save side1.db");
    await operator.follow(output, "snapshot save side2.db");
    assert.match((await operator.paste(output, "diff side1.db")).stdout, /\/alone/);
    await member.stop();
    renameSync(member.dataDir, `${member.dataDir}.alone`);
    await operator.rebuild(await waitForFinding(ctl, /if its data is lost/), member);
  },

  async "a majority has lost its disks"(operator) {
    const [survivor, ...lost] = operator.cluster.members;
    for (const member of lost) await member.kill();
    for (const member of lost) member.wipe();
    const output = await waitForFinding(operator.ctl, /no leader, .* 1 of 3 voters/);
    const { stdout } = await operator.paste(output, "cluster rescue");
    assert.match(stdout, /Stop m0/);
    await survivor!.stop();
    const next = await operator.follow(stdout, "cluster rescue", "--yes");
    await operator.start(survivor!);
    for (const member of lost) {
      if (operator.autoJoin) await operator.start(member);
      else await operator.startAsPrinted(await operator.follow(next, "member invite"), member);
      await operator.ctl.out("member", "wait", member.name);
    }
  },
};

const CHANGES: Scenarios = {
  async "a voter was added and never started"(operator) {
    const [port] = await freePorts(1);
    const add = () =>
      operator.ctl.out("member", "add", "typo", `--peer-urls=http://127.0.0.1:${port}`);
    await waitFor(add, "the addition", WAIT);
    await operator.follow(
      await waitForFinding(operator.ctl, /has not started yet/),
      "member remove",
    );
  },

  async "a member runs at another address"(operator) {
    const member = operator.cluster.member(1);
    const url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    await member.stop();
    Object.assign(member.flags, { "listen-peer-urls": url, "initial-advertise-peer-urls": url });
    operator.relist(member);
    member.spawn();
    const output = await waitForFinding(operator.ctl, /m1: runs at /);
    assert.equal(output.includes("--initial-cluster"), operator.autoJoin);
    const next = await operator.follow(output.replace(/DIR$/m, member.dataDir), "member move");
    assert.ok(next.includes(`--initial-cluster: m1=${url}`), next);
    await member.stop();
    await operator.start(member);
  },

  async "a removal leaves two voters"(operator) {
    const { cluster, ctl, autoJoin } = operator;
    const removed = cluster.member(2);
    const output = await operator.follow(
      `kvorumctl member remove m2 --endpoints=${ctl.endpoints}`,
      "member remove",
    );
    assert.equal(output.includes("to retire it, stop it"), autoJoin);
    await (autoJoin ? removed.stop() : removed.exited());
    const advice = await waitForFinding(ctl, /2 voters survive no loss/, "doctor");
    const member = await cluster.newMember("m3");
    operator.relist(member);
    if (!autoJoin) {
      return operator.startAsPrinted(await operator.follow(advice, "member invite"), member);
    }
    assert.match(unwrap(advice), /start one more member with --auto-join/);
    await operator.start(member);
  },

  async "member replace moves a running member to another host"(operator) {
    const { cluster, ctl, autoJoin } = operator;
    const [old, member] = [cluster.member(3), await cluster.newMember("m4")];
    const replace = runInBackground(
      ctl,
      "member",
      "replace",
      "m3",
      "--name=m4",
      `--peer-urls=${member.peerUrl}`,
    );
    await waitFor(() => replace.output().includes("Now start it"), "the start command", WAIT);
    await operator.startAsPrinted(replace.output(), member);
    await waitFor(() => replace.output().includes("m3 is replaced"), "the replacement", WAIT);
    await (autoJoin ? old.stop() : old.exited());
    operator.relist();
  },

  async "member replace rebuilds a failed member in place"(operator) {
    const member = operator.cluster.member(4);
    await member.kill();
    member.wipe();
    const replace = runInBackground(operator.ctl, "member", "replace", "m4");
    await waitFor(() => replace.output().includes("Now start it"), "the start command", WAIT);
    await (operator.autoJoin
      ? operator.start(member)
      : operator.startAsPrinted(replace.output(), member));
    await waitFor(() => replace.output().includes("m4 is replaced"), "the replacement", WAIT);
  },

  async "a successor has another name"(operator) {
    const { cluster, ctl, autoJoin } = operator;
    await cluster.member(4).kill();
    const member = await cluster.newMember("m5");
    operator.relist(member);
    const output = await waitForFinding(ctl, /m4: down: .* if its data is lost/);
    if (autoJoin) {
      await operator.follow(output, "member remove");
      return operator.start(member);
    }
    const flags = ["--name=m5", `--peer-urls=${member.peerUrl}`, "--no-wait"];
    await operator.startAsPrinted(
      await operator.follow(output, "member replace", ...flags),
      member,
    );
  },

  async "a learner has not started, and is then not promoted"(operator) {
    const { cluster, ctl, autoJoin } = operator;
    const member = await cluster.newMember("m6");
    const add = () => ctl.out("member", "add", "m6", "--learner", `--peer-urls=${member.peerUrl}`);
    const settings = await waitFor(add, "the addition", WAIT);
    await waitForFinding(
      ctl,
      autoJoin ? /start it with --auto-join/ : /start it with the settings that were printed/,
    );
    for (const [, name, value] of settings.matchAll(/^ETCD_(\w+)="(.*)"$/gm)) {
      member.flags[name!.toLowerCase().replaceAll("_", "-")] = value!;
    }
    await operator.start(member);
    if (autoJoin) return;
    await operator.follow(await waitForFinding(ctl, /still a learner/, "doctor"), "member promote");
  },

  async "a voter runs with --read-replica"(operator) {
    const member = operator.cluster.member(6);
    await member.stop();
    member.flags["read-replica"] = "true";
    await operator.start(member);
    await waitForFinding(operator.ctl, /but is a voter remove the flag and restart it/, "doctor");
    await member.stop();
    delete member.flags["read-replica"];
    await operator.start(member);
    assert.doesNotMatch((await operator.ctl.run(["doctor"], WAIT)).stdout, /read-replica/);
  },
};

export function testAdvice(autoJoin: boolean): void {
  for (const [group, scenarios] of Object.entries({ failures: FAILURES, changes: CHANGES })) {
    test(`following the advice for ${group} ends healthy, with all data`, async (t) => {
      const operator = await Operator.start(autoJoin);
      t.after(() => operator.cluster.dispose());
      t.after(() => operator.bystander.cluster.dispose());
      for (const [name, run] of Object.entries(scenarios)) {
        let hasPassed = false;
        await t.test(name, async () => {
          await run(operator);
          await operator.checkHealthy();
          await operator.bystander.assertUntouched();
          hasPassed = true;
        });
        assert.ok(
          hasPassed,
          `the later scenarios need a healthy cluster\n${operator.cluster.logs(6)}`,
        );
      }
    });
  }
}
