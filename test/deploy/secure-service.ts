/** Runs the shipped unit and configuration file with a member that `kvorum init` or a join token set up. */
import assert from "node:assert/strict";
import { waitFor } from "../harness/wait-for.ts";
import { runUnit } from "../package/systemd.ts";

const DATA_DIR = "/var/lib/kvorum/data";
const INIT = "kvorum init --advertise-address 127.0.0.1 --member-cert-ttl 15s";
const WAIT = { timeoutMs: 60_000 };

/** Runs a script as root, which must succeed. Resolves to its output. */
type Shell = (script: string) => Promise<string>;

export async function checkSecureService(installed: string): Promise<void> {
  const service = runUnit(installed);
  const sh: Shell = async (script) => {
    const output = await service.sh(
      `set -e; export HOME=/run/home PATH=/usr/local/bin:$PATH\n${script}\necho done`,
    );
    assert.match(output, /done\n/, `${script}\n${output}`);
    return output;
  };
  try {
    const isRunning = async () =>
      /active \(running\)/.test(await service.sh("systemctl status kvorum"));
    await waitFor(isRunning, "the service to run", WAIT);
    // First in a state directory that belongs to the service user, and then on a host that never ran the service.
    await checkInit(sh, DATA_DIR);
    await checkInit(sh, "/var/lib/kvorum /var/lib/private/kvorum /etc/kvorum");
    await checkJoins(sh);
  } finally {
    service.kill();
  }
}

async function checkInit(sh: Shell, remove: string): Promise<void> {
  await sh(`systemctl stop kvorum; rm -rf /run/home ${remove}; umask 077; ${INIT}`);
  await checkServesAndRenews(sh);
  assert.match(await sh("kvorumctl auth status"), /Authentication Status: true/);
  assert.match(await sh(`${INIT} -w json`), /"changed":false/);
}

async function checkServesAndRenews(sh: Shell): Promise<void> {
  await sh("systemctl start kvorum");
  const readCertificate = () => sh(`cat ${DATA_DIR}/joined/cert-file.pem`);
  const before = await readCertificate();
  await waitFor(async () => (await readCertificate()) !== before, "a renewal", WAIT);
  await sh("systemctl restart kvorum; kvorumctl put a 1");
}

async function checkJoins(sh: Shell): Promise<void> {
  const first =
    "--name m1 --data-dir /run/m1 --config-file /run/m1.yml --client-port 12379 --peer-port 12380";
  await sh(`systemctl stop kvorum; rm -rf /run/home ${DATA_DIR}; ${INIT} ${first}`);
  await sh("kvorum --config-file /run/m1.yml >/run/m1.log 2>&1 &");
  await sh("until kvorumctl put a 1; do sleep 0.2; done");
  const invite = async (name: string): Promise<string> =>
    /--join[ =](\S+)/.exec(await sh(`kvorumctl member invite --name ${name}`))![1]!;
  const waitForVoter = (name: string) =>
    waitFor(
      async () => new RegExp(`, ${name}, .*false`).test(await sh("kvorumctl member list")),
      name,
      WAIT,
    );

  const token = await invite("m2");
  await sh(`(umask 077; echo ETCD_JOIN=${token} >/etc/kvorum/join.env)`);
  await checkServesAndRenews(sh);
  await waitForVoter("m2");
  assert.ok(!(await sh("ps axww")).includes(token), "the token is in the process list");
  await sh(
    `until kvorumctl member remove m2; do sleep 1; done; systemctl stop kvorum; rm -r /etc/kvorum/join.env ${DATA_DIR}`,
  );

  // An operator pastes the join line into a root shell, and later hands the member over to the service.
  const join = `kvorum --config-file /etc/kvorum/kvorum.conf.yml --join ${await invite("m3")}`;
  await sh(`${join} >/run/m3.log 2>&1 & echo $! >/run/m3.pid`);
  await waitForVoter("m3");
  await sh("kill $(cat /run/m3.pid); while kill -0 $(cat /run/m3.pid); do sleep 0.2; done");
  await checkServesAndRenews(sh);
}
