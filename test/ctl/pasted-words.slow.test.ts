/** Tests words that the user meant for a shell, or mistyped: operators, comments, dashes and `~`. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { sharedCluster } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { minimalEnv, runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { inProcess } from "./in-process.ts";

const getCluster = sharedCluster({ size: 1 });

test("only --range makes a mistaken word the end of a range", async () => {
  const { ctl, out } = inProcess((await getCluster()).endpoints);
  await out("put /keep 1");
  for (const rest of [
    ";del /z",
    "&&ls /z",
    "|grep x",
    "> out",
    "# note",
    " #note",
    " –prefix",
    " --prev-kv true",
  ]) {
    for (const [command, input] of [
      ["shell", `del /a${rest}\n`],
      ["txn", `\ndel /a${rest}\n\n\n`],
    ] as const) {
      const { code, stderr } = await ctl(command, input);
      assert.deepEqual([code, stderr.includes("--range")], [128, true], input);
    }
  }
  for (const line of [
    "del /a prefix --yes",
    "del /a —prefix --in-batches",
    "role grant-permission r write /a –prefix",
  ]) {
    assert.equal((await ctl(line)).code, 128, line);
  }
  for (const line of ['del "/a";ls /z', "put /a 1;put /b 2"])
    assert.equal((await ctl("shell", line)).code, 128, line);
  assert.equal(await out("del /a –prefix --range"), "1\n");
});

test("a txn may omit its last empty line, but no prefix of it applies some of its writes", async () => {
  const { ctl, out } = inProcess((await getCluster()).endpoints);
  await out("put counter -- -1");
  const input = 'value("counter") = "41"\n\nput counter 42\n\nput counter 0\nput other 0\n\n';
  for (let length = 0; length < input.length; length++) {
    const { code, stderr } = await ctl("txn", input.slice(0, length));
    assert.equal(code, 3);
    assert.match(stderr, /^Error: EOF\nHint: .* empty line/);
  }
  const example = 'value("counter") = "41"\n\nput counter 42\n\nget counter\n';
  assert.equal(await out("txn", example), "FAILURE\n\ncounter\n-1\n");
  assert.match((await ctl("txn", example.trim())).stderr, /end its last line/);
  assert.match((await ctl("txn", example.replace("=", "=="))).stderr, /\nHint: use =,/);
  assert.equal(await out("txn", "\ndel counter\n\n"), "SUCCESS\n\n1\n");
});

test("operators inside keys and values stay text", async () => {
  const { out } = inProcess((await getCluster()).endpoints);
  const script = "put a;1 #fff\nput b&1 x;y&z\nget a c\ndel a;0 a;9 -y\ndel 'b&0' c -y\n";
  assert.equal(await out("shell", script), "OK\nOK\na;1\n#fff\nb&1\nx;y&z\n1\n1\n");
});

test("kvorumctl expands ~ in paths, and not in keys or values", async (t) => {
  const [HOME, previous] = [makeTempDir("home"), process.cwd()];
  const { endpoints } = await getCluster();
  process.chdir(makeTempDir("cwd"));
  t.after(() => process.chdir(previous));
  const { ctl, out } = inProcess(endpoints, { HOME });
  await out("shell", "put ~/k ~/v\nsnapshot save ~/s.db\nexport ~/ --output ~/keys\n");
  await out("snapshot restore ~/s.db --data-dir=~/data");
  await out("diff ~/s.db ~/s.db");
  assert.match(await out("diff ~/ --from 1"), /~\/k/);
  assert.equal(await out("get ~/k --snapshot=~/s.db"), "~/k\n~/v\n");
  assert.deepEqual(readdirSync(HOME), ["data", "keys", "s.db"]);
  assert.match((await ctl("cert issue a --output-dir ~bob/tls")).stderr, /only ~\/ is expanded/);
  assert.match((await inProcess(endpoints).ctl("drop-in install ~/bin")).stderr, /HOME is not set/);
  assert.deepEqual(readdirSync("."), []);
});

test("kvorum expands ~, unless the directory exists as written", async () => {
  const [HOME, cwd] = [makeTempDir("home"), makeTempDir("cwd")];
  const [program = "", ...base] = launcher("kvorum");
  const start = async (home: string, ...args: string[]): Promise<string> => {
    const { stdout, stderr } = await runCommand(program, [...base, ...args, "--data-dir=~/d"], {
      cwd,
      env: { ...minimalEnv(), HOME: home },
    });
    return stdout + stderr;
  };
  const dryRun = [
    "--dry-run",
    "--listen-peer-urls=http://127.0.0.1:0",
    "--listen-client-urls=http://127.0.0.1:0",
    "--advertise-client-urls=http://127.0.0.1:0",
  ];
  for (const args of [
    [],
    ["dev"],
    ["init", "--config-file=k.yml", "--advertise-address=127.0.0.1"],
  ])
    assert.match(await start("", ...args), /HOME is not set/);
  assert.ok((await start(HOME, ...dryRun)).includes(join(HOME, "d")));
  assert.ok(!existsSync(join(cwd, "~")));
  mkdirSync(join(cwd, "~/d"), { recursive: true });
  assert.match(await start(HOME, ...dryRun), /~\/d/);
});
