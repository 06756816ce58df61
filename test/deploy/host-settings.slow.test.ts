/** Settings that depend on the host: the journal and cgroup limits. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { describe, test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { minimalEnv, runCommand, type RunResult } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { systemdSkipReason } from "../package/systemd.ts";

const JOURNALD = "/lib/systemd/systemd-journald";

/** Hides the host's journal. "$@" is the daemon. */
const PREPARE = `
for dir in /run /var/log; do mount -t tmpfs tmpfs $dir; done
ip link set lo up
retry() { until "$@"; do sleep 0.1; done; }
`;

/** Runs a script as PID 1 of new namespaces, so that its processes end with it. */
function runIsolated(script: string): Promise<RunResult> {
  const namespaces = ["--mount", "--pid", "--net", "--fork", "--kill-child", "--mount-proc"];
  const dir = makeTempDir("host");
  const args = [...namespaces, "sh", "-ec", PREPARE + script, "sh", ...launcher("kvorum")];
  return runCommand("unshare", args, { cwd: dir, env: minimalEnv(), timeoutMs: 60_000 });
}

describe("in namespaces", { skip: (await systemdSkipReason()) ?? false }, () => {
  test("--log-outputs=systemd/journal delivers each line with its priority", {
    skip: !existsSync(JOURNALD) && "needs systemd-journald",
  }, async () => {
    const { stdout, stderr } = await runIsolated(`
      echo 0123456789abcdef0123456789abcdef >id
      mount --bind id /etc/machine-id
      mkdir -p /run/systemd/journal /run/systemd/journald.conf.d
      printf '[Journal]\\nReadKMsg=no\\nAudit=\\n' >/run/systemd/journald.conf.d/alone.conf
      ${JOURNALD} 2>journald.log &
      retry test -S /run/systemd/journal/socket
      "$@" --log-outputs=systemd/journal --log-format=console --backend-batch-limit=1 &
      logged() { journalctl -q -t kvorum | grep -q "$1"; }
      retry logged "ready to serve client requests"
      "$@" --log-outputs=systemd/journal --data-dir=second || true
      retry logged "listener failed"
      journalctl -q -t kvorum -o json`);
    const entries = stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    const priorityOf = (text: string): unknown =>
      entries.find((entry) => String(entry["MESSAGE"]).includes(text))?.["PRIORITY"];
    assert.deepEqual(["ready to serve", "flag has no effect", "listener failed"].map(priorityOf), [
      "6",
      "4",
      "2",
    ]);
    assert.equal(stderr, "");
  });

  test("--log-outputs=systemd/journal fails without a journal, and creates nothing", async () => {
    const { stdout, stderr } = await runIsolated(
      `"$@" --log-outputs=systemd/journal || echo $?; ls`,
    );
    assert.equal(stdout, "1\n");
    assert.match(stderr, /can't find journal; .*--log-outputs=stderr: connect .*ENOENT/);
  });

  test("the memory limit of a parent cgroup determines the budgets", async () => {
    const { stdout } = await runIsolated(`
      mount -t tmpfs tmpfs /sys/fs/cgroup
      mkdir -p /sys/fs/cgroup/db.slice/kvorum.service
      echo 1073741824 >/sys/fs/cgroup/db.slice/memory.max
      echo 0::/db.slice/kvorum.service >cgroup
      sh -c 'mount --bind cgroup /proc/$$/cgroup && exec "$@"' sh "$@" 2>log &
      retry grep -qs "ready to serve client requests" log
      "$1" -e 'fetch("http://127.0.0.1:2379/metrics").then((page) => page.text()).then(console.log)'`);
    const metric = (name: string): number =>
      Number(new RegExp(`^${name} (.*)`, "m").exec(stdout)?.[1]);
    assert.equal(metric("kvorum_memory_limit_bytes"), 2 ** 30);
    assert.equal(metric("kvorum_read_memory_limit_bytes"), 2 ** 27);
  });
});
