/** Installs, upgrades and removes the .deb and the .rpm, on a simulated host whose /usr is an overlay. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { findCgroupRoot, type Host, runOn, withHosts } from "../deploy/systemd-hosts.ts";
import { buildPackage, packageSkipReason } from "./artifacts.ts";
import { systemdSkipReason } from "./systemd.ts";

const PREPARE = `
mkdir /run/usr-upper /run/usr-work
mount -t overlay overlay -o lowerdir=/usr,upperdir=/run/usr-upper,workdir=/run/usr-work /usr
rm -f /usr/bin/node /usr/local/bin/node /usr/local/bin/kvorum*
mkdir -p /var/lib/dpkg/info /var/lib/dpkg/updates && touch /var/lib/dpkg/status
`;

/** The host's package databases are empty, so they lack the dependencies. */
const MANAGERS = {
  deb: {
    install: "dpkg --force-depends --install",
    remove: "dpkg --purge kvorum",
    engine: "rocksdb",
  },
  rpm: {
    install: "rpm --upgrade --nodeps --oldpackage",
    remove: "rpm --erase kvorum",
    engine: "leveldb",
  },
};

/** The unit can write only to its state directory. */
const BACKUPS = "file:///var/lib/kvorum/backups";

/** Needs files that an idle member has not loaded. The live restore opens another store. */
const USE = `
kvorumctl user add alice:secret
kvorumctl snapshot save /run/saved.db --endpoints https://10.0.0.1:2379
kvorumctl config set backup-to ${BACKUPS}
kvorumctl backup now
cd /run && kvorumctl snapshot restore saved.db --live --yes
`;

/** The test hosts do not boot, and keep root's contexts outside its home directory. */
const SCHEDULE = `
for unit in service timer; do
  mkdir /run/systemd/system/kvorum-snapshot.$unit.d
  printf '[Unit]\\nDefaultDependencies=no\\n' >/run/systemd/system/kvorum-snapshot.$unit.d/alone.conf
done
printf 'SNAPSHOT_KEEP=2\\nHOME=%s\\n' "$HOME" >/etc/kvorum/snapshot.env
systemctl enable --now kvorum-snapshot.timer
for run in 1 2 3; do systemctl start kvorum-snapshot; done
`;

async function checkLifecycle(host: Host, format: "deb" | "rpm", files: string[]): Promise<void> {
  const run = async (command: string): Promise<string> =>
    (await runOn(host, `PATH=/usr/sbin:/usr/bin:/sbin:/bin; ${command}`)).trim();
  const { install, remove, engine } = MANAGERS[format];
  const [first, second] = files;
  const readPid = (): Promise<string> => run("systemctl show -P MainPID kvorum");
  const countCopies = async (): Promise<number> =>
    Number(await run("ls -d /usr/lib/kvorum/lib.* | wc -l"));

  await run(`${PREPARE}\numask 077; ${install} ${first}`);
  assert.equal(await readPid(), "0");
  assert.equal(await run("systemctl is-enabled kvorum || true"), "disabled");
  await run(`kvorum init --name m1 --advertise-address 10.0.0.1 --storage-engine ${engine}`);
  await run("systemctl enable --now kvorum");
  assert.match(await run("kvorumctl status"), new RegExp(` ${engine}$`, "m"));
  assert.match(await run("kvorumctl put greeting hello; kvorumctl auth status"), /Status: true/);
  await run("mkdir /run/names && kvorumctl drop-in install /run/names");
  await run("echo '# edited' >>/etc/kvorum/kvorum.conf.yml");

  assert.equal(await run("systemctl is-enabled kvorum-snapshot.timer || true"), "disabled");
  await run(SCHEDULE);
  assert.equal(await run("ls /var/lib/kvorum-snapshots | wc -l"), "2");

  const pid = await readPid();
  for (const file of [second, first, second]) await run(`${install} ${file}`);
  assert.equal(await readPid(), pid);
  assert.equal(await countCopies(), 3, "the member's, the previous and the current copy");
  // A later release has other files. Hiding the installed ones shows that the member does not need them.
  await run("mv /usr/lib/kvorum/lib /usr/lib/kvorum/hidden");
  await run(`${USE}mv /usr/lib/kvorum/hidden /usr/lib/kvorum/lib`);
  assert.equal(await readPid(), pid);
  assert.match(await run("/run/names/etcdctl get greeting"), /hello/);
  await run(`systemctl restart kvorum; ${install} ${first}`);
  assert.equal(await countCopies(), 2);

  await run(remove);
  await run("test ! -L /etc/systemd/system/timers.target.wants/kvorum-snapshot.timer");
  assert.equal(await readPid(), "0");
  await run("test ! -e /usr/lib/kvorum && test ! -L /usr/bin/kvorum");
  await run(`${install} ${second} && systemctl start kvorum`);
  assert.equal(await run("tail -1 /etc/kvorum/kvorum.conf.yml"), "# edited");
  assert.equal(await run("kvorumctl get greeting"), "greeting\nhello");
}

for (const format of ["deb", "rpm"] as const) {
  const skip =
    (await systemdSkipReason()) ??
    (findCgroupRoot() === undefined ? "needs cgroup2" : packageSkipReason(format));
  const name = `a member outlives upgrades of the .${format}, and its data outlives a removal`;
  test(name, { skip, timeout: 900_000 }, async () => {
    const files = [await buildPackage(format), await buildPackage(format, { version: "99.0.0" })];
    await withHosts(1, ([host]) => checkLifecycle(host!, format, files));
  });
}
