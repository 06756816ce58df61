/** Runs deploy/ansible/playbook.yml against three hosts: twice to set them up, and twice to remove one. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { packTarball } from "../package/installed.ts";
import { systemdSkipReason } from "../package/systemd.ts";
import { findCgroupRoot, type Host, runOn, withHosts } from "./systemd-hosts.ts";

const playbookDir = join(import.meta.dirname, "../../deploy/ansible");
const TIMEOUT_MS = 900_000;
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

/** Runs the playbook with the example inventory, changed by `edit`. Resolves to the output. */
async function play(
  dir: string,
  variables: Record<string, unknown>,
  edit = (inventory: string): string => inventory,
): Promise<string> {
  const inventory = join(dir, "inventory.yml");
  writeFileSync(inventory, edit(readFileSync(join(playbookDir, "inventory.yml"), "utf8")));
  const playbook = join(playbookDir, "playbook.yml");
  const { code, stdout, stderr } = await runCommand(
    "ansible-playbook",
    ["-vvv", "-i", inventory, "-e", JSON.stringify(variables), playbook],
    { env: { PATH: process.env["PATH"], HOME: dir, LC_ALL: "C.UTF-8" }, timeoutMs: TIMEOUT_MS },
  );
  assert.equal(code, 0, `${stdout.slice(-6000)}${stderr}`);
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

export async function checkPlaybook(): Promise<void> {
  const dir = makeTempDir("ansible");
  const tarball = await packTarball();
  const npmEnv = await fillNpmCache(dir, tarball);
  await withHosts(3, async (hosts) => {
    const [m1, m2] = hosts;
    assert.ok(m1 !== undefined && m2 !== undefined, "no hosts");
    const variables = {
      kvorum_package: tarball,
      ansible_become: false,
      ansible_python_interpreter: "/usr/bin/python3",
      ansible_remote_tmp: "/run/home/.ansible",
      ansible_ssh_executable: writeSsh(dir, hosts, npmEnv),
      ansible_ssh_pipelining: true,
      ansible_ssh_transfer_method: "piped",
    };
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

    assert.match(await play(dir, variables, removeFirst), /rotate the certificate authority/);
    assert.deepEqual(await listVoters(m1, m2), ["m2", "m3"]);
    assert.deepEqual(changeCounts(await play(dir, variables, removeFirst)), [0, 0, 0]);
  });
}
