/** Runs deploy/ansible/playbook.yml against three hosts, to set them up, upgrade them and remove one, with interruptions. */
import assert from "node:assert/strict";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { buildArchive } from "../package/artifacts.ts";
import { packTarball } from "../package/installed.ts";
import { systemdSkipReason } from "../package/systemd.ts";
import { findCgroupRoot, type Host, runOn, withHosts } from "./systemd-hosts.ts";

const deployDir = join(import.meta.dirname, "../../deploy");
const TIMEOUT_MS = 900_000;
const INTERRUPTED = "interrupted-by-the-test";
/** An expression for the name under which npm keeps the previous package during an installation. */
const RETIRED_NAME = String.raw`".kvorum-" + crypto.createHash("sha1").update(path.resolve("kvorum"))
  .digest("base64").replace(/\W/g, "").slice(0, 8)`;
const TOKEN = /kvorum1_\w/;

export async function ansibleSkipReason(): Promise<string | undefined> {
  const { code } = await runCommand("sh", ["-c", "command -v ansible-playbook"]);
  if (code !== 0) return "needs ansible-playbook (Debian package ansible-core)";
  const reason = await systemdSkipReason();
  return reason ?? (findCgroupRoot() === undefined ? "needs cgroup2" : undefined);
}

async function npm(...args: string[]): Promise<string> {
  const options = { env: process.env, timeoutMs: TIMEOUT_MS };
  const { code, stdout, stderr } = await runCommand("npm", args, options);
  assert.equal(code, 0, `npm ${args.join(" ")}:\n${stdout}${stderr}`);
  return stdout.trim();
}

/** The hosts cannot reach a registry, so they install from a cache. Resolves to the variables for their npm. */
async function fillNpmCache(dir: string, tarball: string): Promise<Record<string, string>> {
  const cache = join(dir, "npm-cache");
  await npm("install", "--global", "--prefix", join(dir, "prefix"), "--cache", cache, tarball);
  return {
    npm_config_cache: cache,
    npm_config_offline: "true",
    npm_config_prefix: "/usr/local",
    npm_config_userconfig: process.env["npm_config_userconfig"] ?? join(homedir(), ".npmrc"),
    npm_config_globalconfig: await npm("config", "get", "globalconfig"),
  };
}

/** Writes a stand-in for ssh, whose last two arguments are the address and the command. It logs each command. */
function writeSsh(dir: string, hosts: readonly Host[], env: Record<string, string>): string {
  const variables = { ...env, HOME: "/run/home", PATH: `/usr/local/bin:${process.env["PATH"]}` };
  const assignments = Object.entries(variables).map(([name, value]) => `${name}='${value}'`);
  const script = [
    "#!/bin/sh",
    "shift $(($# - 2))",
    `printf '%s\\n' "$2" >>'${join(dir, "commands.log")}'`,
    `case $1 in ${hosts.map(({ address, pid }) => `${address}) pid=${pid};;`).join(" ")} *) exit 255;; esac`,
    `exec nsenter --target $pid --all env -i ${assignments.join(" ")} sh -c "$2"`,
  ];
  const path = join(dir, "ssh");
  writeFileSync(path, `${script.join("\n")}\n`, { mode: 0o755 });
  return path;
}

interface PlayOptions {
  readonly editInventory?: (inventory: string) => string;
  /** The name of a task before which the run ends with a failure. */
  readonly interruptAt?: string;
}

function editFile(source: string, target: string, edit: (text: string) => string): string {
  writeFileSync(target, edit(readFileSync(source, "utf8")));
  return target;
}

/** Runs the playbook with the example inventory and the files in `dir`/deploy. Resolves to the output. */
async function play(
  dir: string,
  variables: Record<string, unknown>,
  { editInventory = (text) => text, interruptAt }: PlayOptions = {},
): Promise<string> {
  const copy = (name: string, edit: (text: string) => string): string =>
    editFile(join(deployDir, "ansible", name), join(dir, "deploy/ansible", name), edit);
  const inventory = copy("inventory.yml", editInventory);
  const task = new RegExp(`^( +)- name: ${interruptAt}$`, "m");
  const playbook = copy("playbook.yml", (text) =>
    interruptAt === undefined ? text : text.replace(task, `$1- fail: msg=${INTERRUPTED}\n$&`),
  );
  const { code, stdout, stderr } = await runCommand(
    "ansible-playbook",
    ["-vvv", "-i", inventory, "-e", JSON.stringify(variables), playbook],
    { env: { PATH: process.env["PATH"], HOME: dir, LC_ALL: "C.UTF-8" }, timeoutMs: TIMEOUT_MS },
  );
  const isExpected = interruptAt === undefined ? code === 0 : stdout.includes(`"${INTERRUPTED}"`);
  assert.ok(isExpected, `${stdout.slice(-6000)}${stderr}`);
  assert.ok(!TOKEN.test(stdout + stderr), "Ansible printed a token");
  return stdout;
}

function changeCounts(output: string): number[] {
  return [...output.matchAll(/^m\d +: ok=\d+ +changed=(\d+)/gm)].map((match) => Number(match[1]));
}

async function listVoters(admin: Host, via: Host): Promise<string[]> {
  const endpoints = `--endpoints https://${via.address}:2379`;
  const list = await runOn(admin, `kvorumctl --context kvorum ${endpoints} member list`);
  return [...list.matchAll(/, started, (\w+), .*, false$/gm)].map(([, name = ""]) => name).sort();
}

/** Removes the first host, which is the hardest case: it is a signer, and has the admin's certificate. */
function removeFirst(inventory: string): string {
  const line = /^ +m1: .*\n/m.exec(inventory)?.[0] ?? "";
  return inventory.replace(line, "").replace("hosts: {}\n", `hosts:\n${line}`);
}

/** Returns a package that differs from `tarball` by what the shell command `edit` changes. */
async function repack(dir: string, tarball: string, name: string, edit: string): Promise<string> {
  const script = `rm -rf package; tar xf "$1"; (cd package; ${edit}); tar czf ${name} package`;
  const { code, stderr } = await runCommand("sh", ["-ec", script, "sh", tarball], { cwd: dir });
  assert.equal(code, 0, stderr);
  return join(dir, name);
}

async function checkUnusablePackages(
  dir: string,
  variables: { readonly kvorum_package: string },
  hosts: readonly Host[],
): Promise<void> {
  const readPids = (): Promise<string[]> =>
    Promise.all(hosts.map((host) => runOn(host, "systemctl show -p MainPID kvorum")));
  const install = async (name: string, edit: string): Promise<string> => {
    const file = await repack(dir, variables.kvorum_package, name, edit);
    return play(dir, { ...variables, kvorum_package: file });
  };
  const before = await readPids();
  await assert.rejects(install("later.tgz", "npm pkg set engines.node='>=99'"), /EBADENGINE/);
  for (const host of hosts) await runOn(host, "kvorum --version");
  await assert.rejects(install("broken.tgz", "rm dist/kvorum.cjs"), /kvorum --version/);
  assert.deepEqual(await readPids(), before);
}

/** Kills `kvorum init` once it has saved the member's settings, and before it has finished. */
async function interruptInit(host: Host): Promise<void> {
  await runOn(
    host,
    `kvorum init --name m1 --advertise-address ${host.address} >/dev/null &
    until [ -e /var/lib/kvorum/data/joined/settings.json ]; do kill -0 $!; sleep 0.01; done
    kill -9 $!; test -e /var/lib/kvorum/data/init.json`,
  );
}

async function checkUpgrade(
  dir: string,
  variables: Record<string, unknown>,
  hosts: readonly Host[],
): Promise<void> {
  const onEach = (command: string): Promise<string[]> =>
    Promise.all(hosts.map((host) => runOn(host, command)));
  /** Resolves to whether each member was restarted. */
  const restartsOf = async (options?: PlayOptions): Promise<boolean[]> => {
    const before = await onEach("systemctl show -p MainPID kvorum");
    await play(dir, variables, options);
    const after = await onEach("systemctl show -p MainPID kvorum");
    return after.map((pid, index) => pid !== before[index]);
  };
  await play(dir, variables, { interruptAt: "Install the package" });
  // The state that npm leaves if it is killed after it has moved the previous package aside.
  await onEach(`cd /usr/local/lib/node_modules; cp -r kvorum "$(node -p '${RETIRED_NAME}')"`);
  await play(dir, variables, { interruptAt: "Start the existing members" });
  await onEach("test -e /usr/local/lib/node_modules/kvorum/dist/upgraded");
  assert.deepEqual(await restartsOf({ interruptAt: "Make the member a signer" }), [
    true,
    false,
    false,
  ]);
  assert.deepEqual(await restartsOf(), [false, true, true]);

  for (const name of ["kvorum.service", "kvorum.conf.yml"]) {
    editFile(join(deployDir, name), join(dir, "deploy", name), (text) => `# Edited.\n${text}`);
    await play(dir, variables, { interruptAt: "Check for an installed package" });
    assert.deepEqual(await restartsOf(), [true, true, true], name);
  }

  // The last member is cut off from its peers until it restarts, so the others cannot be spared before it.
  const broken = hosts.at(-1)!;
  await runOn(
    broken,
    `echo 'listen-peer-urls: https://127.0.0.1:2380' >>/etc/kvorum/kvorum.conf.yml
    systemctl stop kvorum; systemctl start --no-block kvorum`,
  );
  await runOn(broken, "until ss -Hltn 'src 127.0.0.1:2380' | grep -q .; do sleep 0.1; done");
  editFile(join(deployDir, "kvorum.service"), join(dir, "deploy/kvorum.service"), (text) => text);
  assert.deepEqual(await restartsOf(), [true, true, true], "the repair");
}

function createVariables(file: string, ssh: string) {
  return {
    kvorum_package: file,
    ansible_become: false,
    ansible_python_interpreter: "/usr/bin/python3",
    ansible_remote_tmp: "/run/home/.ansible",
    ansible_ssh_executable: ssh,
    ansible_ssh_pipelining: true,
    ansible_ssh_transfer_method: "piped",
  };
}

/** Installs an archive on one host, and upgrades it. The steps after the installation are those of the npm package. */
export async function checkPlaybookWithArchive(): Promise<void> {
  const dir = makeTempDir("ansible");
  const archive = await buildArchive();
  const upgrade = join(dir, "upgrade.tar.gz");
  // An empty gzip member changes only the checksum.
  writeFileSync(upgrade, Buffer.concat([readFileSync(archive), gzipSync("")]));
  cpSync(deployDir, join(dir, "deploy"), { recursive: true });
  await withHosts(1, async (hosts) => {
    const ssh = writeSsh(dir, hosts, {});
    const editInventory = (text: string): string => text.replaceAll(/^ +m[23]: .*\n/gm, "");
    const install = (file: string) => play(dir, createVariables(file, ssh), { editInventory });
    const readRuntime = async (): Promise<string> => {
      await runOn(hosts[0]!, "kvorumctl put a 1; test $(ls /usr/local/lib/kvorum | wc -l) = 1");
      const path = await runOn(hosts[0]!, "readlink /proc/$(systemctl show -P MainPID kvorum)/exe");
      assert.match(path, /^\/usr\/local\/lib\/kvorum\/\S+\n$/);
      return path;
    };
    await install(archive);
    const first = await readRuntime();
    await install(upgrade);
    assert.notEqual(await readRuntime(), first);
    assert.deepEqual(changeCounts(await install(upgrade)), [0]);
  });
}

export async function checkPlaybook(): Promise<void> {
  const dir = makeTempDir("ansible");
  const tarball = await packTarball();
  const npmEnv = await fillNpmCache(dir, tarball);
  const upgrade = await repack(dir, tarball, "upgrade.tgz", "touch dist/upgraded");
  cpSync(deployDir, join(dir, "deploy"), { recursive: true });
  await withHosts(3, async (hosts) => {
    const [m1, m2] = hosts;
    assert.ok(m1 !== undefined && m2 !== undefined, "no hosts");
    const variables = createVariables(tarball, writeSsh(dir, hosts, npmEnv));
    await play(dir, variables, { interruptAt: "Create the cluster" });
    await interruptInit(m1);
    await play(dir, variables, { interruptAt: "Start the new member" });
    await play(dir, variables);
    assert.deepEqual(await listVoters(m1, m1), ["m1", "m2", "m3"]);
    await runOn(m1, "kvorumctl status");
    for (const host of hosts) {
      const visible = await runOn(host, "ps -eww -o args; cat /run/kvorum.log /etc/kvorum/*");
      assert.ok(!TOKEN.test(visible), `a token is left on ${host.name}`);
    }
    const commands = readFileSync(join(dir, "commands.log"), "utf8");
    assert.ok(!TOKEN.test(commands), "a token was on a command line");
    assert.deepEqual(changeCounts(await play(dir, variables)), [0, 0, 0]);

    variables.kvorum_package = upgrade;
    await checkUpgrade(dir, variables, hosts);

    const removal = { editInventory: removeFirst };
    assert.match(await play(dir, variables, removal), /rotate the certificate authority/);
    assert.deepEqual(await listVoters(m1, m2), ["m2", "m3"]);
    assert.deepEqual(changeCounts(await play(dir, variables, removal)), [0, 0, 0]);

    await checkUnusablePackages(dir, variables, hosts);
  });
}
