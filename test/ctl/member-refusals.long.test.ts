/** A refused member change names the member and the cause, and keeps etcd's error as its last line. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";

const NEW = "new --peer-urls=http://127.0.0.1:1";

for (const kind of ["kvorum", "etcd"] as const) {
  test(`refusals of ${kind}`, async (t) => {
    const skip = kind === "etcd" && (await goTools("etcd")).skip;
    if (skip !== false) return t.skip(skip);
    const cluster = await Cluster.start({ size: 3, kind });
    t.after(() => cluster.dispose());
    const leader = await cluster.leader();
    const [first, second] = cluster.members.filter((member) => member !== leader);
    assert.ok(first && second);
    const ctl = kvorumctl(leader.endpoint);
    const refuses = async (line: string, pattern: string, through = ctl): Promise<void> => {
      const { code, stderr } = await through.run(line.split(" "));
      assert.notEqual(code, 0, line);
      assert.match(stderr.replaceAll(/ \([0-9a-f]+\)/g, ""), new RegExp(pattern));
    };
    await ctl.out(...`member add ${NEW} --learner --if-not-exists`.split(" "));
    const { members } = JSON.parse(await ctl.out("member", "list", "-o", "json")) as {
      members: { id: string; name: string }[];
    };
    const learner = members.find(({ name }) => name === "")!.id;
    await refuses(`member promote ${learner}`, "cannot promote .*: it has not started");
    await refuses(`move-leader ${learner}`, "a learner cannot lead");
    await refuses(
      "member add x --peer-urls=http://127.0.0.1:2 --learner",
      "cannot add x: .*promote or remove (new|http)",
    );
    await ctl.out("member", "remove", learner);
    await refuses(
      `member promote ${first.name}`,
      `${first.name}: it is already a voter\nError: etcdserver: can only promote a learner member\n$`,
    );
    await refuses(
      `member update ${first.name} --peer-urls=${second.peerUrl}`,
      `cannot update ${first.name}: ${second.name} already has`,
    );
    await refuses(
      "member remove 123",
      "cannot remove 123: no member has this ID; the members are m0",
    );
    await refuses("member remove typo --dry-run", "^Error: typo: no member has this name.*\n$");
    await refuses(
      `move-leader ${first.name}`,
      `only the leader ${leader.name} `,
      kvorumctl(first.endpoint),
    );

    await first.stop();
    const down = `${first.name} is down.*\nError: etcdserver: unhealthy cluster\n$`;
    for (const flag of kind === "kvorum" ? ["", " --dry-run"] : [""]) {
      await refuses(`member add ${NEW}${flag}`, `cannot add new: ${down}`);
      await refuses(`member remove ${second.name}${flag}`, `cannot remove ${second.name}: ${down}`);
    }
    await refuses(`move-leader ${first.name}`, `leadership to ${first.name}: it is down`);

    await second.stop();
    for (const verb of ["remove", "replace"]) {
      await refuses(
        `member ${verb} ${first.name} --dry-run`,
        `${verb} ${first.name}: quorum requires 2 of 3 voters, and .*${second.name}`,
      );
    }
  });
}
