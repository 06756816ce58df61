/** Takes over etcd services with mTLS and auth, with the commands of docs/guides/migrate.md, and goes back once. */
import assert from "node:assert/strict";
import { chmodSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { debuglog } from "node:util";
import { TestCa } from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { PROGRAMS_DIR } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { findRelease } from "../migration/past/releases.ts";
import { systemdSkipReason } from "../package/systemd.ts";
import { findCgroupRoot, type Host, runOn, withHosts } from "./systemd-hosts.ts";

const root = join(import.meta.dirname, "../..");
/** `NODE_DEBUG=switch` prints each of the operator's commands with its output. */
const trace = debuglog("switch");
const DROP_IN = "/etc/systemd/system/etcd.service.d/zz-kvorum.conf";

/** As in Debian's package: the settings are variables, in a file whose name follows from the unit's. */
export const DEBIAN_SERVICE = `
Type=notify
Environment=DAEMON_ARGS= ETCD_NAME=unused
EnvironmentFile=-/etc/default/%p
ExecStart=/usr/local/bin/etcd $DAEMON_ARGS
Restart=on-abnormal`;

/** A shell starts etcd, in a sandbox, and systemd cannot tell when it is ready. */
const SHELL_SERVICE = `
EnvironmentFile=/etc/default/etcd
ExecStart=/bin/sh -c "GOMAXPROCS=2 exec /usr/local/bin/etcd \\
  --max-txn-ops=200"
Restart=always
MemoryDenyWriteExecute=yes
ProtectSystem=full
RuntimeDirectory=etcd`;

/** It stops with etcd, as Patroni or kube-apiserver may. */
const DEPENDENT = `[Unit]
DefaultDependencies=no
Requires=etcd.service
After=etcd.service
[Service]
ExecStart=/bin/sleep infinity`;

export interface Operator {
  /** The working directory of the commands. */
  readonly dir: string;
  readonly hosts: readonly Host[];
  /** Runs a shell command on the operator's machine. */
  readonly run: (command: string) => Promise<{ code: number | undefined; output: string }>;
  readonly must: (command: string) => Promise<string>;
}

export async function switchSkipReason(minor: number): Promise<string | undefined> {
  const reason = (await systemdSkipReason()) ?? (findCgroupRoot() ? undefined : "needs cgroup2");
  return (
    reason ??
    findRelease(minor).then(
      () => undefined,
      (error: Error) => error.message,
    )
  );
}

/** Writes a stand-in for ssh, which keeps the process group of its session in ADDRESS.pid. */
export function writeSsh(dir: string, hosts: readonly Host[]): void {
  const cases = hosts.map(({ address, pid }) => `${address}) pid=${pid};;`).join(" ");
  const ssh = `case $1 in ${cases} *) exit 255;; esac; file=${dir}/$1.pid; shift
setsid nsenter --target $pid --all env -i PATH=/usr/local/bin:/usr/bin:/bin sh -c "$*" &
echo $! >$file; wait $!; code=$?; rm -f $file; exit $((code > 128 ? 255 : code))`;
  writeFileSync(join(dir, "ssh.new"), `#!/bin/sh\n${ssh}\n`, { mode: 0o755 });
  renameSync(join(dir, "ssh.new"), join(dir, "ssh"));
}

async function installEtcd(
  host: Host,
  hosts: readonly Host[],
  { etcd, service, dir }: { etcd: string; service: string; dir: string },
): Promise<void> {
  const [client, peer] = [2379, 2380].map((port) => `https://${host.address}:${port}`);
  const tls = (side: string): string[] => [
    `ETCD_${side}CERT_FILE=/etc/etcd/member.pem`,
    `ETCD_${side}KEY_FILE=/etc/etcd/member-key.pem`,
    `ETCD_${side}TRUSTED_CA_FILE=/etc/etcd/test-CA.pem`,
    `ETCD_${side}CLIENT_CERT_AUTH=true`,
  ];
  const variables = [
    `ETCD_NAME=${host.name}`,
    "ETCD_DATA_DIR=/var/lib/etcd/default",
    `ETCD_LISTEN_CLIENT_URLS=${client}\nETCD_ADVERTISE_CLIENT_URLS=${client}`,
    `ETCD_LISTEN_PEER_URLS=${peer}\nETCD_INITIAL_ADVERTISE_PEER_URLS=${peer}`,
    `ETCD_INITIAL_CLUSTER=${hosts.map(({ name, address }) => `${name}=https://${address}:2380`).join()}`,
    'DAEMON_ARGS="--max-txn-ops 200"',
    ...tls(""),
    ...tls("PEER_"),
  ];
  const unit = `[Unit]\nDefaultDependencies=no\n[Service]\nUser=etcd\nStandardOutput=append:/run/etcd.log`;
  await runOn(
    host,
    `useradd --system etcd; install -d -o etcd -m 700 /var/lib/etcd /etc/etcd
install -o etcd -m 600 ${dir}/member*.pem ${dir}/test-CA.pem /etc/etcd
rm -f /usr/local/bin/etcd /usr/local/bin/kvorum*; cp ${etcd} /usr/local/bin/etcd
ln -s ${PROGRAMS_DIR}/kvorum ${PROGRAMS_DIR}/kvorumctl /usr/local/bin
printf '#!/bin/sh\\nexec "$@"\\n' >/usr/local/bin/sudo; chmod 755 /usr/local/bin/sudo
cat >/etc/default/etcd <<'END'\n${variables.join("\n")}\nEND
cat >/etc/systemd/system/etcd.service <<'END'\n${unit}${service}\nEND
echo '${DEPENDENT}' >/etc/systemd/system/app.service
systemctl add-wants idle.target etcd.service app.service; systemctl start --no-block etcd app`,
  );
}

export function withEtcd(
  minor: number,
  services: readonly string[],
  work: (operator: Operator) => Promise<void>,
): Promise<void> {
  return withHosts(services.length, async (hosts) => {
    const dir = makeTempDir("switch");
    chmodSync(dir, 0o755);
    const ca = new TestCa();
    ca.issueFiles(dir, "member", { hosts: hosts.map(({ address }) => address) });
    const { certFile, keyFile } = ca.issueFiles(dir, "root", { commonName: "root" });
    const env = {
      PATH: `${dir}:${PROGRAMS_DIR}:${process.env["PATH"]}`,
      HOME: dir,
      ETCDCTL_ENDPOINTS: `https://${hosts[0]!.address}:2379`,
      ETCDCTL_CACERT: ca.writeFile(dir),
      ETCDCTL_CERT: certFile,
      ETCDCTL_KEY: keyFile,
    };
    writeSsh(dir, hosts);
    const { server: etcd } = await findRelease(minor);
    for (const [i, host] of hosts.entries()) {
      await installEtcd(host, hosts, { etcd, service: services[i]!, dir });
    }
    const run: Operator["run"] = async (command) => {
      const args = ["--target", hosts[0]!.pid, "--net", "sh", "-ec", command];
      const options = { env, cwd: dir, timeoutMs: 600_000 };
      const { code, stdout, stderr } = await runCommand("nsenter", args, options);
      trace("%s %s: exit status %d\n%s", new Date().toISOString(), command, code, stdout + stderr);
      return { code, output: stdout + stderr };
    };
    const must = async (command: string): Promise<string> => {
      const { code, output } = await run(command);
      if (code === 0) return output;
      const logs = await Promise.all(hosts.map((host) => runOn(host, "tail -n 8 /run/etcd.log")));
      return assert.fail(`${command}:\n${output}\n${logs.join("\n")}`);
    };
    const wait = { timeoutMs: 60_000 };
    await waitFor(() => must("kvorumctl endpoint health --cluster"), "etcd", wait);
    await must(`kvorumctl put leased 1 --lease "$(kvorumctl lease grant 3600 | cut -d' ' -f2)"
kvorumctl user add root:secret; kvorumctl user grant-role root root || true; kvorumctl auth enable`);
    await work({ dir, hosts, run, must });
  });
}

/** Returns the commands of the first shell block after this heading. */
export function readCommands(page: string, heading: string): string[] {
  const section = readFileSync(join(root, "docs", page), "utf8").split(`# ${heading}\n`)[1] ?? "";
  const commands = /```sh\n(.*?)\n```/s.exec(section)?.[1]?.split("\n") ?? [];
  assert.ok(commands.length > 0 && commands.length <= 5, `${page}: ${heading}`);
  return commands.map((line) => line.replace(/ finalize\b/, " finalize --yes"));
}

export async function assertProgram({ hosts }: Operator, program: "etcd" | "node"): Promise<void> {
  for (const host of hosts) {
    const found = await runOn(host, "readlink /proc/$(systemctl show -P MainPID etcd)/exe");
    assert.equal(found.trim(), `/usr/local/bin/${program}`);
    await runOn(host, `test ${program === "etcd" ? "!" : ""} -e ${DROP_IN}`);
    await runOn(host, "systemctl is-active app");
    const leftovers =
      "-name 'kvorum-migrate-*' -o -name 'kvorum-commit-*' -o -name 'kvorum-resume-*'";
    assert.equal(await runOn(host, `find /run /etc/systemd /var/lib/etcd ${leftovers}`), "");
    assert.equal(await runOn(host, "find /var/lib/etcd ! -user etcd"), "");
  }
}

/** Switches without finalizing, goes back, and switches for good. */
async function checkRoundTrip(
  operator: Operator,
  forward: readonly string[],
  back: readonly string[],
): Promise<void> {
  const { must, run } = operator;
  const readState = async (): Promise<string[]> => [
    await must("kvorumctl member list"),
    await must("kvorumctl lease list"),
    await must("kvorumctl get leased -w fields | grep -v 'MemberID\\|RaftTerm\\|\"Revision'"),
    await must("kvorumctl user get root"),
  ];
  const before = await readState();
  for (const command of forward.slice(0, -1)) await must(command);
  await assertProgram(operator, "node");
  await must("kvorumctl put written by-kvorum");
  const edit = (script: string) =>
    must(`ssh 10.0.0.1 "sed -i '${script}' ${DROP_IN}; systemctl daemon-reload"`);
  await edit("s/adopt-etcd-data/& --max-learners=1/");
  assert.match((await run("ssh 10.0.0.1 kvorumctl migrate revert")).output, /has other flags/);
  await edit("s/ --max-learners=1//");
  for (const [flag, pattern] of [
    ["--history-retention=1h", /etcd has no flag --history-retention: remove it/],
    ["--no-such-flag", /-no-such-flag.*fix what it reports/s],
  ] as const) {
    await must(`ssh 10.0.0.1 "sed -i.old 's/--max-txn-ops/${flag} &/' /etc/default/etcd"`);
    const dryRun = "kvorumctl cluster exec -- ssh {host} kvorumctl migrate revert --dry-run";
    assert.match((await run(dryRun)).output, pattern);
    await must("ssh 10.0.0.1 mv /etc/default/etcd.old /etc/default/etcd");
  }
  if (back.some((command) => command.includes("--all-at-once"))) {
    const { output } = await run(readCommands("guides/migrate.md", "Go back").at(-1)!);
    assert.match(output, /must go back together.*no member was stopped/s);
    // The way back must also finish if its commit has reached only one host.
    await run("ssh 10.0.0.2 kvorumctl migrate revert --all-at-once --timeout 1");
    const readStatus = async () => (await run("kvorumctl migrate status")).output;
    const isSplit = async () => (await readStatus()).includes("exchanges no Raft messages");
    await waitFor(isSplit, "m2 to be ignored", { timeoutMs: 60_000 });
    const suggested = /^To go back: (.*)$/m.exec(await readStatus())?.[1];
    assert.equal(suggested?.replaceAll(/ --(endpoints=|cert |key |cacert )\S+/g, ""), back.at(-1));
  }
  await must(`ssh 10.0.0.3 "rm ${DROP_IN}; systemctl daemon-reload"`);
  assert.match(await must("ssh 10.0.0.3 kvorumctl migrate switch --dry-run"), /conf is missing/);
  for (const command of back) await must(command);
  await assertProgram(operator, "etcd");
  assert.match(await must("kvorumctl get written"), /by-kvorum/);
  assert.deepEqual(await readState(), before);
  for (const command of forward) await must(command);
  assert.deepEqual(await readState(), before);
  const late = await run("ssh 10.0.0.2 kvorumctl migrate revert");
  assert.match(late.output, /finalized.*nothing was changed/s);
  await assertProgram(operator, "node");
  await must("kvorumctl migrate status");
  // One CA for both ports is common with etcd. It must not stop the migration, but is reported afterward.
  const status = await run("kvorumctl status");
  assert.match(status.output, /tolerates 1 failure.*accepts the certificates of applications/s);
  assert.equal(status.code, 7);
}

/** Each failure must leave etcd running. */
async function checkFailures(operator: Operator): Promise<void> {
  const fails = async (command: string, pattern: RegExp): Promise<void> => {
    const { code, output } = await operator.run(`ssh 10.0.0.2 '${command}'`);
    assert.equal(code, 1, output);
    assert.match(output, pattern);
    await assertProgram(operator, "etcd");
  };
  assert.match(
    await operator.must("ssh 10.0.0.2 kvorumctl migrate revert --dry-run"),
    /only restarts etcd/,
  );
  await fails("kvorumctl migrate switch --unit etdc", /etdc.service is not a loaded service/);
  await fails("kvorumctl migrate switch --cluster-id 1", /belongs to cluster \w+, not 1/);
  await fails("kvorumctl migrate revert --member-id 1", /belongs to member \w+, not 1/);
  const failsWith = (change: string, undo: string, pattern: RegExp): Promise<void> =>
    fails(`trap "${undo}" EXIT; ${change}; kvorumctl migrate switch`, pattern);
  await failsWith(
    "sed -i.old /CLIENT_CERT_AUTH/d /etc/default/etcd",
    "mv /etc/default/etcd.old /etc/default/etcd",
    /other variables \(.*ETCD_CLIENT_CERT_AUTH/,
  );
  const snap = "/var/lib/etcd/default/member/snap";
  await failsWith(`touch ${snap}/copy`, `rm ${snap}/copy`, /copy belongs to user 0/);
  await failsWith(
    "mount -o remount,size=350m /var/lib",
    "mount -o remount,size=2g /var/lib",
    /no room for the way back/,
  );
  await fails(
    "rm /usr/local/bin/kvorum; kvorumctl migrate switch",
    /check that the service's user can run kvorum/,
  );
  // This passes the dry run, and fails at the start.
  const [, host] = operator.hosts as [Host, Host];
  await runOn(
    host,
    `echo '#!/bin/sh
test "$1" = --dry-run && exec ${PROGRAMS_DIR}/kvorum "$@"' >/usr/local/bin/kvorum; chmod 755 /usr/local/bin/kvorum`,
  );
  await fails("kvorumctl migrate switch", /nothing was converted, and etcd runs again/);
  const lax = "unset ETCD_CLIENT_CERT_AUTH ETCD_TRUSTED_CA_FILE";
  await runOn(
    host,
    `printf '#!/bin/sh\\n${lax}; exec ${PROGRAMS_DIR}/kvorum "$@"' >/usr/local/bin/kvorum`,
  );
  await fails("kvorumctl migrate switch", /without the certificate that etcd required/);
  await runOn(host, `ln -sf ${PROGRAMS_DIR}/kvorum /usr/local/bin`);
  await waitFor(() => operator.must("kvorumctl migrate check"), "etcd to settle");
}

export function checkRollingSwitch(): Promise<void> {
  return withEtcd(7, [DEBIAN_SERVICE, SHELL_SERVICE, DEBIAN_SERVICE], async (operator) => {
    await checkFailures(operator);
    const page = "guides/migrate.md";
    await checkRoundTrip(operator, readCommands(page, "Switch"), readCommands(page, "Go back"));
  });
}

/** A roll cannot tell its route to a command inside a script. */
async function checkScriptedRevert(operator: Operator, roll: string): Promise<void> {
  const { must, run } = operator;
  await must(roll);
  const { output } = await run("ssh 10.0.0.2 kvorumctl migrate revert");
  assert.match(output, /nothing was converted, and etcd.service runs Kvorum again/);
  await assertProgram(operator, "node");
  await must(`echo 'ssh $1 kvorumctl migrate revert' >back.sh
kvorumctl cluster roll --all-at-once --allow-downtime -- sh back.sh {host}`);
  await assertProgram(operator, "etcd");
}

export function checkStoppedSwitch(): Promise<void> {
  return withEtcd(4, [DEBIAN_SERVICE, DEBIAN_SERVICE, DEBIAN_SERVICE], async (operator) => {
    const [forward, back] = ["Switch with a short stop", "Go back with a short stop"].map(
      (heading) => readCommands("guides/migrate.md", heading),
    );
    await checkScriptedRevert(operator, forward!.find((line) => line.includes(" roll "))!);
    await checkRoundTrip(operator, forward!, back!);
  });
}
