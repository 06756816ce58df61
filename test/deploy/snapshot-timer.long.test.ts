/** Runs the shipped snapshot unit under systemd, against a member with mTLS and auth. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { findS3Program } from "../harness/s3-server.ts";
import { PROGRAMS_DIR } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { systemdSkipReason } from "../package/systemd.ts";
import { findCgroupRoot, type Host, runOn, withHosts } from "./systemd-hosts.ts";

const rclone = await findS3Program("rclone");
const skip = (await systemdSkipReason()) ?? (findCgroupRoot() ? rclone.skip : "needs cgroup2");

/** The contexts lie in /etc, which is read-only for the unit. */
const CONTEXTS = "XDG_CONFIG_HOME=/etc";
const START = "systemd-run -p DefaultDependencies=no";
const SET_UP = `
ln -sf ${PROGRAMS_DIR}/kvorum ${PROGRAMS_DIR}/kvorumctl /usr/local/bin
cd /run/systemd/system
cp ${join(import.meta.dirname, "../../deploy/kvorum-snapshot.service")} .
mkdir -p kvorum-snapshot.service.d /run/s3/bucket /etc/kvorum
printf '[Unit]\\nDefaultDependencies=no\\n[Service]\\nStandardOutput=truncate:/run/job.log\\n' >kvorum-snapshot.service.d/alone.conf
mount -o remount,size=200m /var/lib
${CONTEXTS} kvorum init --advertise-address 10.0.0.1 --context prod --data-dir /var/lib/m1 --config-file /run/m1.yml
${START} kvorum --config-file /run/m1.yml
${START} ${rclone.skip === false && rclone.path} --config /dev/null serve s3 /run/s3 --addr 127.0.0.1:9000 --auth-key test,testtest
`;
const S3 = [
  "AWS_ACCESS_KEY_ID=test",
  "AWS_SECRET_ACCESS_KEY=testtest",
  "AWS_ENDPOINT_URL=http://127.0.0.1:9000",
  "AWS_EC2_METADATA_DISABLED=true",
];

function runJob(host: Host, ...settings: string[]): Promise<string> {
  const lines = [CONTEXTS, "KVORUMCTL_CONTEXT=prod", ...settings].join("\n");
  return runOn(
    host,
    `echo '${lines}' >/etc/kvorum/snapshot.env; systemctl reset-failed
systemctl start kvorum-snapshot || { cat /run/job.log; exit 1; }`,
  );
}

async function checkUnit(host: Host): Promise<void> {
  await runOn(host, SET_UP);
  const put = () => runOn(host, `${CONTEXTS} kvorumctl put a 1`);
  await waitFor(put, "the member", { timeoutMs: 60_000 });
  await runOn(host, "rm -f /etc/kvorumctl/*.members-*");
  await runJob(host);
  assert.match(await runOn(host, "ls /var/lib/kvorum-snapshots"), /^kvorum-\S+\.db\n$/);
  assert.match(await runOn(host, "ls /var/lib/kvorumctl"), /^members-/m);

  await runJob(host, "SNAPSHOT_FLAGS=--compress --quiet", "SNAPSHOT_DIR=/var/lib/a b/");
  assert.match(await runOn(host, "cd '/var/lib/a b'; gzip -t *; ls"), /^kvorum-\S+\.db\.gz\n$/);

  for (const prefix of ["prod", "prod/"]) {
    const url = `s3://bucket/${prefix}?region=eu-west-1&sse=AES256`;
    await runJob(host, ...S3, `SNAPSHOT_DIR=${url}`, "SNAPSHOT_KEEP=1");
    assert.match(await runOn(host, "ls /run/s3/bucket/prod"), /^kvorum-\S+\.db\n$/);
  }

  const free = Number(await runOn(host, "df -m --output=avail /var/lib | tail -1"));
  await runOn(host, `fallocate -l ${free - 45}M /var/lib/filler`);
  await runJob(host);
  // A snapshot of 2 MB must leave more than is free.
  const putLarge = `head -c 750000 /dev/urandom | base64 | ${CONTEXTS} kvorumctl put`;
  for (const key of ["b", "c"]) await runOn(host, `${putLarge} ${key}`);
  await assert.rejects(runJob(host), /MiB missing, because the member with PID/);
  await put();
  await runJob(host, "KVORUM_MIN_FREE_BYTES=0");
}

test("the unit saves to a directory and to S3, and leaves the member its space", { skip }, () =>
  withHosts(1, ([host]) => checkUnit(host!)),
);
