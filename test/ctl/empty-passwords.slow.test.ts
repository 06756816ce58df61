/** Tests how `kvorumctl` treats accounts without a password. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { getDoctorReport } from "./doctor-helpers.ts";

test("doctor names the users that accept an empty password, and its advice closes them", async (t) => {
  const cluster = await startCluster(t, { size: 1, kind: "kvorum", flags: { "bcrypt-cost": "4" } });
  const ctl = kvorumctl(cluster.endpoints);
  const root = "--user=root:secret";
  const logIn = async (name: string, password: string): Promise<boolean> => {
    const url = `${cluster.member(0).clientUrl}/v3/auth/authenticate`;
    const response = await fetch(url, { method: "POST", body: JSON.stringify({ name, password }) });
    return "token" in ((await response.json()) as object);
  };
  const examine = async (...args: string[]) => {
    const { findings, notChecked } = await getDoctorReport(cluster.endpoints, args);
    const isOwn = ({ check }: { check: string }): boolean => check === "passwords";
    return { findings: findings.filter(isOwn), notChecked: notChecked.filter(isOwn) };
  };
  await Promise.all(
    ["root:secret", "plain:p", "open:", "removed:old"].map((user) => ctl.out("user", "add", user)),
  );
  const removal = await ctl.run(["user", "passwd", "removed", "--interactive=false"], {
    input: "\n",
  });
  assert.equal(removal.code, 0);
  assert.match(removal.stderr, /cannot log in with any password/);
  await ctl.out("auth", "enable");
  assert.deepEqual([await logIn("removed", ""), await logIn("removed", "old")], [false, false]);
  assert.ok(await logIn("open", ""));

  const denied = await examine("--user=plain:p");
  assert.deepEqual([denied.findings.length, denied.notChecked.length], [0, 1]);
  const { findings } = await examine(root);
  assert.deepEqual(
    findings.map(({ problem }) => problem),
    ["user open accepts an empty password: anyone can log in as this user"],
  );
  const advice = /kvorumctl (user passwd \S+)/.exec(findings[0]!.next[0]!)![1]!.split(" ");
  await ctl.run([...advice, root, "--interactive=false"], { input: "closed\n" });
  assert.deepEqual([await logIn("open", ""), await logIn("open", "closed")], [false, true]);
  assert.deepEqual(await examine(root), { findings: [], notChecked: [] });
});
