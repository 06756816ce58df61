/** Debian guests under QEMU. Their only network is a bridge in the test's network namespace. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand, type RunResult, startCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import { IMAGE_DIR } from "./disk-image.ts";
import { onHost, SLOW } from "./on-host.ts";
import { step } from "./step.ts";

const QEMU = "qemu-system-x86_64";
const KVM = "-accel kvm -cpu host -smp 2".split(" ");
/** With two emulated processors, the kernel sometimes hangs at boot under QEMU 7.2. */
const EMULATION = "-accel tcg -cpu Westmere -smp 1".split(" ");
const MACHINE = [
  ..."-nodefaults -display none -serial stdio -m 2G -kernel".split(" "),
  join(IMAGE_DIR, "vmlinuz"),
];

let accelerator: Promise<string[]> | undefined;

/** Some nested hypervisors offer a /dev/kvm that cannot run a stock kernel, so only a boot is proof. */
async function chooseAccelerator(): Promise<string[]> {
  const args = [...KVM, ...MACHINE, "-no-reboot", "-append", "console=ttyS0 panic=-1"];
  const result = await runCommand(QEMU, args, { timeoutMs: 10_000 }).catch(() => undefined);
  const hasKvm = result?.stdout.includes("Unable to mount root") === true;
  console.log(hasKvm ? "using KVM" : "using emulation, because KVM cannot boot the kernel");
  return hasKvm ? KVM : EMULATION;
}

export function createBridge(): Promise<string> {
  return onHost(`ip link set lo up; ip link add guests up type bridge
ip address add 10.0.0.254/24 dev guests`);
}

export class Guest {
  readonly name: string;
  readonly address: string;
  /** The guests of a scenario share this directory, whose `ssh` logs in to any of them as root. */
  readonly dir: string;
  readonly #number: number;
  #qemu?: ChildProcess;
  #console = "";

  constructor(number: number, dir: string) {
    this.#number = number;
    this.name = `m${number}`;
    this.address = `10.0.0.${number}`;
    this.dir = dir;
  }

  async boot(machine: readonly string[]): Promise<void> {
    const { name, dir } = this;
    await onHost(`ip tuntap add ${name} mode tap; ip link set ${name} up master guests`);
    const kernelArgs = `root=/dev/vda rw console=ttyS0 quiet net.ifnames=0 mitigations=off no_timer_check
systemd.hostname=${name} systemd.setenv=ADDRESS=${this.address} systemd.default_device_timeout_sec=900`;
    const qemu = startCommand(QEMU, [
      ...machine,
      ...["-initrd", join(IMAGE_DIR, "initrd.img"), "-append", kernelArgs.replace("\n", " ")],
      ...["-drive", `file=${IMAGE_DIR}/disk.img,format=raw,if=virtio,snapshot=on`],
      ...["-drive", `file=${dir}/files.img,format=raw,if=virtio,readonly=on`],
      ...["-netdev", `tap,id=net,ifname=${name},script=no,downscript=no`],
      ...["-device", `virtio-net-pci,netdev=net,romfile=,mac=52:54:00:00:00:0${this.#number}`],
      ...["-device", "virtio-rng-pci"],
    ]);
    for (const stream of [qemu.stdout!, qemu.stderr!]) {
      stream.on("data", (chunk) => (this.#console = `${this.#console}${chunk}`.slice(-4000)));
    }
    this.#qemu = qemu;
    await this.until("test -d /mnt/files/lost+found");
  }

  /** Runs a shell script as root, in the directory of the files that were passed in. */
  run(script: string, timeoutMs = SLOW.timeoutMs): Promise<RunResult> {
    const command = `set -e; export DEBIAN_FRONTEND=noninteractive; cd /mnt/files\n${script}`;
    return runCommand(join(this.dir, "ssh"), [this.address, command], { timeoutMs });
  }

  /** Like `run`, but the script must succeed. Resolves to its standard output. */
  async sh(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.run(script);
    assert.equal(code, 0, `${this.name}: ${script}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  /** Repeats a script until it succeeds. */
  async until(script: string): Promise<void> {
    const succeeds = async (): Promise<boolean> => {
      if (this.#hasExited) throw new PermanentError(`QEMU has exited:\n${this.#console}`);
      await this.sh(script);
      return true;
    };
    await waitFor(succeeds, `a script on ${this.name}`, { ...SLOW, intervalMs: 5_000 });
  }

  async reboot(): Promise<void> {
    const readId = "cat /proc/sys/kernel/random/boot_id";
    const before = await this.sh(readId);
    await this.run("systemctl reboot");
    await this.until(`test "$(${readId})" != ${before}; test -d /mnt/files/lost+found`);
  }

  /** Returns the end of the journal, or of the console if the guest does not answer. */
  async readLog(): Promise<string> {
    const journal = await this.run("journalctl -n 40 | cut -c-400", 60_000).catch(() => undefined);
    return journal?.code === 0 ? journal.stdout : this.#console;
  }

  get #hasExited(): boolean {
    return this.#qemu?.exitCode !== null || this.#qemu.signalCode !== null;
  }

  async stop(): Promise<void> {
    await runCommand(join(this.dir, "ssh"), ["-O", "exit", this.address]);
    if (this.#qemu?.kill("SIGKILL") === true) await once(this.#qemu, "exit");
    await runCommand("ip", ["link", "delete", this.name]);
  }
}

async function writeSsh(dir: string): Promise<void> {
  const config = `User root
IdentityFile ${IMAGE_DIR}/key
IdentitiesOnly yes
BatchMode yes
StrictHostKeyChecking no
UserKnownHostsFile /dev/null
LogLevel error
ConnectTimeout 30
ServerAliveInterval 10
ServerAliveCountMax 30
ControlMaster auto
ControlPath ${dir}/%h.socket
ControlPersist yes
`;
  writeFileSync(join(dir, "ssh.conf"), config);
  const ssh = `#!/bin/sh\nexec ${await onHost("command -v ssh")} -F ${dir}/ssh.conf "$@"\n`;
  writeFileSync(join(dir, "ssh"), ssh, { mode: 0o755 });
}

/** Boots guests whose disks are discarded afterward. Each has a copy of the directory `files` in /mnt/files. */
export async function withGuests(
  count: number,
  files: string,
  work: (...guests: Guest[]) => Promise<void>,
): Promise<void> {
  const dir = makeTempDir("guests");
  await writeSsh(dir);
  await onHost(`mkfs.ext4 -q -O ^has_journal -d ${files} ${dir}/files.img 4G`);
  const machine = [...(await (accelerator ??= chooseAccelerator())), ...MACHINE];
  const guests = Array.from({ length: count }, (_, i) => new Guest(i + 1, dir));
  try {
    await step("boot", () => Promise.all(guests.map((guest) => guest.boot(machine))));
    await work(...guests);
  } catch (error) {
    for (const guest of guests) console.log(await guest.readLog());
    throw error;
  } finally {
    for (const guest of guests) await guest.stop();
  }
}
