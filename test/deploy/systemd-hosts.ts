/**
 * Simulates hosts on one network. Each runs a separate systemd in its own namespaces and control group, and its changes
 * to system directories stay in memory. Requires root, Linux and systemd.
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { runCommand, startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";

/** This process holds the disks and the network interface, which survive a reboot. */
const HARDWARE = `
set -eu
cd "$2"
mount -t tmpfs tmpfs /run
cp "$1" /run/node
for dir in /etc /usr/local; do
  mkdir -p /run/upper$dir /run/work$dir
  mount -t overlay overlay -o lowerdir=$dir,upperdir=/run/upper$dir,workdir=/run/work$dir $dir
done
for dir in /var/lib /var/cache /var/log; do mount -t tmpfs -o mode=755 tmpfs $dir; done
mv -f /run/node /usr/local/bin/node
# The mounts above may hide the checkout, but not the working directory.
[ -d "$2" ] || { mkdir -p "$2" && mount --no-canonicalize --rbind . "$2"; }
`;

const BOOT = `
set -eu
mount -t tmpfs tmpfs /run
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mkdir -p /run/lock /run/home /run/systemd/system/kvorum.service.d
cd /run/systemd/system
printf '[Unit]\\nDefaultDependencies=no\\n' >idle.target
ln -s /dev/null network-online.target
printf '[Unit]\\nDefaultDependencies=no\\n[Service]\\nStandardOutput=append:/run/kvorum.log\\n' >kvorum.service.d/alone.conf
export container=other PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
exec /lib/systemd/systemd --system --unit=idle.target --log-target=null --show-status=no
`;

/** Without a control group of its own, each systemd would manage the other hosts' services too. */
const LAUNCH = `
echo $$ >"$1/cgroup.procs"
exec nsenter --target "$3" --mount --net unshare --mount --pid --cgroup --ipc --uts --fork --kill-child --mount-proc sh -c "$2"
`;

export interface Host {
  readonly name: string;
  readonly address: string;
  /** The process ID of the host's systemd, for nsenter. */
  readonly pid: string;
  /** Kills all of the host's processes, empties /run, and boots. This changes `pid`. */
  readonly reboot: () => Promise<void>;
}

/** Returns the mount point of the cgroup2 file system, if there is one. */
export function findCgroupRoot(): string | undefined {
  return /^\S+ (\S+) cgroup2 rw/m.exec(readFileSync("/proc/mounts", "utf8"))?.[1];
}

/** Runs a shell command that must succeed, in the namespaces of `pid`. Resolves to its stdout. */
async function enter(pid: string, namespaces: string, command: string): Promise<string> {
  const args = ["--target", pid, namespaces, "sh", "-ec", command];
  const { code, stdout, stderr } = await runCommand("nsenter", args, { timeoutMs: 60_000 });
  assert.equal(code, 0, `${command}:\n${stdout}${stderr}`);
  return stdout;
}

export function runOn({ pid }: Host, command: string): Promise<string> {
  return enter(pid, "--all", `export HOME=/run/home PATH=/usr/local/bin:$PATH; ${command}`);
}

function removeCgroup(path: string): true {
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isDirectory()) removeCgroup(join(path, entry.name));
  }
  rmdirSync(path);
  return true;
}

/** Resolves to the ID of the only process in new network and mount namespaces, once it has run `setup`. */
async function holdNamespaces(children: ChildProcess[], setup: string): Promise<string> {
  const script = `${setup}\necho ready; exec sleep infinity`;
  const child = startCommand("unshare", [
    "--net",
    "--mount",
    "sh",
    "-ec",
    script,
    "setup",
    process.execPath,
    join(import.meta.dirname, "../.."),
  ]);
  children.push(child);
  let output = "";
  child.stdout?.on("data", (chunk: Buffer) => (output += chunk.toString()));
  await waitFor(() => output.includes("ready"), "the namespaces");
  return String(child.pid);
}

/** Resolves to the process ID of systemd. */
async function boot(children: ChildProcess[], cgroup: string, holderPid: string): Promise<string> {
  mkdirSync(cgroup);
  const child = startCommand("sh", ["-ec", LAUNCH, "launch", cgroup, BOOT, holderPid]);
  children.push(child);
  const pid = await waitFor(async () => {
    const { stdout } = await runCommand("pgrep", ["-x", "-P", String(child.pid), "systemd"]);
    return stdout.trim();
  }, `systemd in ${cgroup}`);
  await waitFor(() => enter(pid, "--all", "systemctl is-active idle.target"), `${cgroup} to boot`);
  return pid;
}

/** Runs `work` with the hosts m1, m2, … at 10.0.0.1, 10.0.0.2, …, which reach only one another. */
export async function withHosts(
  count: number,
  work: (hosts: readonly Host[]) => Promise<void>,
): Promise<void> {
  const cgroup = join(findCgroupRoot() ?? "/sys/fs/cgroup", `kvorum-hosts-${process.pid}`);
  mkdirSync(cgroup);
  const children: ChildProcess[] = [];
  try {
    const switchPid = await holdNamespaces(children, "ip link add name sw0 up type bridge");
    const hosts: Host[] = [];
    for (let n = 1; n <= count; n++) {
      const [name, address] = [`m${n}`, `10.0.0.${n}`];
      const pid = await holdNamespaces(children, HARDWARE);
      const veth = `ip link add name v${n} up master sw0 type veth peer name e0 netns ${pid}`;
      await enter(switchPid, "--net", veth);
      const links = `ip addr add ${address}/24 dev e0; ip link set e0 up; ip link set lo up`;
      await enter(pid, "--net", links);
      const group = join(cgroup, name);
      const host = {
        name,
        address,
        pid: await boot(children, group, pid),
        async reboot(): Promise<void> {
          process.kill(Number(host.pid), "SIGKILL");
          await waitFor(() => removeCgroup(group), `${name} to stop`);
          host.pid = await boot(children, group, pid);
        },
      };
      hosts.push(host);
    }
    await work(hosts);
  } finally {
    const running = children.filter((child) => child.kill("SIGKILL"));
    await Promise.all(running.map((child) => once(child, "exit")));
    await waitFor(() => removeCgroup(cgroup), "the hosts to stop");
  }
}
