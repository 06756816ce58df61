/** Runs the shipped unit under systemd, with a member that can never start again. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { PROGRAMS_DIR } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { systemdSkipReason } from "../package/systemd.ts";
import { findCgroupRoot, type Host, runOn, withHosts } from "./systemd-hosts.ts";

const skip = (await systemdSkipReason()) ?? (findCgroupRoot() ? false : "needs cgroup2");
const WAIT = { timeoutMs: 90_000 };

const configuration = (name: string, address: string, dataDir: string): string => `
name: ${name}
data-dir: ${dataDir}
initial-cluster: m1=http://127.0.0.1:2380,m2=http://127.0.0.2:2380
listen-peer-urls: http://${address}:2380
initial-advertise-peer-urls: http://${address}:2380
listen-client-urls: http://${address}:2379
advertise-client-urls: http://${address}:2379`;

/** The unit's own user may have no access to the checkout. */
const SET_UP = `
ln -sf ${PROGRAMS_DIR}/kvorum ${PROGRAMS_DIR}/kvorumctl /usr/local/bin
cd /run/systemd/system
cp ${join(import.meta.dirname, "../../deploy/kvorum.service")} .
printf '[Service]\\nDynamicUser=no\\nPrivateTmp=no\\nProtectHome=no\\n' >kvorum.service.d/root.conf
mkdir -p /etc/kvorum
echo '${configuration("m1", "127.0.0.1", "/var/lib/m1")}' >/run/m1.yml
echo '${configuration("m2", "127.0.0.2", "/var/lib/kvorum/data")}' >/etc/kvorum/kvorum.conf.yml
systemd-run -p DefaultDependencies=no kvorum --config-file /run/m1.yml
systemctl start --no-block kvorum
`;

async function assertStaysStopped(host: Host, status: number): Promise<void> {
  const show = (name: string) => runOn(host, `systemctl show -P ${name} kvorum`);
  const isSettled = async () =>
    /^(dead|failed)$/m.test(await show("SubState")) || (await show("NRestarts")) !== "0\n";
  await waitFor(isSettled, "the service to stop", WAIT);
  assert.deepEqual([await show("NRestarts"), await show("ExecMainStatus")], ["0\n", `${status}\n`]);
}

test("the unit restarts neither a removed nor a fenced member", { skip }, () =>
  withHosts(1, async ([first]) => {
    const host = first!;
    await runOn(host, SET_UP);
    await waitFor(() => runOn(host, "systemctl is-active kvorum"), "the member", WAIT);
    await waitFor(() => runOn(host, "kvorumctl member remove m2"), "the removal", WAIT);
    await assertStaysStopped(host, 0);

    await assert.rejects(runOn(host, "systemctl start kvorum"));
    await assertStaysStopped(host, 0);

    await runOn(host, "echo a rescue >/var/lib/kvorum/data/member/LEFT-BEHIND");
    await assert.rejects(runOn(host, "systemctl start kvorum"));
    await assertStaysStopped(host, 78);
  }),
);
