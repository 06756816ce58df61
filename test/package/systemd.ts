/**
 * Runs one unit under a separate systemd, which is PID 1 in new namespaces and sees neither the host's
 * services nor its network. Requires root, Linux and systemd.
 */
import assert from "node:assert/strict";
import { accessSync, chmodSync, constants, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { minimalEnv, runCommand, startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";

const root = join(import.meta.dirname, "../..");
const SYSTEMD = "/lib/systemd/systemd";

/** Returns why this host cannot run systemd, or undefined if it can. */
export async function systemdSkipReason(): Promise<string | undefined> {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "needs root on Linux";
  if (!existsSync(SYSTEMD)) return "no systemd on this machine";
  const { code } = await runCommand("unshare", ["--mount", "--pid", "--net", "--fork", "true"]);
  return code === 0 ? undefined : "cannot create namespaces on this host";
}

/** Mounts tmpfs over the directories that systemd writes to or the unit expects, so nothing is left on the host. */
const PREPARE = `
set -eu
mount -t tmpfs tmpfs /run
# The mounts below may hide the checkout and Node.js, but not the working directory.
cd "$ROOT"
cp "$NODE" /run/node
mount -t tmpfs -o mode=755 tmpfs /var/lib
mount -t tmpfs -o mode=755 tmpfs /var/cache
mount -t tmpfs -o mode=755 tmpfs /opt
mount -t tmpfs -o mode=755 tmpfs /usr/local/bin
mkdir -p /run/lock /run/systemd/system/kvorum.service.d /run/etc /run/work /opt/kvorum
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work /etc
mount --bind "$INSTALLED" /opt/kvorum
ln -s /opt/kvorum/node_modules/.bin/kvorum /usr/local/bin/kvorum
ln -s /opt/kvorum/node_modules/.bin/kvorumctl /usr/local/bin/kvorumctl
mv /run/node /usr/local/bin/node
eval "$INSTALL"
printf '[Unit]\\nDefaultDependencies=no\\nWants=\\nAfter=\\n' >/run/systemd/system/kvorum.service.d/alone.conf
ip link set lo up
export container=other PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
exec ${SYSTEMD} --system --unit=kvorum.service --log-target=console --show-status=no
`;

/**
 * Runs deploy/kvorum.service with the package installed in the given directory. systemd must detect when the
 * service is ready and when it has stopped.
 */
export async function checkUnit(installed: string): Promise<void> {
  const service = runUnit(installed);
  try {
    const status = (): Promise<string> => service.sh("systemctl status kvorum");
    await waitFor(async () => /active \(running\)/.test(await status()), "the service to run", {
      timeoutMs: 60_000,
    });
    assert.match(await status(), /Status: "leader, revision 1"/);
    assert.match(await service.sh("kvorumctl put a 1"), /^OK$/m);
    await service.sh("systemctl stop kvorum");
    assert.match(await status(), /inactive \(dead\)/);
    assert.match(await service.sh("ls /var/lib/kvorum/data/member"), /^STORE$/m);
  } finally {
    service.kill();
  }
}

export interface UnitRun {
  /** Runs a shell command in the unit's namespaces. Resolves to its output. */
  sh(command: string): Promise<string>;
  kill(): void;
}

/** Returns the install commands from the unit's header comment. */
function installLines(): string {
  const lines = readFileSync(join(root, "deploy/kvorum.service"), "utf8").match(
    /(?<=^# +)install .*/gm,
  );
  if (lines === null) throw new Error("deploy/kvorum.service contains no install commands");
  return lines.join("\n");
}

export function runUnit(installed: string): UnitRun {
  accessSync(join(installed, "node_modules/.bin/kvorum"), constants.X_OK);
  // The unit runs as another user, who needs access to this directory.
  chmodSync(installed, 0o755);
  const script = join(makeTempDir("systemd"), "prepare.sh");
  writeFileSync(script, PREPARE);
  const namespaces = ["--mount", "--pid", "--cgroup", "--ipc", "--uts", "--net"];
  const child = startCommand(
    "unshare",
    [...namespaces, "--fork", "--kill-child", "--mount-proc", "bash", script],
    {
      env: minimalEnv({
        INSTALLED: installed,
        NODE: process.execPath,
        ROOT: root,
        INSTALL: installLines(),
      }),
    },
  );
  let log = "";
  for (const output of [child.stdout, child.stderr]) {
    output?.on("data", (chunk: Buffer) => (log += chunk.toString()));
  }
  const initPid = (): Promise<string> =>
    waitFor(async () => {
      const { stdout } = await runCommand("ps", ["-o", "pid=", "--ppid", String(child.pid)]);
      return stdout.trim();
    }, `systemd to start; output:\n${log}`);
  return {
    sh: async (command) => {
      const nsenterArgs = [
        "-t",
        await initPid(),
        "-m",
        "-p",
        "-n",
        "-i",
        "-u",
        "sh",
        "-c",
        command,
      ];
      const { stdout, stderr } = await runCommand("nsenter", nsenterArgs);
      return stdout + stderr;
    },
    kill: () => void child.kill("SIGKILL"),
  };
}
