/** Every view of kvorumctl decodes Kubernetes objects, and no command writes the decoded form. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { deployment, secret } from "../../packages/ctl/src/kubernetes/testing/objects.ts";
import { connect } from "../client/connect.ts";
import { runInProcess } from "../golden/programs.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { Screen } from "./screen.ts";
import { UiCluster } from "./ui-cluster.ts";

const ui = await UiCluster.start();
after(() => ui.dispose());
const client = connect({ after }, ui.cluster);
const endpoints = `--endpoints=${ui.cluster.endpoints}`;
const [WEB, DB] = ["/registry/deployments/default/web", "/registry/secrets/default/db"];
const directory = makeTempDir("decode");
const [OLD_FILE, NEW_FILE] = [join(directory, "old.db"), join(directory, "new.db")];
const SCALED = /- {2}replicas: 2\n *\+ {2}replicas: 3\n/;
const ROTATED = /\+ {2}password: "\*{3} \(after\)"/;
const LEAK = /horse|b2xkLWhvcnNl|bmV3LWhvcnNl/;

async function run(line: string, stdin = "") {
  const result = await runInProcess({ args: [endpoints, ...line.split(" ")], env: {} }, stdin);
  return { ...result, stdout: result.stdout.toString(), stderr: result.stderr.toString() };
}

async function ctl(line: string): Promise<string> {
  const { exit, stdout, stderr } = await run(line);
  assert.equal(exit, 0, `${line}: ${stderr}`);
  return stdout;
}

await client.kv.put({ key: WEB, value: deployment(2) });
const revision = (await client.kv.put({ key: DB, value: secret("old-horse") })).header!.revision;
await ctl(`snapshot save ${OLD_FILE}`);
await client.kv.put({ key: WEB, value: deployment(3, "hpa") });
await client.kv.put({ key: DB, value: secret("new-horse") });
await ctl(`snapshot save ${NEW_FILE}`);

const DIFFS = [
  "history --prefix /registry/ --diff",
  `diff /registry/ --from ${revision}`,
  `diff ${OLD_FILE} ${NEW_FILE}`,
];
const PREVIEW = `undo --prefix /registry/ --to ${revision} --dry-run --diff`;

test("on a terminal, a format that shows Secrets unmasked warns once", async () => {
  const countWarnings = async (line: string): Promise<number> => {
    const args = ["-c", 'stty cols 80; exec "$@"', "sh", ...launcher("kvorumctl"), endpoints];
    const { stdout, code } = await runCommand("sh", [...args, ...line.split(" ")], { pty: true });
    assert.equal(code, 0, stdout);
    return stdout.split("Warning: this format shows").length - 1;
  };
  for (const line of [`${DIFFS[0]} -o yaml`, `${DIFFS[1]} -w json`, `${PREVIEW} -o json`]) {
    assert.equal(await countWarnings(line), 1, line);
    assert.doesNotMatch((await run(line)).stderr, /Warning/);
  }
  for (const line of [`history ${WEB} -o yaml`, `history ${DB} -o yaml --decode=false`]) {
    assert.equal(await countWarnings(line), 0, line);
  }
});

test("get decodes only with --decode, from a cluster or a snapshot file", async () => {
  const kubernetes = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    namespace: "default",
    name: "web",
  };
  const value = deployment(3, "hpa");
  const row = {
    key: WEB,
    kubernetes: { ...kubernetes, bytes: value.length },
    valueBase64: value.toString("base64"),
  };
  assert.ok((await ctl(`get ${WEB} -o json`)).includes(JSON.stringify(row).slice(0, -1)));
  assert.match(
    await ctl(`get ${WEB} --decode`),
    /^# kvorumctl --decode: .*\napiVersion: apps\/v1\n/,
  );
  const replicas = `get ${WEB} --decode -o template={{.valueObject.spec.replicas}}`;
  assert.equal(await ctl(replicas), "3\n");
  assert.equal(await ctl(`${replicas} --at ${revision}`), "2\n");
  assert.equal(await ctl(`${replicas} --snapshot ${OLD_FILE}`), "2\n");
  assert.match(await ctl(`get ${DB} --decode --show-secrets -o yaml`), /password: bmV3LWhvcnNl/);
  for (const flags of ["--decode -o raw", "--decode -w json", "--show-secrets"]) {
    assert.match((await run(`get ${DB} ${flags}`)).stderr, /^Error: .*--decode.*\n$/);
  }
});

test("text diffs decode by default, and their structured output only with --decode", async () => {
  for (const line of DIFFS) assert.match(await ctl(line), SCALED);
  for (const line of [...DIFFS, PREVIEW]) {
    const text = await ctl(line);
    assert.match(text, ROTATED);
    assert.doesNotMatch(text, LEAK);
    assert.doesNotMatch(text, /managedFields/);
    assert.doesNotMatch(await ctl(`${line} --decode=false`), /apiVersion/);
    for (const format of ["-o json", "-o yaml", "-w json"]) {
      assert.doesNotMatch(await ctl(`${line} ${format}`), /Object/);
      const decoded = await ctl(`${line} ${format} --decode`);
      assert.match(decoded, /afterObject[^]*\*{3} \(after\)/);
      assert.doesNotMatch(decoded, LEAK);
    }
  }
});

test("put, import and apply refuse decoded output", async () => {
  for (const format of ["", " -o json", " -o yaml"]) {
    const output = await ctl(`get --prefix /registry/ --decode${format}`);
    assert.doesNotMatch(output, LEAK);
    for (const line of [`put ${DB}`, "import - --force", "apply - --yes"]) {
      const { exit, stderr } = await run(line, output);
      assert.match(stderr, /printed with --decode/, line);
      assert.notEqual(exit, 0);
    }
  }
  assert.deepEqual((await client.kv.get(DB))?.value, secret("new-horse"));
});

test("cp warns about encrypted values", async () => {
  await client.kv.put({ key: "/encrypted", value: "k8s:enc:aesgcm:v1:key1:data" });
  assert.match((await run("cp /encrypted /copy")).stderr, /^Warning: 1 value is encrypted/);
  assert.equal((await run(`cp ${WEB} /web`)).stderr, "");
});

test("watch and the UI show objects, and undo writes the stored bytes", async (t) => {
  const open = (line: string): Screen => {
    const command = [...launcher("kvorumctl"), endpoints, ...line.split(" ")];
    const screen = new Screen(command, { columns: 160, rows: 60 });
    t.after(() => screen.close());
    return screen;
  };
  const live = open("watch --live /registry/");
  const stream = open(`watch ${WEB} --decode --rev ${revision}`);
  const browser = open("ui /registry/secrets/default/");
  await live.waitForText("Deployment default/web  spec.replicas=3", 'data.password="***"');
  await stream.waitForText("  replicas: 3\n", "\n---");
  await browser.waitForText("kind: Secret", 'password: "***"');
  await ctl(`undo --prefix /registry/ --to ${revision}`);
  assert.deepEqual((await client.kv.get(DB))?.value, secret("old-horse"));
  await live.waitForText("spec.replicas=2", 'data.password="*** (after)"');
  browser.press("h");
  await browser.waitForText(ROTATED);
  browser.press("u");
  await browser.waitForText("to Secret default/db?");
  for (const screen of [live, browser]) assert.doesNotMatch(screen.rawOutput, LEAK);
});
