import assert from "node:assert/strict";
import { test } from "node:test";
import {
  findLast,
  formatDropIn,
  formatOneShot,
  parseSettings,
  replaceEtcd,
  withKvorumFlags,
} from "./unit-file.ts";

test("settings continue over lines, skip comments, and come only from [Service]", () => {
  const text = [
    "[Unit]\r",
    "Description=etcd",
    "[Service]\r",
    "#ExecStart=/bin/false \\",
    "ExecStart = /usr/bin/etcd \\\r",
    "; the name",
    "--name a\\\\",
    "User=etcd",
    "[Install]",
    "Alias=etcd2.service",
  ].join("\n");
  assert.deepEqual(
    parseSettings("f", text).map(({ key, value }) => [key, value]),
    [
      ["ExecStart", "/usr/bin/etcd  --name a\\\\"],
      ["User", "etcd"],
    ],
  );
});

test("only the word that names the program is replaced", () => {
  const cases: [string, string | undefined][] = [
    ["/usr/bin/etcd $DAEMON_ARGS", "K $DAEMON_ARGS"],
    ["-etcd --name etcd", "-K --name etcd"],
    ["/opt/etcd/bin/etcd-3.5.9 --data-dir /var/lib/etcd", "K --data-dir /var/lib/etcd"],
    ['/bin/bash -c "D=/var/lib/etcd /usr/bin/etcd"', '/bin/bash -c "D=/var/lib/etcd K"'],
    ["/usr/bin/ionice -c2 /usr/local/bin/etcd", "/usr/bin/ionice -c2 K"],
    ["/usr/local/bin/start.sh --config-file=/etc/etcd", undefined],
    ["@/usr/bin/etcd etcd", undefined],
  ];
  for (const [command, expected] of cases) assert.equal(replaceEtcd(command, "K"), expected);
  assert.equal(
    withKvorumFlags('/bin/sh -c "/usr/bin/env kvorum --name kvorum"', "--dry-run"),
    '/bin/sh -c "/usr/bin/env kvorum --dry-run --name kvorum"',
  );
});

test("a copy keeps the service's environment, but none of its hooks", () => {
  const service = [
    "[Service]",
    "EnvironmentFile=-/etc/default/%p-%i",
    "Environment=A=%H B=%%p C=%n D=%I",
    "ExecStartPre=/bin/rm -rf /var/lib/etcd/tmp",
    "ExecStopPost=/bin/notify",
    "Restart=always",
    "FailureAction=reboot",
    "MemoryDenyWriteExecute=yes",
  ];
  const settings = parseSettings("f", service.join("\n"));
  const run = { unitId: "etcd@a-b.service", user: "etcd", command: "-/k %N", outputFile: "/o" };
  const text = formatOneShot(settings, run);
  const valueOf = (key: string) => findLast(parseSettings("f", text), key)?.value;
  assert.equal(valueOf("EnvironmentFile"), "-/etc/default/etcd-a-b");
  assert.equal(valueOf("Environment"), "A=%H B=%%p C=etcd@a-b.service D=a/b");
  assert.equal(valueOf("ExecStart"), "/k etcd@a-b");
  assert.equal(valueOf("MemoryDenyWriteExecute"), "no");
  assert.doesNotMatch(text, /ExecStartPre|ExecStopPost|Restart|reboot/);
  assert.match(formatDropIn(settings, "/k"), /^MemoryDenyWriteExecute=no$/m);
});

test("a service that always restarts leaves a removed or fenced member stopped", () => {
  const dropIn = formatDropIn(parseSettings("f", "[Service]\nRestart=always"), "/k");
  assert.match(dropIn, /^RestartPreventExitStatus=0 78$/m);
});

test("a denied system call fails, unless the service has chosen another error", () => {
  const dropIn = (lines: string) => formatDropIn(parseSettings("f", `[Service]\n${lines}`), "/k");
  assert.match(dropIn("SystemCallFilter=~@resources"), /^SystemCallErrorNumber=EPERM$/m);
  for (const lines of ["User=etcd", "SystemCallFilter=~@resources\nSystemCallErrorNumber=ENOSYS"]) {
    assert.doesNotMatch(dropIn(lines), /SystemCall/);
  }
});
