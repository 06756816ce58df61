/** Pastes advice for three members with mTLS and auth into a shell whose current context is another cluster. */
import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { caseCount } from "../../../packages/server/src/testing/cases.ts";
import { createSecureCluster } from "../../harness/secure-cluster.ts";
import { Bystander } from "./bystander.ts";

const { cluster, caFile, issue } = await createSecureCluster({
  size: 3,
  flags: { "bcrypt-cost": "4" },
});
const [shell] = await Promise.all([Bystander.start(), cluster.startAll()]);
after(() => Promise.all([cluster.dispose(), shell.cluster.dispose()]));
afterEach(() => shell.assertUntouched());

const { certFile, keyFile } = issue("root");
const url = `https://${cluster.member(0).endpoint}`;
const flags = `--endpoints=${url} --cacert=${caFile} --cert=${certFile} --key=${keyFile}`;
const variables = `ETCDCTL_ENDPOINTS=${url} ETCDCTL_CACERT=${caFile} ETCDCTL_CERT=${certFile} ETCDCTL_KEY=${keyFile}`;
const drill = (...lines: string[]): Promise<string> =>
  shell.out("kvorumctl --context drill shell", { input: lines.join("\n") });

await shell.out(`kvorumctl context add drill ${flags}`);
await shell.out(`KVORUMCTL_CONTEXTS=other.json kvorumctl context add prod ${flags}`);
await drill("user add root:hunter2", "user grant-role root root", "auth enable");

function findAdvice(output: string, command: string): string {
  const found = new RegExp(`(?:[A-Z_]+=\\S+ )*kvorumctl [^\n]*?${command}.*`).exec(output);
  assert.ok(found, output);
  return found[0];
}

const SOURCES = [
  ["another contexts file", "KVORUMCTL_CONTEXTS=other.json kvorumctl --context prod"],
  ["flags with a password", `kvorumctl ${flags} --user root:hunter2`],
  ["exported variables", "kvorumctl", `export ${variables} ETCDCTL_USER=root:hunter2; `],
  ["variables of one command", `${variables} kvorumctl`],
  ["a context", "kvorumctl --context drill"],
  ["a context in a variable", "KVORUMCTL_CONTEXT=drill kvorumctl"],
] as const;

for (const [source, program, setup = ""] of SOURCES.slice(0, caseCount(3, SOURCES.length))) {
  test(`the advice of status keeps ${source}`, async () => {
    await drill(`block set user "it's me" --for 10m`);
    const { stdout } = await shell.run(`${setup}${program} status`);
    assert.doesNotMatch(stdout, /hunter2/);
    await shell.out(setup + findAdvice(stdout, "block unset"), { input: "hunter2\n" });
    assert.doesNotMatch(await drill("block list"), /it's me/);
  });
}

test("advice from a shell, and from a context that is no longer current, keeps its cluster", async () => {
  await drill("block set user batch --for 10m");
  const { stdout } = await shell.run(
    "kvorumctl context use drill; kvorumctl status; kvorumctl context use prod",
  );
  const advice = findAdvice(stdout, "block unset");
  const inShell = await shell.run("kvorumctl --context drill shell", { input: "status" });
  assert.equal(findAdvice(inShell.stdout, "block unset"), advice);
  await shell.out(advice);
});

test("a command in a member's error keeps its cluster", async () => {
  await drill("put /p/1 x", "put /p/2 x", "protect set /p/ --max-deletes 1");
  const { stderr } = await shell.run("kvorumctl --context drill del /p/ --prefix");
  await shell.out(findAdvice(stderr, "protect set").replace("PREFIX", "/p/").replace(/ N\b/, " 2"));
  assert.equal(await drill("del /p/ --prefix"), "2\n");
});

test("the way back from a live restore keeps its cluster", async () => {
  await drill("put /k old", "snapshot save old.db", "put /k new");
  const output = await drill("snapshot restore old.db --live --yes");
  await shell.out(`${findAdvice(output, "before-restore")} --yes`);
  assert.equal(await drill("get /k"), "/k\nnew\n");
});
