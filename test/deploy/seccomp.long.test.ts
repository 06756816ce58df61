/** Tests a member's features under the seccomp filter of deploy/kvorum.service and under stricter sandboxes. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { getPriority } from "node:os";
import { join } from "node:path";
import { after, before, describe, test, type TestContext } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { netnsSkipReason } from "../harness/netns.ts";
import { engineFlags, launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { type NotifySocket, openNotifySocket } from "./notify-socket.ts";
import { killingFilterCommand, seccompSkipReason, unitFilterCommand } from "./seccomp.ts";
import { createSecureCluster, joinByInvitation } from "../harness/secure-cluster.ts";

const skip = await seccompSkipReason();
const DENIED = /EPERM|EAFNOSUPPORT|operation not permitted/i;

describe("three members with mTLS and auth under the unit's filter", { skip }, () => {
  let cluster: Cluster;
  let ctl: Ctl;
  let socket: NotifySocket;
  before(async () => {
    ({ cluster, ctl } = await createSecureCluster({
      size: 2,
      command: [...(await unitFilterCommand()), ...launcher("kvorum")],
      flags: {
        "bcrypt-cost": "4",
        "snapshot-count": "2",
        "snapshot-catchup-entries": "1",
        "election-timeout": "3000",
      },
    }));
    const name = `@kvorum/${randomUUID()}`;
    socket = await openNotifySocket(name);
    Object.assign(cluster.member(0).env, { NOTIFY_SOCKET: name, WATCHDOG_USEC: "30000000" });
    await cluster.startAll();
  });
  after(async () => {
    socket.process.kill();
    await cluster.dispose();
  });

  test("the member sends readiness and watchdog notifications", async () => {
    for (const line of ["READY=1", "WATCHDOG=1"]) {
      await socket.received(cluster.member(0).pid, line);
    }
  });

  test("password authentication works", async () => {
    await ctl.out("user", "add", "root:secret");
    await ctl.out("auth", "enable");
    await ctl.out("--user=root:secret", "put", "key", "first");
  });

  test("leases, locks and cluster settings work", async () => {
    assert.equal(await ctl.out("lock", "mutex", "echo", "held"), "held\n");
    await ctl.out("config", "set", "quota-backend-bytes", "1GiB");
  });

  test("compaction, history and defragmentation work", async () => {
    const { header } = await ctl.json<{ header: { revision: number } }>("put", "key", "second");
    await ctl.out("compaction", "--physical", String(header.revision));
    assert.match(await ctl.out("history", "key"), /first/);
    await ctl.out("defrag");
  });

  test("the third member joins by invitation and receives a snapshot", async () => {
    const member = await joinByInvitation(cluster, ctl);
    await member.waitForLog("applied snapshot");
  });

  test("a backup runs at low priority", async () => {
    await ctl.out("snapshot", "save", join(cluster.dir, "backup.db"));
    const threads = readdirSync(`/proc/${cluster.member(0).pid}/task`);
    assert.ok(threads.some((thread) => getPriority(Number(thread)) > 0));
  });

  test("a killed member recovers and serves HashKV", async () => {
    await cluster.member(1).kill();
    await cluster.member(1).start();
    await ctl.out("endpoint", "hashkv", "--cluster");
  });

  test("the member stops cleanly, and no log shows a denied system call", async () => {
    const { pid } = cluster.member(0);
    assert.equal((await cluster.member(0).stop()).signal, "SIGTERM");
    await socket.received(pid, "STOPPING=1");
    assert.doesNotMatch(cluster.logs(Infinity), DENIED);
  });
});

/** Uses name resolution, self-signed certificates, log rotation, the HTTP APIs, profiles, backup and restore. */
async function exerciseSingleMember(t: TestContext, sandbox: readonly string[]): Promise<Member> {
  const cluster = await Cluster.create({ size: 1, command: [...sandbox, ...launcher("kvorum")] });
  t.after(() => cluster.dispose());
  const member = cluster.member(0);
  const logFile = join(cluster.dir, "member.log");
  writeFileSync(logFile, Buffer.alloc(1024 * 1024, "\n"));
  const peerUrl = `https://127.0.0.1:${member.peerPort}`;
  Object.assign(member.flags, {
    "listen-peer-urls": peerUrl,
    "initial-advertise-peer-urls": `https://localhost:${member.peerPort}`,
    "initial-cluster": `${member.name}=${peerUrl}`,
    "peer-auto-tls": "true",
    "enable-v2": "true",
    "enable-pprof": "true",
    "log-outputs": `stderr,${logFile}`,
    "enable-log-rotation": "true",
    "log-rotation-config-json": '{"maxsize": 1, "compress": true}',
  });
  await member.start();
  await waitFor(
    () => readdirSync(cluster.dir).some((name) => name.endsWith(".gz")),
    "a compressed log",
  );
  const request = async (path: string, body?: object): Promise<string> => {
    const response = await fetch(
      member.clientUrl + path,
      body && { method: "POST", body: JSON.stringify(body) },
    );
    const text = await response.text();
    assert.equal(response.status, 200, `${path}: ${text}`);
    return text;
  };
  const watcher = await cluster.clientOf(member).watch().key("key").create();
  let events = 0;
  watcher.on("put", () => events++);
  for (const value of ["old", "new"]) {
    await request("/v3/kv/put", { key: btoa("key"), value: btoa(value) });
  }
  await waitFor(() => events === 2, "two watch events");
  await watcher.cancel();
  await request("/v3/kv/compaction", { revision: 3, physical: true });
  for (const path of [
    "/readyz",
    "/v2/keys",
    "/v2/stats/self",
    "/debug/vars",
    "/debug/pprof/heap",
    "/debug/pprof/profile?seconds=1",
  ]) {
    await request(path);
  }
  assert.match(await request("/metrics"), /^process_resident_memory_bytes [1-9]/m);

  const ctl = kvorumctl(member.endpoint);
  const backup = join(cluster.dir, "backup.db");
  await ctl.out("snapshot", "save", backup, "--dial-timeout=25s");
  assert.equal((await member.stop()).signal, "SIGTERM", member.logTail());
  member.wipe();
  const memberFlags = ["name", "data-dir", "initial-cluster"].map(
    (flag) => `--${flag}=${member.flags[flag]}`,
  );
  await ctl.out(
    "snapshot",
    "restore",
    backup,
    ...engineFlags(),
    ...memberFlags,
    `--initial-advertise-peer-urls=${peerUrl}`,
  );
  await member.start();
  assert.ok((await request("/v3/kv/range", { key: btoa("key") })).includes(btoa("new")));
  return member;
}

test("a single member's features work under the unit's filter", { skip }, async (t) => {
  const member = await exerciseSingleMember(t, await unitFilterCommand());
  assert.match(readFileSync(`/proc/${member.pid}/status`, "utf8"), /^Seccomp:\s+2$/m);
  assert.doesNotMatch(member.log.join("\n"), DENIED);
});

test("the same features and continuous backup survive a filter that kills", { skip }, async (t) => {
  const member = await exerciseSingleMember(t, await killingFilterCommand());
  const ctl = kvorumctl(member.endpoint);
  await ctl.out("config", "set", "backup-to", `file://${makeTempDir("archive")}`);
  await waitFor(async () => (await ctl.run(["backup", "status"])).code === 0, "the first backup");
  await ctl.out("defrag");
  assert.equal((await member.stop()).signal, "SIGTERM", member.logTail());
});

test("the same features work without optional system calls, /proc and /sys", {
  skip: skip || (await netnsSkipReason()),
}, async (t) => {
  const optional = [
    "setpriority",
    "getpriority",
    "statfs",
    "fstatfs",
    "getrusage",
    "sysinfo",
    "chmod",
    "fchmod",
  ];
  const hideProcAndSys = 'mount -t tmpfs tmpfs /sys && mount -t tmpfs tmpfs /proc && exec "$@"';
  const sandbox = [
    "unshare",
    "--mount",
    "sh",
    "-c",
    hideProcAndSys,
    "sh",
    ...(await unitFilterCommand(optional)),
  ];
  const member = await exerciseSingleMember(t, sandbox);
  await member.waitForLog("cannot measure free disk space");
  const warnings = member.log.filter(
    (line) => DENIED.test(line) && !line.includes("cannot measure"),
  );
  assert.deepEqual(warnings, []);
});
