/** Tests the diagnosis of a member that has restarted without a quorum, for a user with a password. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

test("a member that restarted without a quorum gives its diagnosis and nothing else", async (t) => {
  const cluster = await startCluster(t, { size: 2, kind: "kvorum", flags: { "bcrypt-cost": "4" } });
  const [survivor, lost] = [cluster.member(0), cluster.member(1)];
  const ctl = kvorumctl(survivor.endpoint);
  await ctl.out("user", "add", "root:pw");
  await ctl.out("auth", "enable");
  await survivor.stop();
  await lost.kill();
  survivor.spawn();

  const get = (path: string, user?: string): Promise<number> => {
    const headers = user === undefined ? {} : { authorization: `Basic ${btoa(user)}` };
    return fetch(`${survivor.clientUrl}${path}`, { headers }).then(
      ({ status }) => status,
      () => 0,
    );
  };
  await waitFor(async () => (await get("/diagnosis")) === 401, "the diagnosis");
  let probeStatus: number | undefined;
  const probe = get("/livez").then((status) => (probeStatus = status));
  assert.equal(await get("/diagnosis", "nobody:pw"), 401);

  const run = (...args: string[]) => ctl.run([...args, "--dial-timeout=200ms"]);
  const [status, rescue, wrong] = await Promise.all([
    run("status", "--user=root:pw"),
    run("cluster", "rescue", survivor.endpoint, "--user=root:pw"),
    run("status", "--user=root:wrong"),
  ]);
  assert.match(status.stdout, /no leader, so writes fail: 1 of 2 voters[^]*^m0: has started/m);
  assert.match(rescue.stdout, /m0 has the newest data/);
  assert.match(wrong.stderr, /authentication failed/);
  assert.deepEqual([status.code, rescue.code, wrong.code, wrong.stdout], [7, 7, 2, ""]);

  assert.equal(probeStatus, undefined);
  await lost.start();
  assert.equal(await probe, 200);
});
