/** Takes the Debian package through its life under real systemd, on a host without Node.js. */
import assert from "node:assert/strict";
import { makeTempDir } from "../harness/cleanup.ts";
import { type Guest, withGuests } from "./guest.ts";
import { onHost } from "./on-host.ts";
import { step } from "./step.ts";

const CTL = "kvorumctl --dial-timeout=60s --command-timeout=120s";
const SHOW_PROCESS = "systemctl show -p MainPID -p InvocationID -p ActiveState kvorum";

async function assertServes(guest: Guest): Promise<void> {
  assert.equal(await guest.sh(`${CTL} get greeting --print-value-only`), "hello");
}

async function checkSecure(guest: Guest): Promise<void> {
  await guest.sh(`${CTL} put greeting hello`);
  assert.match(await guest.sh(`${CTL} auth status`), /Authentication Status: true/);
  const curl = `cd ~/.config/kvorumctl/kvorum; curl -sS --cacert ca.pem https://${guest.address}:2379/health`;
  assert.match(await guest.sh(`${curl} --cert root.pem --key root-key.pem`), /"health":"true"/);
  assert.notEqual((await guest.run(curl)).code, 0, "a client without a certificate was served");
  assert.notEqual(await guest.sh("ps -o uid= -p $(systemctl show -P MainPID kvorum)"), "0");
}

async function checkUpgrade(guest: Guest): Promise<void> {
  const before = await guest.sh(SHOW_PROCESS);
  await guest.sh("echo '# edited' >>/etc/kvorum/kvorum.conf.yml; dpkg -i next.deb");
  assert.match(await guest.sh("dpkg-query --show kvorum"), /\+next$/);
  // The member has not yet loaded the code that writes snapshots.
  await guest.sh(`${CTL} snapshot save /tmp/after.db; grep '# edited' /etc/kvorum/kvorum.conf.yml`);
  assert.equal(await guest.sh(SHOW_PROCESS), before);
}

async function checkWatchdog(guest: Guest): Promise<void> {
  assert.equal(await guest.sh("systemctl show -P NRestarts kvorum"), "0");
  await guest.sh("systemctl kill --signal=STOP kvorum");
  await guest.until("test $(systemctl show -P NRestarts kvorum) = 1; systemctl is-active kvorum");
  assert.match(await guest.sh("journalctl -b -u kvorum"), /Watchdog timeout/);
  await assertServes(guest);
}

async function checkPurge(guest: Guest): Promise<void> {
  await guest.sh("apt-get purge -y kvorum");
  await guest.sh("test ! -e /usr/lib/kvorum; test ! -L /usr/bin/kvorum");
  assert.match(await guest.sh(SHOW_PROCESS), /MainPID=0/);
  await guest.sh("dpkg -i next.deb; systemctl start kvorum");
  await assertServes(guest);
}

export async function checkPackageLifecycle(deb: string): Promise<void> {
  const files = makeTempDir("files");
  await onHost(
    `cp '${deb}' kvorum.deb; dpkg-deb --raw-extract kvorum.deb next
sed -i 's/^Version: .*/&+next/' next/DEBIAN/control; dpkg-deb -Znone --build next next.deb; rm -r next`,
    { cwd: files },
  );
  await withGuests(1, files, async (guest) => {
    await step("install the package", async () => {
      await guest.sh("apt-get install -y ./kvorum.deb");
      assert.equal(await guest.sh("command -v node nodejs || true"), "");
      assert.match(await guest.sh(SHOW_PROCESS), /ActiveState=inactive/);
    });
    await step("kvorum init", () => guest.sh("kvorum init --name m1"));
    await step("start the service", () => guest.sh("systemctl enable --now kvorum"));
    await step("serve with mTLS and auth", () => checkSecure(guest));
    await step("reboot", async () => {
      await guest.reboot();
      await guest.until("systemctl is-active kvorum");
      await assertServes(guest);
    });
    await step("upgrade the package, without a restart", () => checkUpgrade(guest));
    await step("restart a hung member through the watchdog", () => checkWatchdog(guest));
    await step("purge, install again, and serve the same data", () => checkPurge(guest));
  });
}
